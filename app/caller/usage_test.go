package caller

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

func TestExpiryAndLastUse(t *testing.T) {
	t.Parallel()
	ctx, pool, now := t.Context(), testdb.New(t), &clock{now: time.Now()}
	keys := New(pool, now.Now)
	key, err := keys.Create(ctx, "shop", Scopes{Operator}, time.Hour)
	require.NoError(t, err)
	use := func(key Key, want error) KeyInfo {
		t.Helper()
		_, err := keys.Authenticate(ctx, "Bearer "+key.Reveal())
		require.ErrorIs(t, err, want)
		all, err := keys.List(ctx)
		require.NoError(t, err)
		return all[0]
	}
	require.Nil(t, use(Key{id: key.id, secret: base62[:secretLen]}, ErrUnauthenticated).LastUsedAt)
	first := use(key, nil)
	require.Equal(t, time.Hour, first.ExpiresAt.Sub(first.CreatedAt))
	require.Equal(t, first, use(key, nil), "one write per interval")
	now.Advance(usageInterval)
	second := use(key, nil)
	require.True(t, second.LastUsedAt.After(*first.LastUsedAt))

	var mode string
	require.NoError(t, pool.QueryRow(ctx, `SELECT source FROM pg_settings WHERE name = 'synchronous_commit'`).Scan(&mode))
	require.NotEqual(t, "session", mode, "later commits on the connection stay durable")

	_, err = pool.Exec(ctx, `UPDATE api_keys SET expires_at = now()`)
	require.NoError(t, err)
	_, err = keys.Lookup(ctx, key.ID())
	require.ErrorIs(t, err, ErrUnauthenticated)
	now.Advance(remember)
	use(key, ErrUnauthenticated)
}
