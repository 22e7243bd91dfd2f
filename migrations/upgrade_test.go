package migrations_test

import (
	"os"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/migrations"
	"waybill/test/testdb"
)

// atSchema returns a database to which a release has applied its migrations. No release had the file 0000.
func atSchema(t *testing.T, schema int) (url string, pool *pgxpool.Pool) {
	t.Helper()
	names, err := filepath.Glob("[0-9]*.sql")
	require.NoError(t, err)
	released := fstest.MapFS{}
	for _, name := range names[1:][:schema] {
		content, err := os.ReadFile(name)
		require.NoError(t, err)
		released[name] = &fstest.MapFile{Data: content}
	}
	url = testdb.Empty(t)
	require.NoError(t, migrations.MigrateFiles(t.Context(), url, released))
	return url, testdb.Pool(t, url)
}

func TestMigrateRefusesALeaseOnlyInAnOlderDatabase(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		schema  int
		refused bool
	}{"0.1": {17, true}, "0.7.0": {97, true}, "0.8.0": {103, false}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			url, pool := atSchema(t, tc.schema)
			testdb.Exec(t, pool, `
				SET LOCAL session_replication_role = replica;
				INSERT INTO idempotency_keys (caller_id, idem_key, request_hash, lease_token, locked_until)
				VALUES ('shop', 'k', sha256(''), gen_random_uuid(), now() + interval '1 hour'), ('shop', 'waiting', sha256(''), NULL, NULL)`)
			if tc.refused {
				require.ErrorContains(t, migrations.Migrate(t.Context(), url), "Stop all of Waybill's programs")
				require.Equal(t, tc.schema, count(t, pool, `SELECT max(version) FROM schema_migrations`))
				testdb.Exec(t, pool, `UPDATE idempotency_keys SET locked_until = now() WHERE idem_key = 'k'`)
			}
			require.NoError(t, migrations.Migrate(t.Context(), url))
			require.NoError(t, migrations.Check(t.Context(), pool))
		})
	}
}

func TestOnlyANewDatabaseGetsAName(t *testing.T) {
	t.Parallel()
	nameAfterMigrating := func(url string) string {
		require.NoError(t, migrations.Migrate(t.Context(), url))
		return testdb.Column[string](t, testdb.Pool(t, url), `SELECT name FROM installation`)[0]
	}
	released, _ := atSchema(t, 17)
	require.Empty(t, nameAfterMigrating(released), "even without orders, it may be the backup of a database that had some")

	fresh := testdb.Empty(t)
	name := nameAfterMigrating(fresh)
	require.Regexp(t, `^[0-9A-V]{6}$`, name)
	require.Equal(t, name, nameAfterMigrating(fresh))

	interrupted, _ := atSchema(t, 16)
	require.NotContains(t, []string{"", name}, nameAfterMigrating(interrupted))
}

func TestUpgradeFindsEndpointsThatA410Disabled(t *testing.T) {
	t.Parallel()
	url, pool := atSchema(t, 103)
	worker := testdb.Role(t, pool, `SELECT (url), UPDATE (disabled_at) ON webhook_endpoints`)
	testdb.Exec(t, pool, `
		INSERT INTO callers VALUES ('shop');
		WITH cases (id, url, disabled_at, status) AS MATERIALIZED (VALUES
			(gen_random_uuid(), 'gone', now(), 410), (gen_random_uuid(), 'manual', now(), 500), (gen_random_uuid(), 'enabled again', NULL, 410)
		), endpoints AS (
			INSERT INTO webhook_endpoints (endpoint_id, caller_id, url, types, secret, disabled_at)
			SELECT id, 'shop', url, '{}', sha256(''), disabled_at FROM cases
		)
		INSERT INTO webhook_deliveries (endpoint_id, event_id, type, tries)
		SELECT id, gen_random_uuid(), 'test', jsonb_build_array(jsonb_build_object('status', status)) FROM cases`)
	require.NoError(t, migrations.Migrate(t.Context(), url))
	require.Equal(t, []string{"gone"},
		testdb.Column[string](t, testdb.Pool(t, testdb.As(url, worker)), `UPDATE webhook_endpoints SET gone = gone WHERE gone RETURNING url`))
}
