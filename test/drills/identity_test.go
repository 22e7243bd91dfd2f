//go:build drills

package drills

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/pgrig"
	"waybill/test/stack"
	"waybill/test/testdb"
)

// TestDrillsOfASharedAccount has two installations order the same number on one account of each kind.
func TestDrillsOfASharedAccount(t *testing.T) {
	t.Parallel()
	usps := stack.USPSKind
	usps.Entry += ", lookup_processing: 1s, lookup_lag: 1s"
	for _, k := range append([]stack.Kind{usps, stack.UPSKind}, stack.Kinds...) {
		t.Run(k.Name, func(t *testing.T) {
			t.Parallel()
			sim := stack.StartSimulator(t, k)
			if k.Class == simulator.Blind {
				require.NoError(t, sim.SetFaults(simulator.Faults{Mode: simulator.Lookup})) // Searches find labels.
			}
			install := func() *stack.Stack {
				s := stack.New(t, testdb.Empty(t), stack.Current, sim.CarriersFile, "WAYBILL_REVIEW_AFTER=1s")
				s.Restart(stack.Current)
				return s
			}
			first, second := install(), install()
			first.Finish(k.Order(1), http.StatusCreated)
			first.Finish(k.Order(2), http.StatusCreated)
			second.Void(second.Finish(k.Order(1), http.StatusCreated).Location)

			sim.FailNext(t, simulator.ResetBeforeCharge)
			if k.Class == simulator.Blind {
				second.Finish(k.Order(2), http.StatusConflict)
			} else {
				second.Finish(k.Order(2), http.StatusCreated)
			}
			const stored = `SELECT kind || ' ' || tracking_no FROM labels, unnest(CASE void_state WHEN 'none' THEN '{charge}' ELSE '{charge,void}' END::text[]) AS kind`
			var ledger []string
			for _, e := range sim.Entries() {
				ledger = append(ledger, string(e.Kind)+" "+e.TrackingNo)
			}
			require.ElementsMatch(t, ledger, append(first.Query(stored), second.Query(stored)...))
		})
	}
}

// TestDrillsOfAnUnnoticedRestore puts a base backup back while all processes are stopped, and begins no recovery until purchases stop.
func TestDrillsOfAnUnnoticedRestore(t *testing.T) {
	t.Parallel()
	w := newWarehouse(t)
	w.buyAll(w.orders(1))
	w.Stop()
	w.Start("api", "serve")
	waiting, later := w.orders(2), w.orders(2)
	for _, o := range waiting {
		require.Equal(t, http.StatusAccepted, w.Post(o).Status)
	}
	backup := pgrig.BaseBackup(t, w.cluster)
	w.Start("worker")
	w.buyAll(later)
	charges := w.charges()
	require.Len(t, charges, 15)

	w.Stop()
	pgrig.RestoreInPlace(t, w.cluster, backup)
	w.DB.Reset()
	w.Restart(stack.Current)
	w.AwaitTrue(`(SELECT lost_reason LIKE '%a label that a carrier has sold%' FROM database_lineage)`)
	require.Greater(t, len(w.Query(`SELECT '' FROM labels`)), 3, "the labels that revealed the loss are kept")
	require.Equal(t, http.StatusAccepted, w.Post(later[0]).Status)
	w.AwaitWaiting(later[0], "lost_commits")

	_, command, _ := strings.Cut(w.Run(0, "api", "recovery", "status"), "\n    waybill ")
	w.operate(0, "api", strings.Fields(command)[:4]...)
	for _, o := range append(waiting, later...) {
		w.Finish(o, http.StatusCreated)
	}
	require.ElementsMatch(t, charges, w.charges())
	require.ElementsMatch(t, charges, w.Query(`SELECT carrier || ' ' || tracking_no FROM labels`))
}

// TestDrillsOfARecoveryWithoutABackup replaces an installation of this build, and one of the previous release, with a new database.
func TestDrillsOfARecoveryWithoutABackup(t *testing.T) {
	t.Parallel()
	for name, tree := range map[string]string{"ThisBuild": stack.Current, "PreviousRelease": stack.PreviousTree(t)} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sim, lostSince, o := stack.StartSimulator(t, stack.SimKind), time.Now().Add(-time.Hour).Format(time.RFC3339), stack.SimKind.Order(1)
			lost := stack.New(t, testdb.Empty(t), tree, sim.CarriersFile)
			lost.Restart(tree)
			label := lost.Finish(o, http.StatusCreated)
			lost.Finish(stack.SimKind.Order(2), http.StatusCreated)
			lost.Stop()

			s := stack.New(t, testdb.Empty(t), stack.Current, sim.CarriersFile)
			begin := []string{"recovery", "begin", "--lost-since", lostSince, "--actor=ops", "--why=drill"}
			_, err := s.Launcher(s.Tree).Run(t.Context(), "waybill", begin...)
			require.ErrorContains(t, err, "Add --reference")
			s.Run(0, "waybill", append(begin, "--reference", sim.Charged()[1])...)
			s.Restart(stack.Current)
			require.Equal(t, label.Field("tracking_no"), s.Finish(o, http.StatusCreated).Field("tracking_no"))
			require.Len(t, sim.Charged(), 2)
		})
	}
}
