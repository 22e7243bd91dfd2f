package webhook

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"uuid"
)

// KeysVariable is the environment variable that holds the keys of a [Keyring].
const KeysVariable = "WAYBILL_WEBHOOK_ENCRYPTION_KEYS"

// An encrypted secret is sealedPrefix, a nonce, the ciphertext and a tag. That is always longer than
// maxPlainSecret, so the two forms cannot be confused. The column webhook_endpoints.encrypted applies the same limit.
const (
	sealedPrefix   = "aes-256-gcm:1:"
	maxPlainSecret = 64
)

var errNoKey = errors.New("the signing secret is encrypted with a key that is not in " + KeysVariable)

// Keyring encrypts signing secrets at rest. The first key encrypts and every key decrypts. A nil
// Keyring stores secrets unencrypted.
type Keyring struct{ keys []cipher.AEAD }

// NewKey returns a random key in the form that [ParseKeyring] reads.
func NewKey() string {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // It never returns an error.
	return base64.StdEncoding.EncodeToString(key)
}

// ParseKeyring parses comma-separated, base64-encoded keys of 32 bytes. It returns nil for "".
func ParseKeyring(text string) (*Keyring, error) {
	if text == "" {
		return nil, nil
	}
	var ring Keyring
	for i, encoded := range strings.Split(text, ",") {
		key, err := base64.StdEncoding.DecodeString(strings.TrimSpace(encoded))
		if err != nil || len(key) != 32 {
			return nil, fmt.Errorf("%s: key %d is not 32 bytes in base64; generate one with \"openssl rand -base64 32\"", KeysVariable, i+1)
		}
		block, err := aes.NewCipher(key)
		if err != nil {
			return nil, err
		}
		aead, err := cipher.NewGCMWithRandomNonce(block)
		if err != nil {
			return nil, err
		}
		ring.keys = append(ring.keys, aead)
	}
	return &ring, nil
}

func (k *Keyring) empty() bool { return k == nil || len(k.keys) == 0 }

// seal returns the stored form of a secret. It decrypts only for the same endpoint.
func (k *Keyring) seal(endpoint uuid.UUID, secret []byte) []byte {
	if k.empty() || secret == nil {
		return secret
	}
	return k.keys[0].Seal([]byte(sealedPrefix), nil, secret, endpoint[:])
}

func (k *Keyring) open(endpoint uuid.UUID, stored []byte) ([]byte, error) {
	if len(stored) <= maxPlainSecret {
		return stored, nil
	}
	if sealed, ok := bytes.CutPrefix(stored, []byte(sealedPrefix)); ok && !k.empty() {
		for _, key := range k.keys {
			if secret, err := key.Open(nil, nil, sealed, endpoint[:]); err == nil {
				return secret, nil
			}
		}
	}
	return nil, fmt.Errorf("endpoint %s: %w", endpoint, errNoKey)
}
