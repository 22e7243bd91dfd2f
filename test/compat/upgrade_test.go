//go:build compat

package compat

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
)

func testUpgrade(t *testing.T, released string) {
	for _, k := range kinds {
		t.Run(k.name, func(t *testing.T) {
			t.Parallel()
			upgradeKind(t, released, k)
		})
	}
}

// TestUpgradeUSPS waits minutes for the account's quiet period, which the first two releases cannot shorten. As a
// test of its own it starts early, so that the wait overlaps with TestReleases.
func TestUpgradeUSPS(t *testing.T) {
	t.Parallel()
	for _, released := range releaseTrees(t) {
		t.Run(commit(released), func(t *testing.T) {
			t.Parallel()
			k := uspsKind
			if includes(t, released, "e30978c4") {
				k.entry += ", lookup_processing: 1s, lookup_lag: 1s"
			}
			upgradeKind(t, released, k)
		})
	}
}

func testUpgradeUPS(t *testing.T, released string) { upgradeKind(t, released, upsKind) }

// upgradeKind stores intents in every state with the release, kills it with two calls open, and continues
// with this build. It then rolls back, if the release is the previous one.
func upgradeKind(t *testing.T, released string, k kind) {
	sim := startSimulator(t, k)
	s := newStack(t, released, sim.carriersFile, "WAYBILL_REVIEW_AFTER=1s")
	s.shortenLease()
	api, worker := s.start("api", "serve"), s.start("worker")
	history := storeHistory(s, sim, k)
	paid, unpaid, pending := k.order(11), k.order(12), k.order(13)
	paidCall := openCall(s, sim, paid, simulator.HangAfterCharge)
	unpaidCall := openCall(s, sim, unpaid, simulator.HangBeforeCharge)
	worker.Kill()
	require.Equal(t, http.StatusAccepted, s.post(pending).status)

	s.switchTo(current)
	history.requireUnchanged(s) // The released API still serves during a rolling upgrade.
	api.Kill()
	s.start("api", "serve")
	s.start("worker")
	history.requireUnchanged(s)
	s.finish(pending, http.StatusCreated)

	if k.class == simulator.Blind {
		for _, o := range []order{paid, unpaid, k.order(inDoubtOrder)} {
			require.Equal(t, "purchase_in_doubt", s.finish(o, http.StatusConflict).field("code"))
		}
	} else {
		s.finish(paid, http.StatusCreated)
		s.finish(unpaid, http.StatusCreated)
		resent := sim.takeCalls()
		require.Contains(t, resent, unpaidCall, "the same path, key and bytes")
		if k.class == simulator.Keyed && k.name != "usps" {
			require.Contains(t, resent, paidCall, "the same path, key and bytes")
		} else {
			require.NotContains(t, resent, paidCall, "a lookup finds the label")
		}
	}
	require.ElementsMatch(t, s.query(`SELECT reference FROM label_intents WHERE state = 'purchased' OR idem_key = $1`, paid.key),
		sim.charged(), "one charge per label")

	require.NotEmpty(t, s.query(`DELETE FROM idempotency_keys WHERE state = 'completed' RETURNING idem_key`))
	history.requireUnchanged(s)

	if isPrevious(t, released) {
		history.replays[pending] = s.post(pending)
		s.restart(released)
		history.requireUnchanged(s)
		s.finish(k.order(14), http.StatusCreated)
	}
}

const inDoubtOrder = 5

// history holds responses that the release gave.
type history struct {
	replays map[order]response
	reads   map[string]response
}

func newHistory() history { return history{map[order]response{}, map[string]response{}} }

// read waits until each path can be read, and records the response.
func (h history) read(s *stack, paths ...string) {
	s.t.Helper()
	for _, path := range paths {
		s.await(path+" is available", func() bool { return s.get(s.url+path).status == http.StatusOK })
		h.reads[path] = s.get(s.url + path)
	}
}

func storeHistory(s *stack, sim *carrierSim, k kind) history {
	h := newHistory()
	purchased, voided, rejected, failed := k.order(1), k.order(2), k.order(3), k.order(4)
	for _, o := range []order{purchased, voided} {
		h.replays[o] = s.finish(o, http.StatusCreated)
		label := h.replays[o].location
		h.read(s, label+"/document")
		if o == voided {
			s.await("the label is voided", func() bool {
				return s.send(http.MethodDelete, s.url+label, order{}).status == http.StatusOK
			})
			require.Contains(s.t, s.get(s.url+label).body, `"void_state":"voided"`)
		}
		h.read(s, label)
	}
	sim.refuseNext(k)
	h.replays[rejected] = s.finish(rejected, http.StatusUnprocessableEntity)
	if k.class == simulator.Blind {
		for _, o := range []order{failed, k.order(inDoubtOrder)} {
			sim.failNext(s.t, simulator.ResetBeforeCharge)
			s.finish(o, http.StatusConflict)
		}
		intent := s.get(s.url + "/v1/intents?idempotency_key=" + failed.key)
		s.run(0, "api", "settle", intent.field("intent_id"), "--attempts", intent.field("attempts"),
			"--verdict=not_bought_give_up", "--actor=operator", "--why=ticket 7")
		h.replays[failed] = s.finish(failed, http.StatusBadGateway)
	}
	return h
}

func (h history) requireUnchanged(s *stack) {
	s.t.Helper()
	for o, want := range h.replays {
		require.Equal(s.t, want, s.post(o), o.key)
	}
	for path, want := range h.reads {
		got := s.get(s.url + path)
		for _, added := range addedFields {
			if !added.MatchString(want.body) {
				got.body = added.ReplaceAllString(got.body, "")
			}
		}
		want.body, got.body = checkedAt.ReplaceAllString(want.body, ""), checkedAt.ReplaceAllString(got.body, "")
		require.Equal(s.t, want, got, path)
	}
}

// checkedAt matches the time of a label's latest tracking request, which a running worker may repeat at any moment.
var checkedAt = regexp.MustCompile(`"checked_at":"[^"]*"`)

// addedFields matches the fields that release e7ae5a9f and its successors added to intents, labels, forms and accounts. Every other byte must be the same.
var addedFields = []*regexp.Regexp{
	regexp.MustCompile(`,"status":"(active|voiding|voided|discarded)"|,"service_name":"\w+"|,"copies":1\b`),
	regexp.MustCompile(`,"tracking_url":"[^"]+"`),
	regexp.MustCompile(`,"(do_not_ship|needs_confirmation)":\[[^]]+\]|,"(replaced_by|cancelled_by)":"[^"]+"`),
	regexp.MustCompile(`,"(return|held_by_operator)":true`),
	// The current simulator declares these options, which an earlier release stores but does not offer.
	regexp.MustCompile(`,"dangerous_goods","dry_ice","alcohol","return_address"`),
}

// openCall places an order and returns its purchase call, which the carrier leaves hanging.
func openCall(s *stack, sim *carrierSim, o order, fault simulator.Fault) call {
	sim.failNext(s.t, fault)
	require.Equal(s.t, http.StatusAccepted, s.post(o).status)
	s.await("the call hangs", func() bool { return len(sim.hanging) > 0 })
	<-sim.hanging
	calls := sim.takeCalls()
	return calls[len(calls)-1]
}
