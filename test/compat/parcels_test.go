//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// buyVersion buys one version of an order's label.
func (s *stack) buyVersion(id, version int) response {
	s.t.Helper()
	o := simKind.order(id).with("label_version", strconv.Itoa(version))
	o.key = fmt.Sprintf("label:%d:1:v%d", id, version)
	return s.finish(o, http.StatusCreated)
}

func intentPath(label response) string { return "/v1/intents/" + label.field("intent_id") }

// cancelOrder cancels the order that bought a label.
func (s *stack) cancelOrder(label response) {
	s.t.Helper()
	got := s.send(http.MethodDelete, s.url+intentPath(label), order{})
	require.Contains(s.t, []int{http.StatusOK, http.StatusAccepted}, got.status, got.body)
}

// labelField returns the current value of a label's field.
func (s *stack) labelField(label response, name string) string {
	s.t.Helper()
	return s.get(s.url + label.location).field(name)
}

func (s *stack) awaitVoidState(label response, state string) {
	s.t.Helper()
	s.await("the void is "+state, func() bool { return s.labelField(label, "void_state") == state })
}

// testCancelledLabels upgrades with three printed labels whose orders are cancelled. Two are voided, and one of their boxes
// has been pulled. This build must send the third void, and list the two remaining boxes.
func testCancelledLabels(t *testing.T, released string) {
	sim, h := startSimulator(t, simKind), newHistory()
	s := newStack(t, released, sim.carriersFile, "WAYBILL_CONSOLE=true")
	s.start("api", "serve")
	worker, c := s.start("worker"), s.signIn()
	pulled, voided, voiding := s.buyVersion(1, 1), s.buyVersion(2, 1), s.buyVersion(3, 1)
	require.Len(t, c.nextWave(), 3)
	c.submit(http.StatusOK, "/waves/1", "first=1&last=3")
	for _, label := range []response{pulled, voided} {
		s.cancelOrder(label)
		s.awaitVoidState(label, "voided")
		h.read(s, label.location, intentPath(label))
	}
	c.submit(http.StatusOK, "/labels/pulled", "item="+pulled.field("intent_id"))
	worker.Kill()
	s.cancelOrder(voiding)

	s.upgrade()
	h.requireUnchanged(s)
	s.awaitVoidState(voiding, "voided")
	require.Equal(t, "[voided cancelled]", s.labelField(voiding, "do_not_ship"))
	require.Len(t, sim.Entries(), 6, "three charges and three voids")
	require.ElementsMatch(t, trackingNumbers(voided, voiding), c.listed("to_pull"))
	c.submit(http.StatusOK, "/labels/pulled", "item="+voided.field("intent_id"))
	require.Equal(t, trackingNumbers(voiding), c.listed("to_pull"))
}

// testRefusedVoids upgrades with three labels that the carrier has refused to void. The two whose orders are cancelled,
// before or after the refusal, must stay out of waves. The third may ship.
func testRefusedVoids(t *testing.T, released string) {
	sim, h := startSimulator(t, simKind), newHistory()
	s := newStack(t, released, sim.carriersFile, "WAYBILL_CONSOLE=true")
	s.restart(released)
	sim.refuseVoids.Store(true)
	cancelledBefore, cancelledAfter, kept := s.buyVersion(1, 1), s.buyVersion(2, 1), s.buyVersion(3, 1)
	s.cancelOrder(cancelledBefore)
	for _, label := range []response{cancelledAfter, kept} {
		s.send(http.MethodDelete, s.url+label.location, order{})
		s.awaitVoidState(label, "refused")
	}
	s.cancelOrder(cancelledAfter)
	for _, label := range []response{cancelledBefore, cancelledAfter, kept} {
		s.awaitVoidState(label, "refused")
		h.read(s, label.location, intentPath(label))
	}

	s.upgrade()
	h.requireUnchanged(s)
	for _, label := range []response{cancelledBefore, cancelledAfter} {
		require.Equal(t, "[cancelled]", s.labelField(label, "do_not_ship"))
	}
	replacement := s.buyVersion(1, 2)
	require.Equal(t, replacement.field("label_id"), s.labelField(cancelledBefore, "replaced_by"))
	require.ElementsMatch(t, trackingNumbers(kept, replacement), s.signIn().nextWave())
	require.Len(t, sim.Entries(), 4, "four charges and no void")
}

// testConfirmations upgrades with a confirmed and an unconfirmed label for each reason to ask for a confirmation.
// This build must put only confirmed labels into a wave.
func testConfirmations(t *testing.T, released string) {
	s, h := newStack(t, released, startSimulator(t, simKind).carriersFile, "WAYBILL_CONSOLE=true"), newHistory()
	s.restart(released)
	c := s.signIn()
	buyUnconfirmed := func(id int) []response {
		laterVoided := s.buyVersion(id, 1)
		s.void(s.buyVersion(id, 2).location)
		require.Equal(t, http.StatusOK, s.send(http.MethodPut, s.url+s.buyVersion(id+1, 1).location+"/hold", order{body: `{"on": true}`}).status)
		earlierHeld := s.buyVersion(id+1, 2)
		require.Equal(t, "[later_voided]", s.labelField(laterVoided, "needs_confirmation"))
		require.Equal(t, "[earlier_held]", s.labelField(earlierHeld, "needs_confirmation"))
		return []response{laterVoided, earlierHeld}
	}
	confirm := func(labels []response) {
		for _, label := range labels {
			c.submit(http.StatusOK, "/labels/confirm", "item="+label.field("intent_id"))
		}
	}
	confirmed, waiting := buyUnconfirmed(10), buyUnconfirmed(20)
	confirm(confirmed)
	h.read(s, confirmed[0].location, confirmed[1].location, waiting[0].location, waiting[1].location)

	s.upgrade()
	h.requireUnchanged(s)
	require.ElementsMatch(t, trackingNumbers(confirmed...), c.nextWave())
	require.ElementsMatch(t, trackingNumbers(waiting...), c.listed("unconfirmed"))
	confirm(waiting)
	require.ElementsMatch(t, trackingNumbers(waiting...), c.nextWave())

	s.void(s.buyVersion(10, 3).location)
	require.Equal(t, "[later_voided]", s.labelField(confirmed[0], "needs_confirmation"), "the release's confirmation does not cover a new version")
}

func trackingNumbers(labels ...response) (numbers []string) {
	for _, label := range labels {
		numbers = append(numbers, label.field("tracking_no"))
	}
	return numbers
}
