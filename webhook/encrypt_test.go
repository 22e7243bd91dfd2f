package webhook

import (
	"strings"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"
)

// testKeyring returns a keyring with one key per letter.
func testKeyring(t *testing.T, letters ...string) *Keyring {
	t.Helper()
	for i, letter := range letters {
		letters[i] = strings.Repeat(letter, 42) + "A="
	}
	ring, err := ParseKeyring(strings.Join(letters, ", ") + "\n")
	require.NoError(t, err)
	return ring
}

func TestEncryptedSecrets(t *testing.T) {
	t.Parallel()
	ctx, w, r := t.Context(), newWorld(t), newReceiver(t)
	id, secret := w.endpoint(r.url)
	a, b := testKeyring(t, "a"), testKeyring(t, "b")
	deliver := func(ring *Keyring, total int, secrets ...string) {
		t.Helper()
		w.sender.cfg.Keyring = ring
		w.buy()
		w.ring(id)
		require.Len(t, r.all(), total)
		for _, secret := range secrets {
			require.NoError(t, r.all()[total-1].verify(secret))
		}
	}
	deliver(a, 1, secret)
	rotated, err := NewEndpoints(w.db, a).Rotate(ctx, id)
	require.NoError(t, err)
	deliver(a, 2, secret, rotated)

	_, err = w.endpoints.Rotate(ctx, id)
	require.ErrorContains(t, err, KeysVariable)
	_, err = w.endpoints.Encrypt(ctx)
	require.ErrorContains(t, err, KeysVariable)
	_, err = NewEndpoints(w.db, b).Encrypt(ctx)
	require.ErrorIs(t, err, errNoKey)

	_, err = NewEndpoints(w.db, testKeyring(t, "b", "a")).Encrypt(ctx)
	require.NoError(t, err)
	_, _, err = NewEndpoints(w.db, b).Create(ctx, "returns", r.url, nil)
	require.NoError(t, err)
	require.Zero(t, w.count(`SELECT count(*) FROM webhook_endpoints WHERE 32 IN (length(secret), length(old_secret))`))
	deliver(a, 2) // Without the key, events wait.
	deliver(nil, 2)
	deliver(b, 5, secret, rotated)

	n, err := NewEndpoints(w.db, b).Decrypt(ctx)
	require.NoError(t, err)
	require.Equal(t, 2, n)
	deliver(nil, 6, secret, rotated)
}

func TestKeyring(t *testing.T) {
	t.Parallel()
	ring, secret := testKeyring(t, "a"), newSecret()[:24]
	sealed := ring.seal(uuid.New(), secret)
	require.NotContains(t, string(sealed), string(secret))
	_, err := ring.open(uuid.New(), sealed)
	require.ErrorIs(t, err, errNoKey, "bound to its endpoint")
	for _, bad := range []string{"hunter22", ",", "not+base64!"} {
		_, err := ParseKeyring(bad)
		require.ErrorContains(t, err, "key 1 is not 32 bytes")
		require.NotContains(t, err.Error(), bad)
	}
}
