// Package caller knows who may call and what they may do: it makes, lists, revokes and checks API
// keys.
//
// A key is shown once, when it is made; only a hash of its secret is stored. A revoked key stops
// working everywhere within two seconds, the time for which a process remembers what it read.
package caller

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"regexp"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/storage/audit"
)

// Keys is the stock of API keys. It is safe for concurrent use.
type Keys struct {
	pool  *pgxpool.Pool
	cache *cache

	// recorded maps a key id to the time when this process last recorded its use.
	recorded *sync.Map
}

// New makes a Keys over the database. The clock only decides how long an answer is remembered.
func New(pool *pgxpool.Pool, now func() time.Time) *Keys {
	k := &Keys{pool: pool, recorded: new(sync.Map)}
	k.cache = newCache(k.load, now)
	return k
}

// KeyInfo is what may be known of a key after it was made.
type KeyInfo struct {
	ID        string
	CallerID  string
	Scopes    Scopes
	CreatedAt time.Time
	RevokedAt *time.Time

	// ExpiresAt is nil if the key never expires.
	ExpiresAt *time.Time

	// LastUsedAt is accurate to about a minute, and nil if no use was recorded.
	LastUsedAt *time.Time
}

// ErrUnknownKey is returned by Revoke for an id that no key has.
var ErrUnknownKey = errors.New("unknown API key")

var callerName = regexp.MustCompile(`^[a-z0-9_-]{1,64}$`)

// CheckName says what is wrong with a caller's name, which becomes part of the keys sent to carriers.
func CheckName(name string) error {
	if !callerName.MatchString(name) {
		return fmt.Errorf("caller %q: a caller's name is 1 to 64 characters of a-z, 0-9, '-' and '_'", name)
	}
	return nil
}

// Create makes a key for a caller, and creates the caller with its first key. Only the result holds the key in clear
// text. A caller may have several keys, so that it can rotate them without a gap. The key expires after lifetime, by the
// database's clock, or never if lifetime is 0. The audit log records the key's id, caller and scopes; see [audit.WithActor].
func (k *Keys) Create(ctx context.Context, callerID string, scopes Scopes, lifetime time.Duration) (Key, error) {
	if lifetime < 0 {
		return Key{}, fmt.Errorf("the key's lifetime %s is negative", lifetime)
	}
	if err := CheckName(callerID); err != nil {
		return Key{}, err
	}
	if _, err := ParseScopes(scopes.names()); err != nil {
		return Key{}, err
	}
	key, err := newKey(rand.Reader)
	if err != nil {
		return Key{}, err
	}
	hash := key.hash()
	// One transaction: a caller without a key would be of no use to anybody.
	err = pgx.BeginFunc(ctx, k.pool, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `
			INSERT INTO callers (caller_id)
			VALUES ($1)
			ON CONFLICT (caller_id) DO NOTHING`, callerID); err != nil {
			return fmt.Errorf("inserting caller %s: %w", callerID, err)
		}
		if _, err := tx.Exec(ctx, `
			INSERT INTO api_keys (key_id, caller_id, secret_hash, scopes, expires_at)
			VALUES ($1, $2, $3, $4, CASE WHEN $6 THEN now() + $5::interval END)`,
			key.id, callerID, hash[:], scopes.names(), lifetime, lifetime > 0); err != nil {
			return fmt.Errorf("inserting API key %s: %w", key.id, err)
		}
		return audit.Record(ctx, tx, audit.CreateKey, key.id, describe(callerID, scopes))
	})
	if err != nil {
		return Key{}, fmt.Errorf("creating an API key for caller %s: %w", callerID, err)
	}
	return key, nil
}

// List returns every key, revoked ones too, oldest first for each caller.
func (k *Keys) List(ctx context.Context) ([]KeyInfo, error) {
	rows, _ := k.pool.Query(ctx, `
		SELECT key_id AS id,
		       caller_id,
		       scopes,
		       created_at,
		       revoked_at,
		       expires_at,
		       last_used_at
		FROM api_keys
		ORDER BY caller_id, created_at, key_id`)
	infos, err := pgx.CollectRows(rows, pgx.RowToStructByName[KeyInfo])
	if err != nil {
		return nil, fmt.Errorf("listing API keys: %w", err)
	}
	return infos, nil
}

// Revoke ends a key permanently, and records that in the audit log. Revoking it again changes
// nothing and is not an error.
func (k *Keys) Revoke(ctx context.Context, keyID string) error {
	err := pgx.BeginFunc(ctx, k.pool, func(tx pgx.Tx) error {
		var info KeyInfo
		err := tx.QueryRow(ctx, `
			SELECT caller_id, scopes, revoked_at FROM api_keys WHERE key_id = $1 FOR NO KEY UPDATE`,
			keyID).Scan(&info.CallerID, &info.Scopes, &info.RevokedAt)
		if errors.Is(err, pgx.ErrNoRows) {
			return ErrUnknownKey
		}
		if err != nil || info.RevokedAt != nil {
			return err
		}
		if _, err := tx.Exec(ctx, `UPDATE api_keys SET revoked_at = now() WHERE key_id = $1`, keyID); err != nil {
			return err
		}
		return audit.Record(ctx, tx, audit.RevokeKey, keyID, describe(info.CallerID, info.Scopes))
	})
	if err != nil {
		return fmt.Errorf("revoking API key %q: %w", keyID, err)
	}
	return nil
}

// describe is the detail of a key's audit entries.
func describe(callerID string, scopes Scopes) string {
	return fmt.Sprintf("Caller %s, scopes %s", callerID, scopes)
}
