//go:build compat

package compat

import (
	"fmt"
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"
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

var trackedKind = kind{simKind.name, simKind.path, simKind.service, simKind.class, simKind.entry + ", tracking: {daily_requests: 1000, first_check_after: 1s}"}

func (s *stack) scanState(label response) string {
	return gjson.Get(s.get(s.url+label.location).body, "scan.state").Str
}

// scan hands a parcel to the carrier, and waits until tracking shows that.
func (s *stack) scan(sim *carrierSim, label response) {
	s.t.Helper()
	require.NoError(s.t, sim.Scan(label.field("tracking_no")))
	s.await("the scan is known", func() bool {
		s.query(`UPDATE label_tracking SET next_at = now() WHERE label_id::text = $1 AND next_at > now() RETURNING ''`, label.field("label_id"))
		return s.scanState(label) == "scanned"
	})
}

func (s *stack) manifest(label response) {
	s.t.Helper()
	request := order{label.field("label_id"), fmt.Sprintf(`{"label_ids": [%q]}`, label.field("label_id"))}
	s.await("the manifest is finished", func() bool {
		return s.send(http.MethodPost, s.url+"/v1/manifests", request).status == http.StatusCreated
	})
	require.NotEmpty(s.t, s.labelField(label, "manifest_id"))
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

// testRefusedVoids upgrades with five labels that the carrier has refused to void. The two whose orders are cancelled,
// before or after the refusal, must stay out of waves. Of the others, the one that has not been handed over needs a confirmation.
// The two that have been handed over need one only if the release already asked for it.
func testRefusedVoids(t *testing.T, released string) {
	sim, h := startSimulator(t, trackedKind), newHistory()
	s := newStack(t, released, sim.carriersFile, "WAYBILL_CONSOLE=true")
	s.restart(released)
	sim.refuseVoids.Store(true)
	cancelledBefore, cancelledAfter, kept := s.buyVersion(1, 1), s.buyVersion(2, 1), s.buyVersion(3, 1)
	manifested, scanned := s.buyVersion(4, 1), s.buyVersion(5, 1)
	s.manifest(manifested)
	s.scan(sim, scanned)
	s.cancelOrder(cancelledBefore)
	for _, label := range []response{cancelledAfter, kept, manifested, scanned} {
		s.requestVoid(label, "refused")
	}
	s.cancelOrder(cancelledAfter)
	for _, label := range []response{cancelledBefore, cancelledAfter, kept} {
		s.awaitVoidState(label, "refused")
		s.await("the label is tracked", func() bool { return s.scanState(label) == "not_scanned" })
		h.read(s, label.location, intentPath(label))
	}
	unconfirmed, ready, handedOverNeeds := []response{kept}, []response{manifested}, "<nil>"
	if includes(t, released, "313967a8") {
		unconfirmed, ready, handedOverNeeds = []response{kept, manifested}, nil, "[void_refused]"
	}
	requireHandedOver := func() {
		for _, label := range []response{manifested, scanned} {
			require.Equal(t, handedOverNeeds, s.labelField(label, "needs_confirmation"))
		}
	}
	requireHandedOver()

	s.switchTo(current) // The release's worker refreshes the lists once more.
	s.awaitTrue(`NOT EXISTS (SELECT FROM stale_marks)`)
	s.restart(current)
	h.requireUnchanged(s)
	c := s.signIn()
	s.await("the label is listed", func() bool { return len(c.listed("unconfirmed")) > 0 })
	require.ElementsMatch(t, trackingNumbers(unconfirmed...), c.listed("unconfirmed"))
	require.Equal(t, "[void_refused]", s.labelField(kept, "needs_confirmation"))
	requireHandedOver()
	for _, label := range []response{cancelledBefore, cancelledAfter} {
		require.Equal(t, "[cancelled]", s.labelField(label, "do_not_ship"))
	}
	replacement := s.buyVersion(1, 2)
	require.Equal(t, replacement.field("label_id"), s.labelField(cancelledBefore, "replaced_by"))
	require.ElementsMatch(t, trackingNumbers(append(ready, replacement)...), c.nextWave())
	c.confirm(unconfirmed...)
	require.ElementsMatch(t, trackingNumbers(unconfirmed...), c.nextWave())
	require.Len(t, sim.charged(), 6)
	require.Len(t, sim.Entries(), 6, "no void")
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
	confirmed, waiting := buyUnconfirmed(10), buyUnconfirmed(20)
	c.confirm(confirmed...)
	h.read(s, confirmed[0].location, confirmed[1].location, waiting[0].location, waiting[1].location)

	s.upgrade()
	h.requireUnchanged(s)
	require.ElementsMatch(t, trackingNumbers(confirmed...), c.nextWave())
	require.ElementsMatch(t, trackingNumbers(waiting...), c.listed("unconfirmed"))
	c.confirm(waiting...)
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
