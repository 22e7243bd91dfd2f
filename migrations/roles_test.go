package migrations_test

import (
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/migrations"
	"waybill/test/testdb"
)

// privileges lists a role's table privileges, such as "SELECT labels".
func privileges(t *testing.T, pool *pgxpool.Pool, role string) []string {
	t.Helper()
	return testdb.Value[[]string](t, pool, `
		SELECT array_agg(privilege_type || ' ' || table_name) FROM information_schema.table_privileges WHERE grantee = $1`,
		role)
}

func TestGrant(t *testing.T) {
	t.Parallel()
	url := testdb.URL(t)
	pool := testdb.Pool(t, url)
	roles := migrations.Roles{
		API: testdb.Role(t, pool), Console: testdb.Role(t, pool), Worker: testdb.Role(t, pool), Reconcile: testdb.Role(t, pool),
		Archive: testdb.Role(t, pool), ConsoleAdmin: testdb.Role(t, pool),
	}
	for _, bad := range []string{"public", `no"such role`} {
		require.Error(t, migrations.Grant(t.Context(), pool, migrations.Roles{API: roles.API, Worker: bad}))
		require.Empty(t, privileges(t, pool, roles.API))
	}
	for range 2 {
		require.NoError(t, migrations.Grant(t.Context(), pool, roles))
	}
	// Only functions with the owner's privileges use erased_returns.
	require.Equal(t, []string{"erased_returns"},
		testdb.Column[string](t, pool, `SELECT relname::text FROM pg_class WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace AND relacl IS NULL`),
		"add the new table to migrations/grants")

	const secrets, keys = `SELECT secret FROM webhook_endpoints`, `SELECT secret_hash FROM api_keys`
	for role, denied := range map[string][]string{
		roles.API:          {secrets, `DELETE FROM invoices`, `TABLE console_sessions`},
		roles.Console:      {secrets},
		roles.ConsoleAdmin: {secrets, `UPDATE api_keys SET scopes = '{admin}'`},
		roles.Worker:       {keys, `TABLE invoices`, `INSERT INTO label_intents DEFAULT VALUES`},
		roles.Reconcile:    {secrets, keys, `TABLE label_documents`},
	} {
		if role != roles.ConsoleAdmin {
			denied = append(denied, `INSERT INTO api_keys DEFAULT VALUES`, `UPDATE api_keys SET revoked_at = NULL`, `INSERT INTO webhook_endpoints DEFAULT VALUES`)
		}
		restricted := testdb.Pool(t, testdb.As(url, role))
		for _, sql := range append(denied, `DELETE FROM labels`, `DELETE FROM label_intents`, `DELETE FROM carrier_calls`,
			`DELETE FROM audit_log`, `UPDATE audit_log SET actor = ''`, `UPDATE webhook_endpoints SET url = ''`,
			`UPDATE api_keys SET expires_at = NULL`) {
			_, err := restricted.Exec(t.Context(), sql)
			require.ErrorContains(t, err, "permission denied", sql)
		}
		require.ErrorContains(t, migrations.Grant(t.Context(), restricted, roles), "only the owner")
	}
}

func TestUpgradeExtendsGrants(t *testing.T) {
	t.Parallel()
	url, pool := atSchema(t, 17)
	analyst := testdb.Role(t, pool, `SELECT ON labels`)
	reconcile := testdb.Role(t, pool, `SELECT, INSERT, UPDATE, DELETE ON invoices`, `INSERT ON labels`)
	operator := testdb.Role(t, pool, `INSERT ON recoveries`)
	importer, voider := testdb.Role(t, pool, `INSERT ON invoice_files`), testdb.Role(t, pool, `UPDATE (void_state) ON labels`)
	worker := testdb.Role(t, pool, `INSERT ON river_leader`, `UPDATE (state) ON label_intents`)
	keyMaker, keyRevoker := testdb.Role(t, pool, `INSERT ON api_keys`), testdb.Role(t, pool, `UPDATE (revoked_at) ON api_keys`)
	api := testdb.Role(t, pool, `INSERT ON label_intents`, `SELECT, UPDATE ON findings`)
	require.NoError(t, migrations.Migrate(t.Context(), url))

	require.Subset(t, privileges(t, pool, api), []string{"INSERT findings", "DELETE invoice_totals", "INSERT disputed_charges"})
	require.ElementsMatch(t, []string{"INSERT api_keys", "INSERT audit_log"}, privileges(t, pool, keyMaker))
	require.Equal(t, []string{"INSERT audit_log"}, privileges(t, pool, keyRevoker))
	require.Equal(t, []string{"SELECT labels"}, privileges(t, pool, analyst))
	require.Subset(t, privileges(t, pool, importer), []string{"INSERT audit_log", "SELECT database_lineage", "SELECT clean_start"})
	require.Equal(t, []string{"INSERT audit_log"}, privileges(t, pool, voider))
	require.Subset(t, privileges(t, pool, operator), []string{"UPDATE database_lineage", "INSERT audit_log"})
	require.Subset(t, privileges(t, pool, worker), []string{"DELETE worker_heartbeats", "UPDATE carrier_accounts", "INSERT label_forms"})
	for _, table := range []string{
		"invoice_rejections", "invoice_downloads", "invoice_totals", "reconcile_log", "reconcile_checkpoints",
		"reconcile_results", "reconcile_merges", "purchase_stats",
	} {
		require.Subset(t, privileges(t, pool, reconcile), []string{"SELECT " + table, "INSERT " + table, "UPDATE " + table})
	}
	restricted := testdb.Pool(t, testdb.As(url, worker))
	testdb.Exec(t, restricted, `UPDATE label_intents SET end_reason = ''`)
	_, err := restricted.Exec(t.Context(), `UPDATE label_intents SET caller_id = ''`)
	require.ErrorContains(t, err, "permission denied")
}
