package dev

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

func TestRunRefusesAnInstallationsDatabase(t *testing.T) {
	t.Parallel()
	ledger := filepath.Join(t.TempDir(), ledgerFile)
	require.NoError(t, os.WriteFile(ledger, []byte(`{"tracking_no":"794600000001"}`), 0o600))
	db := &database{url: testdb.Empty(t)}
	require.NoError(t, db.checkNotInUse(t.Context(), ledger), "a database without tables")

	// These are the columns that the check reads.
	pool := testdb.Pool(t, db.url)
	_, err := pool.Exec(t.Context(), `
		CREATE TABLE api_keys (caller_id text, created_at bigint);
		CREATE TABLE labels (tracking_no text, test_mode boolean)`)
	require.NoError(t, err)
	ownKeys := []string{"fulfilment", "admin", "shop"}
	for name, tt := range map[string]struct {
		callers    []string
		trackingNo string
		test, real bool
	}{
		"only migrated":              {},
		"set up by run":              {callers: ownKeys},
		"set up by init":             {callers: []string{"admin", "fulfilment"}, real: true},
		"set up by hand":             {callers: []string{"fulfilment"}, real: true},
		"used with the simulator":    {callers: []string{"fulfilment"}, trackingNo: "SIM0001"},
		"used with a dialect":        {callers: ownKeys, trackingNo: "794600000001"},
		"used with a sandbox":        {callers: ownKeys, trackingNo: "1Z0001", test: true},
		"set up by run, then in use": {callers: ownKeys, trackingNo: "1Z0001", real: true},
		"an installation's sandbox":  {callers: []string{"admin"}, trackingNo: "1Z0001", test: true, real: true},
	} {
		_, err := pool.Exec(t.Context(), `
			WITH no_keys AS (DELETE FROM api_keys), no_labels AS (DELETE FROM labels),
				keys AS (INSERT INTO api_keys SELECT * FROM unnest($1::text[]) WITH ORDINALITY)
			INSERT INTO labels SELECT $2::text, $3::boolean WHERE $2 <> ''`, tt.callers, tt.trackingNo, tt.test)
		require.NoError(t, err)
		if err := db.checkNotInUse(t.Context(), ledger); tt.real {
			require.ErrorIs(t, err, errRealDatabase, name)
		} else {
			require.NoError(t, err, name)
		}
	}
	require.NoError(t, (&database{url: testdb.URL(t)}).checkNotInUse(t.Context(), ledger), "the current schema")
}
