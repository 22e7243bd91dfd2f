//go:build compat

package compat

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/pgrig"
	"waybill/test/stack"
	"waybill/test/testdb"
)

// testWorkerRoleAsksAfterARestore upgrades without the role flags, and then puts a backup back. With the role that the release has
// set up, this build's worker must record the restart, find a lost label at the carrier, and stop purchases.
func testWorkerRoleAsksAfterARestore(t *testing.T, released string) {
	sim := stack.StartSimulator(t, stack.Kind{Name: "sim", Service: "ground", Class: simulator.Lookup, Entry: "account: SIM-1, lookup_processing: 1s"})
	cluster, lost := pgrig.Archiving(t), stack.SimKind.Order(2)
	s := installation{stack.New(t, cluster.URL("postgres"), released, sim.CarriersFile)}
	s.ShortenLease()
	pgrig.Exec(t, cluster, `CREATE ROLE worker LOGIN`)
	s.Run(0, "api", "migrate", "--worker-role=worker")
	start := func() {
		s.Start("api", "serve")
		s.Start("worker", "--database-url="+testdb.As(cluster.URL("postgres"), "worker"))
	}
	start()
	s.Finish(stack.SimKind.Order(1), http.StatusCreated)
	s.Stop()

	s.migrate()
	backup := pgrig.BaseBackup(t, cluster)
	start()
	label := s.Finish(lost, http.StatusCreated)
	s.Stop()
	require.Empty(t, s.Query(`SELECT '' FROM unconfirmed_restart`), "an upgrade alone is no reason to ask")

	pgrig.RestoreInPlace(t, cluster, backup)
	s.DB.Reset()
	start()
	require.Equal(t, label.Field("tracking_no"), s.Finish(lost, http.StatusCreated).Field("tracking_no"))
	require.Len(t, s.Query(`SELECT '' FROM unconfirmed_restart`), 1)
	s.AwaitTrue(`(SELECT lost_reason LIKE '%a label that a carrier has sold%' FROM database_lineage)`)
	s.requireBoughtOnce(sim)
}
