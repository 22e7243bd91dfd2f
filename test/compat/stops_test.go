//go:build compat

package compat

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/test/stack"
)

// requestVoid requests a label's void, and waits for the given result.
func (s *installation) requestVoid(label stack.Response, state string) {
	s.T.Helper()
	s.Send(http.MethodDelete, s.URL+label.Location, stack.Order{})
	s.awaitVoidState(label, state)
}

// change submits a form of a label's page, such as "hold" or "void".
func (c *console) change(label stack.Response, action string) {
	c.T.Helper()
	revision := c.Query(`SELECT revision::text FROM labels WHERE label_id::text = $1`, label.Field("label_id"))[0]
	c.submit(http.StatusOK, "/labels/"+label.Field("label_id")+"/"+action, "why=Damaged&seen="+revision)
}

func (c *console) confirm(labels ...stack.Response) {
	c.T.Helper()
	for _, label := range labels {
		c.submit(http.StatusOK, "/labels/confirm", "item="+label.Field("intent_id"))
	}
}

// testEndedStops upgrades with a confirmed and an unconfirmed label for each of two reasons: the carrier has refused a void, or the
// caller has released an operator's hold. This build must put only confirmed labels into a wave, and send a void that was repeated.
func testEndedStops(t *testing.T, released string) {
	sim, h := stack.StartSimulator(t, stack.SimKind), newHistory()
	s := newInstallation(t, released, sim.CarriersFile, "WAYBILL_CONSOLE=true")
	s.Start("api", "serve")
	worker, c := s.Start("worker"), s.signIn()
	sim.RefuseVoids.Store(true)
	buyUnconfirmed := func(id int) []stack.Response {
		refused, unheld := s.buyVersion(id, 1), s.buyVersion(id+1, 1)
		s.requestVoid(refused, "refused")
		c.change(unheld, "hold")
		require.Equal(t, http.StatusOK, s.Send(http.MethodPut, s.URL+unheld.Location+"/hold", stack.Order{Body: `{"on": false}`}).Status)
		require.Equal(t, "[void_refused]", s.labelField(refused, "needs_confirmation"))
		require.Equal(t, "[hold_released]", s.labelField(unheld, "needs_confirmation"))
		return []stack.Response{refused, unheld}
	}
	confirmed, waiting, repeated := buyUnconfirmed(10), buyUnconfirmed(20), s.buyVersion(30, 1)
	c.confirm(confirmed...)
	s.requestVoid(repeated, "refused")
	h.read(s, confirmed[0].Location, confirmed[1].Location, waiting[0].Location, waiting[1].Location)
	worker.Kill()
	c.change(repeated, "void")
	sim.RefuseVoids.Store(false)

	s.upgrade()
	h.requireUnchanged(s)
	s.awaitVoidState(repeated, "voided")
	require.ElementsMatch(t, trackingNumbers(confirmed...), c.nextWave())
	require.ElementsMatch(t, trackingNumbers(waiting...), c.listed("unconfirmed"))
	c.confirm(waiting...)
	require.ElementsMatch(t, trackingNumbers(waiting...), c.nextWave())
	require.Len(t, sim.Entries(), 6, "five charges and one void")

	sim.RefuseVoids.Store(true)
	c.change(confirmed[0], "void")
	s.awaitVoidState(confirmed[0], "refused")
	require.Equal(t, "[void_refused]", s.labelField(confirmed[0], "needs_confirmation"), "the release's confirmation does not cover a new refusal")
}

// testOperatorsCancellation upgrades after an operator has cancelled a parcel's second version, whose void is still to be sent.
// That void must not make the first version current again.
func testOperatorsCancellation(t *testing.T, released string) {
	s := newInstallation(t, released, stack.StartSimulator(t, stack.SimKind).CarriersFile, "WAYBILL_CONSOLE=true")
	s.Start("api", "serve")
	worker, c := s.Start("worker"), s.signIn()
	first, second, other := s.buyVersion(1, 1), s.buyVersion(1, 2), s.buyVersion(2, 1)
	worker.Kill()
	c.submit(http.StatusOK, "/orders/"+second.Field("intent_id")+"/cancel", "why=Fraud&stop="+second.Field("intent_id"))

	s.upgrade()
	s.awaitVoidState(second, "voided")
	require.Equal(t, `["cancelled"]`, gjson.Get(s.Get(s.URL+first.Location).Body, "do_not_ship").Raw)
	require.Empty(t, c.listed("unconfirmed"))
	require.Equal(t, trackingNumbers(other), c.nextWave())
}

// testDepartures upgrades with two parcels that have left although they were on hold. An operator has acknowledged one of them, so
// this build must list only the other.
func testDepartures(t *testing.T, released string) {
	sim := stack.StartSimulator(t, trackedKind)
	s := newInstallation(t, released, sim.CarriersFile, "WAYBILL_CONSOLE=true")
	s.Restart(released)
	c := s.signIn()
	acknowledged, waiting := s.buyVersion(1, 1), s.buyVersion(2, 1)
	for _, label := range []stack.Response{acknowledged, waiting} {
		require.Equal(t, http.StatusOK, s.Send(http.MethodPut, s.URL+label.Location+"/hold", stack.Order{Body: `{"on": true}`}).Status)
		s.scan(sim, label)
	}
	c.submit(http.StatusOK, "/labels/acknowledge", "item="+acknowledged.Field("intent_id"))

	s.upgrade()
	require.Equal(t, trackingNumbers(waiting), c.listed("left"))
	require.Contains(t, c.request(http.StatusOK, http.MethodGet, "/orders/"+acknowledged.Field("intent_id"), ""), "Departure acknowledged")
	c.submit(http.StatusOK, "/labels/acknowledge", "item="+waiting.Field("intent_id"))
	require.Empty(t, c.listed("left"))
}
