//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/test/pgrig"
	"waybill/test/stack"
	"waybill/test/testdb"
)

// testMigrationDuringACall migrates while the release's worker holds a lease. That worker must store its label. Only the
// previous release may be running, so for any other the migration must change nothing until the lease has ended.
func testMigrationDuringACall(t *testing.T, released string) {
	sim, o := stack.StartSimulator(t, stack.SimKind), stack.SimKind.Order(1)
	s := newInstallation(t, released, sim.CarriersFile, "WAYBILL_LEASE=120s", "WAYBILL_CARRIER_TIMEOUT=90s") // The call outlasts the migration.
	s.Restart(released)
	sim.Hold.Lock()
	resumeCalls := sync.OnceFunc(sim.Hold.Unlock)
	defer resumeCalls()
	require.Equal(t, http.StatusAccepted, s.Post(o).Status)
	s.AwaitTrue(`EXISTS (SELECT FROM idempotency_keys WHERE locked_until > now())`)
	schema := func() []string {
		return s.Query(`
			SELECT name FROM schema_migrations
			UNION ALL SELECT version::text FROM river_migration
			UNION ALL SELECT concat_ws(' ', relname, relnatts) FROM pg_class WHERE relnamespace = 'public'::regnamespace
			UNION ALL SELECT pg_get_triggerdef(oid) FROM pg_trigger
			ORDER BY 1`)
	}
	before := schema()

	_, err := s.Launcher(stack.Current).Run(t.Context(), "waybill", "migrate")
	if isPrevious(t, released) {
		require.NoError(t, err)
	} else {
		require.Error(t, err)
		require.Regexp(t, `(?i)stop all .*programs`, err.Error())
		require.Equal(t, before, schema())
	}
	resumeCalls()
	label := s.Finish(o, http.StatusCreated)

	s.upgrade()
	require.NotEqual(t, before, schema())
	require.Equal(t, label, s.Post(o))
	s.requireBoughtOnce(sim)
}

// testGateStopsAForgottenWorker migrates while the release's worker is idle, so that no lease reveals it. That worker must buy
// nothing more, and doctor must report it.
func testGateStopsAForgottenWorker(t *testing.T, released string) {
	sim, waiting := stack.StartSimulator(t, stack.SimKind), stack.SimKind.Order(2)
	s := newInstallation(t, released, sim.CarriersFile)
	s.ShortenLease()
	api := s.Start("api", "serve")
	s.Start("worker")
	s.Finish(stack.SimKind.Order(1), http.StatusCreated)
	sim.TakeCalls()
	api.Kill()

	s.SwitchTo(stack.Current)
	s.Start("api", "serve")
	require.Equal(t, http.StatusAccepted, s.Post(waiting).Status)
	s.AwaitWaiting(waiting, "worker_outdated")
	report := s.Run(1, "waybill", "doctor")
	require.Contains(t, report, "FAIL  processes: all workers are outdated")
	require.NotContains(t, report, "no worker is connected")
	require.Empty(t, sim.TakeCalls())

	s.Start("worker") // The forgotten one is still running.
	s.Finish(waiting, http.StatusCreated)
	s.requireBoughtOnce(sim)
}

// TestUpgradesUnderPublication migrates each release's database while a publication has all of its tables. Postgres then refuses
// to update or delete in a table without a replica identity.
func TestUpgradesUnderPublication(t *testing.T) {
	t.Parallel()
	cluster := pgrig.Start(t, pgcluster.Config{Settings: map[string]string{"wal_level": "logical", "max_wal_senders": "5"}})
	carriers := stack.StartSimulator(t, stack.SimKind).CarriersFile
	for i, released := range releaseTrees(t) {
		name := fmt.Sprint("release", i)
		pgrig.Exec(t, cluster, `CREATE DATABASE `+name)
		s := installation{stack.New(t, cluster.URL(name), released, carriers)}
		testdb.Exec(t, s.DB, `CREATE PUBLICATION cdc FOR ALL TABLES`)
		s.migrate()
		testdb.Exec(t, s.DB, `DELETE FROM invoice_credits`)
	}
}
