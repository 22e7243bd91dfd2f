//go:build compat

package compat

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/operations/archive/archivetest"
)

// testArchivedOrders archives an order that the release bought. The release's API then cannot accept it again, and
// the current one replays it.
func testArchivedOrders(t *testing.T, released string) {
	s := newStack(t, released, startSimulator(t, simKind).carriersFile)
	s.restart(released)
	first := s.finish(simKind.order(1), http.StatusCreated)
	s.stop()
	require.NoError(t, s.command(current, "api", "migrate").Run())
	s.query(`DO $$ BEGIN ` + archivetest.Backdate + `; END $$`)
	out, err := s.command(current, "worker", "archive", "run", "--archive", t.TempDir(), "--archive-after-days", "90", "--keep-personal-data-days", "90").Output()
	require.NoError(t, err)
	require.Equal(t, "Archived 1 order and 0 invoice lines.\n", string(out))

	s.restart(released)
	otherKey := simKind.order(1)
	otherKey.key += ":again"
	for _, o := range []order{simKind.order(1), otherKey} {
		require.Equal(t, http.StatusInternalServerError, s.post(o).status)
	}
	require.Empty(t, s.query(`SELECT idem_key FROM label_intents UNION ALL SELECT idem_key FROM idempotency_keys`))
	s.finish(simKind.order(2), http.StatusCreated)
	reconcile := s.command(released, "reconcile", "run", "--carrier", "sim", "--as-of", "2026-03-31", "--allow-empty", "--out", t.TempDir(), t.TempDir())
	require.Error(t, reconcile.Run())
	require.Empty(t, s.query(`SELECT carrier FROM reconcile_runs`), "its reconcile saves nothing")

	s.upgrade()
	require.Equal(t, first.body, s.post(simKind.order(1)).body)
}
