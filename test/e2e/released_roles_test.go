//go:build compat

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/rig"
	"waybill/test/testdb"
)

// TestReleasedRoles upgrades an installation of each release whose programs run under restricted roles.
func TestReleasedRoles(t *testing.T) {
	t.Parallel()
	trees := strings.Fields(os.Getenv("RELEASE_TREES"))
	require.NotEmpty(t, trees, "RELEASE_TREES is not set: run make compat")
	for _, tree := range trees {
		t.Run(filepath.Base(tree), func(t *testing.T) {
			t.Parallel()
			bin := filepath.Join(tree, "bin")
			upgradeWithRoles(t, version{"released", bin}, version{"ours", binaries}, bin == previousRelease(t))
		})
	}
}

// upgradeWithRoles keeps the released programs running through the migration only if they are the previous release's.
func upgradeWithRoles(t *testing.T, released, ours version, previous bool) {
	database := testdb.Empty(t)
	out, err := released.run(t, database, "api", "migrate")
	require.NoError(t, err, out)
	key, err := launcher(released.dir, []string{"DATABASE_URL=" + database}).CreateKey(t.Context(), "fulfilment", rig.CallerScopes)
	require.NoError(t, err)
	carrier := startCarrier(t, simulator.Faults{}, hooks{})
	u := &upgrade{stack: newStack(t, carrier, settings{database: database, key: key}), apis: map[version]*process{}}
	u.roles = releasedRoles(t, u, released, database)
	stopOldAPI := u.begin(released, "api", "serve")
	stopOldWorker := u.begin(released, "worker")
	u.order(released, 1)

	if !previous {
		stopOldWorker()
		a, err := u.post(t.Context(), u.apis[released], orderOf(2))
		require.NoError(t, err)
		require.Equal(t, "202", a.said())
		stopOldAPI()
	}
	out, err = ours.run(t, database, "api", "migrate")
	require.NoError(t, err, out)
	if previous {
		u.requireRefused(released, 2)
	}
	stopOldWorker()
	u.begin(ours, "api", "serve")
	u.begin(ours, "worker")
	u.order(ours, 2)
	u.order(ours, 3)
	require.Equal(t, 3, requireTruth(u.stack).purchased)
	u.awaitCount(1, `SELECT count(last_used_at) FROM api_keys`)
}

// releasedRoles creates roles as a release's operator would: with migrate if it can, or else table by table.
func releasedRoles(t *testing.T, u *upgrade, released version, database string) map[string]string {
	t.Helper()
	help, err := released.run(t, database, "api", "migrate", "--help")
	require.NoError(t, err, help)
	if strings.Contains(help, "--api-role") {
		api, worker := testdb.Role(t, u.db), testdb.Role(t, u.db)
		out, err := released.run(t, database, "api", "migrate", "--api-role", api, "--worker-role", worker)
		require.NoError(t, err, out)
		return map[string]string{"api": api, "worker": worker}
	}
	role := func(grants ...string) string {
		return testdb.Role(t, u.db, append(grants,
			`SELECT ON schema_migrations, river_migration, recoveries, webhook_endpoints, label_documents`,
			`SELECT, UPDATE ON label_intents, idempotency_keys`, `DELETE ON idempotency_keys`,
			`SELECT, INSERT, UPDATE ON labels, river_job, webhook_deliveries`,
			`SELECT, INSERT ON carrier_calls`, `USAGE ON SEQUENCE river_job_id_seq`)...)
	}
	return map[string]string{
		"api":    role(`INSERT ON label_intents, idempotency_keys`, `SELECT (key_id, caller_id, secret_hash, scopes, revoked_at) ON api_keys`),
		"worker": role(`INSERT ON label_documents`, `ALL ON river_job, river_leader, river_queue, river_notification, webhook_deliveries`),
	}
}
