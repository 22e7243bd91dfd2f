//go:build compat

package compat

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
)

// requestVoid requests a label's void, and waits for the given result.
func (s *stack) requestVoid(label response, state string) {
	s.t.Helper()
	s.send(http.MethodDelete, s.url+label.location, order{})
	s.awaitVoidState(label, state)
}

// change submits a form of a label's page, such as "hold" or "void".
func (c *console) change(label response, action string) {
	c.t.Helper()
	revision := c.query(`SELECT revision::text FROM labels WHERE label_id::text = $1`, label.field("label_id"))[0]
	c.submit(http.StatusOK, "/labels/"+label.field("label_id")+"/"+action, "why=Damaged&seen="+revision)
}

func (c *console) confirm(labels ...response) {
	c.t.Helper()
	for _, label := range labels {
		c.submit(http.StatusOK, "/labels/confirm", "item="+label.field("intent_id"))
	}
}

// testEndedStops upgrades with a confirmed and an unconfirmed label for each of two reasons: the carrier has refused a void, or the
// caller has released an operator's hold. This build must put only confirmed labels into a wave, and send a void that was repeated.
func testEndedStops(t *testing.T, released string) {
	sim, h := startSimulator(t, simKind), newHistory()
	s := newStack(t, released, sim.carriersFile, "WAYBILL_CONSOLE=true")
	s.start("api", "serve")
	worker, c := s.start("worker"), s.signIn()
	sim.refuseVoids.Store(true)
	buyUnconfirmed := func(id int) []response {
		refused, unheld := s.buyVersion(id, 1), s.buyVersion(id+1, 1)
		s.requestVoid(refused, "refused")
		c.change(unheld, "hold")
		require.Equal(t, http.StatusOK, s.send(http.MethodPut, s.url+unheld.location+"/hold", order{body: `{"on": false}`}).status)
		require.Equal(t, "[void_refused]", s.labelField(refused, "needs_confirmation"))
		require.Equal(t, "[hold_released]", s.labelField(unheld, "needs_confirmation"))
		return []response{refused, unheld}
	}
	confirmed, waiting, repeated := buyUnconfirmed(10), buyUnconfirmed(20), s.buyVersion(30, 1)
	c.confirm(confirmed...)
	s.requestVoid(repeated, "refused")
	h.read(s, confirmed[0].location, confirmed[1].location, waiting[0].location, waiting[1].location)
	worker.Kill()
	c.change(repeated, "void")
	sim.refuseVoids.Store(false)

	s.upgrade()
	h.requireUnchanged(s)
	s.awaitVoidState(repeated, "voided")
	require.ElementsMatch(t, trackingNumbers(confirmed...), c.nextWave())
	require.ElementsMatch(t, trackingNumbers(waiting...), c.listed("unconfirmed"))
	c.confirm(waiting...)
	require.ElementsMatch(t, trackingNumbers(waiting...), c.nextWave())
	require.Len(t, sim.Entries(), 6, "five charges and one void")

	sim.refuseVoids.Store(true)
	c.change(confirmed[0], "void")
	s.awaitVoidState(confirmed[0], "refused")
	require.Equal(t, "[void_refused]", s.labelField(confirmed[0], "needs_confirmation"), "the release's confirmation does not cover a new refusal")
}

// testOperatorsCancellation upgrades after an operator has cancelled a parcel's second version, whose void is still to be sent.
// That void must not make the first version current again.
func testOperatorsCancellation(t *testing.T, released string) {
	s := newStack(t, released, startSimulator(t, simKind).carriersFile, "WAYBILL_CONSOLE=true")
	s.start("api", "serve")
	worker, c := s.start("worker"), s.signIn()
	first, second, other := s.buyVersion(1, 1), s.buyVersion(1, 2), s.buyVersion(2, 1)
	worker.Kill()
	c.submit(http.StatusOK, "/orders/"+second.field("intent_id")+"/cancel", "why=Fraud&stop="+second.field("intent_id"))

	s.upgrade()
	s.awaitVoidState(second, "voided")
	require.Equal(t, `["cancelled"]`, gjson.Get(s.get(s.url+first.location).body, "do_not_ship").Raw)
	require.Empty(t, c.listed("unconfirmed"))
	require.Equal(t, trackingNumbers(other), c.nextWave())
}
