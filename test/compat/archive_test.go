//go:build compat

package compat

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/storage/archive/archivetest"
)

// archive makes all orders old enough, and archives them with a build. It returns the command's output.
func (s *stack) archive(tree, folder string) string {
	s.t.Helper()
	s.query(`DO $$ BEGIN ` + archivetest.Backdate + `; END $$`)
	out, err := s.command(tree, "worker", "archive", "run", "--archive", folder, "--archive-after-days", "90", "--keep-personal-data-days", "90").Output()
	require.NoError(s.t, err, "%s", out)
	return string(out)
}

// testArchive reads the release's Parquet files with this build, and adds to them.
func testArchive(t *testing.T, released string) {
	sim, h, folder := startSimulator(t, simKind), newHistory(), t.TempDir()
	s := newStack(t, released, sim.carriersFile)
	s.restart(released)
	bought, rejected := simKind.order(1), simKind.order(3)
	for _, o := range []order{bought, inPieces(2)} {
		h.replays[o] = s.finish(o, http.StatusCreated)
	}
	sim.failNext(t, simulator.Refuse)
	h.replays[rejected] = s.finish(rejected, http.StatusUnprocessableEntity)
	require.Equal(t, "Archived 3 orders and 0 invoice lines.\n", s.archive(released, folder))
	h.read(s, h.replays[bought].location, h.replays[inPieces(2)].location)
	sim.takeCalls()

	s.upgrade()
	erased := h.replays[rejected]
	erased.body = strings.Replace(erased.body, `,"carrier_message":"No delivery to this address."`, "", 1) // An archived order is erased.
	h.replays[rejected] = erased
	h.requireUnchanged(s)
	otherKey, secondPiece := order{"other-key", bought.with("weight_g", "1").body}, order{"second-piece", simKind.order(2).with("parcel_no", "2").body}
	for _, o := range []order{otherKey, secondPiece} {
		require.Equal(t, http.StatusConflict, s.post(o).status, o.key)
	}
	require.Empty(t, s.query(`SELECT idem_key FROM label_intents`))
	require.Empty(t, sim.takeCalls())

	// A late charge still finds its label.
	today := time.Now().UTC().Format(time.DateOnly)
	s.run(1, "reconcile", "run", "--carrier=sim", "--as-of", today, "--out", t.TempDir(), invoiceFor(t, today, h.replays[bought]))
	require.Equal(t, []string{h.replays[bought].field("label_id")}, s.query(`SELECT label_id::text FROM findings`))

	h.replays[simKind.order(4)] = s.finish(simKind.order(4), http.StatusCreated)
	require.Equal(t, "Archived 1 order and 0 invoice lines.\n", s.archive(current, folder))
	require.Contains(t, s.run(0, "worker", "archive", "verify"), "Verified ")
	h.requireUnchanged(s)
	if isPrevious(t, released) {
		s.restart(released)
		h.requireUnchanged(s)
	}

	out, err := s.command(current, "worker", "archive", "erase-messages", "--archive", folder, "--actor", "ops", "--why", "test").Output()
	require.NoError(t, err, "%s", out)
	if includes(t, released, "eb30429c") { // It archives no messages.
		require.Contains(t, string(out), "Replaced 0 files.")
	} else {
		require.Contains(t, string(out), "Replaced 1 file.")
	}
	h.requireUnchanged(s)
}

// testOutdatedAPIRefusesArchivedOrders archives an order that the release bought. The release's API then cannot
// accept it again, and the current one replays it.
func testOutdatedAPIRefusesArchivedOrders(t *testing.T, released string) {
	s := newStack(t, released, startSimulator(t, simKind).carriersFile)
	s.restart(released)
	first := s.finish(simKind.order(1), http.StatusCreated)
	s.stop()
	require.NoError(t, s.command(current, "api", "migrate").Run())
	require.Equal(t, "Archived 1 order and 0 invoice lines.\n", s.archive(current, t.TempDir()))

	s.restart(released)
	otherKey := simKind.order(1)
	otherKey.key += ":again"
	for _, o := range []order{simKind.order(1), otherKey} {
		require.Equal(t, http.StatusInternalServerError, s.post(o).status)
	}
	require.Empty(t, s.query(`SELECT idem_key FROM label_intents UNION ALL SELECT idem_key FROM idempotency_keys`))
	require.Equal(t, http.StatusAccepted, s.post(simKind.order(2)).status)

	s.upgrade()
	require.Equal(t, first.body, s.post(simKind.order(1)).body)
	s.finish(simKind.order(2), http.StatusCreated)
}
