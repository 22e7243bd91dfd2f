//go:build compat

package compat

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/stack"
)

// testArchive reads the release's Parquet files with this build, and adds to them.
func testArchive(t *testing.T, released string) {
	sim, h, folder := stack.StartSimulator(t, stack.SimKind), newHistory(), t.TempDir()
	s := newInstallation(t, released, sim.CarriersFile)
	s.Restart(released)
	bought, rejected := stack.SimKind.Order(1), stack.SimKind.Order(3)
	for _, o := range []stack.Order{bought, inPieces(2)} {
		h.replays[o] = s.Finish(o, http.StatusCreated)
	}
	sim.FailNext(t, simulator.Refuse)
	h.replays[rejected] = s.Finish(rejected, http.StatusUnprocessableEntity)
	require.Equal(t, "Archived 3 orders and 0 invoice lines.\n", s.Archive(released, folder))
	h.read(s, h.replays[bought].Location, h.replays[inPieces(2)].Location)
	sim.TakeCalls()

	s.upgrade()
	erased := h.replays[rejected]
	erased.Body = strings.Replace(erased.Body, `,"carrier_message":"No delivery to this address."`, "", 1) // An archived order is erased.
	h.replays[rejected] = erased
	h.requireUnchanged(s)
	otherKey, secondPiece := stack.Order{Key: "other-key", Body: bought.With("weight_g", "1").Body}, stack.Order{Key: "second-piece", Body: stack.SimKind.Order(2).With("parcel_no", "2").Body}
	for _, o := range []stack.Order{otherKey, secondPiece} {
		require.Equal(t, http.StatusConflict, s.Post(o).Status, o.Key)
	}
	require.Empty(t, s.Query(`SELECT idem_key FROM label_intents`))
	require.Empty(t, sim.TakeCalls())

	// A late charge still finds its label.
	today := time.Now().UTC().Format(time.DateOnly)
	s.Run(1, "reconcile", "run", "--carrier=sim", "--as-of", today, "--out", t.TempDir(), stack.InvoiceFor(t, today, h.replays[bought]))
	require.Equal(t, []string{h.replays[bought].Field("label_id")}, s.Query(`SELECT label_id::text FROM findings`))

	h.replays[stack.SimKind.Order(4)] = s.Finish(stack.SimKind.Order(4), http.StatusCreated)
	require.Equal(t, "Archived 1 order and 0 invoice lines.\n", s.Archive(stack.Current, folder))
	require.Contains(t, s.Run(0, "worker", "archive", "verify"), "Verified ")
	h.requireUnchanged(s)
	if isPrevious(t, released) {
		s.Restart(released)
		h.requireUnchanged(s)
	}

	out, err := s.Command(stack.Current, "worker", "archive", "erase-messages", "--archive", folder, "--actor", "ops", "--why", "test").Output()
	require.NoError(t, err, "%s", out)
	if includes(t, released, "eb30429c") { // It archives no messages.
		require.Contains(t, string(out), "Replaced 0 files.")
	} else {
		require.Contains(t, string(out), "Replaced 1 file.")
	}
	h.requireUnchanged(s)
}
