package caller

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/storage/audit"
	"waybill/test/testdb"
)

func TestChangesAreAudited(t *testing.T) {
	t.Parallel()
	pool, ctx := testdb.New(t), audit.WithActor(t.Context(), "ada")
	keys := New(pool, time.Now)
	key, err := keys.Create(ctx, "shop", Scopes{LabelsWrite, Admin}, 0)
	require.NoError(t, err)
	for range 2 {
		require.NoError(t, keys.Revoke(ctx, key.ID()))
	}
	var entries []string
	require.NoError(t, pool.QueryRow(ctx, `
		SELECT array_agg(concat_ws('|', actor, action, subject, reason) ORDER BY entry_id) FROM audit_log`).Scan(&entries))
	rest := "|" + key.ID() + "|Caller shop, scopes labels:write,admin"
	require.Equal(t, []string{"ada|key.create" + rest, "ada|key.revoke" + rest}, entries)

	_, err = pool.Exec(ctx, `ALTER TABLE audit_log ADD CHECK (false) NOT VALID`)
	require.NoError(t, err)
	_, err = keys.Create(ctx, "shop", Scopes{Admin}, 0)
	require.ErrorContains(t, err, "audit log")
	all, err := keys.List(ctx)
	require.NoError(t, err)
	require.Len(t, all, 1, "no key is stored without its entry")
}
