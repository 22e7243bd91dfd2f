//go:build compat

package compat

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/stack"
)

func testUpgrade(t *testing.T, released string) {
	for _, k := range stack.Kinds {
		t.Run(k.Name, func(t *testing.T) {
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
			k := stack.USPSKind
			if includes(t, released, "e30978c4") {
				k.Entry += ", lookup_processing: 1s, lookup_lag: 1s"
			}
			upgradeKind(t, released, k)
		})
	}
}

func testUpgradeUPS(t *testing.T, released string) { upgradeKind(t, released, stack.UPSKind) }

// upgradeKind stores intents in every state with the release, kills it with two calls open, and continues
// with this build. If the release is the previous one, its programs are then started again, and may accept an order but not buy it.
func upgradeKind(t *testing.T, released string, k stack.Kind) {
	sim := stack.StartSimulator(t, k)
	s := newInstallation(t, released, sim.CarriersFile, "WAYBILL_REVIEW_AFTER=1s")
	s.ShortenLease()
	api, worker := s.Start("api", "serve"), s.Start("worker")
	history := storeHistory(s, sim, k)
	paid, unpaid, pending := k.Order(11), k.Order(12), k.Order(13)
	paidCall := s.OpenCall(sim, paid, simulator.HangAfterCharge)
	unpaidCall := s.OpenCall(sim, unpaid, simulator.HangBeforeCharge)
	worker.Kill()
	require.Equal(t, http.StatusAccepted, s.Post(pending).Status)

	s.migrate()
	if isPrevious(t, released) {
		history.requireUnchanged(s) // The released API still serves during a rolling upgrade.
	}
	api.Kill()
	s.Start("api", "serve")
	s.Start("worker")
	history.requireUnchanged(s)
	s.Finish(pending, http.StatusCreated)

	if k.Class == simulator.Blind {
		for _, o := range []stack.Order{paid, unpaid, k.Order(inDoubtOrder)} {
			require.Equal(t, "purchase_in_doubt", s.Finish(o, http.StatusConflict).Field("code"))
		}
	} else {
		s.Finish(paid, http.StatusCreated)
		s.Finish(unpaid, http.StatusCreated)
		resent := sim.TakeCalls()
		if k.Class == simulator.Keyed { // Only these accounts get a key again, so only their requests must keep their bytes.
			require.Contains(t, resent, unpaidCall, "the same path, key and bytes")
		}
		if k.Class == simulator.Keyed && k.Name != "usps" {
			require.Contains(t, resent, paidCall, "the same path, key and bytes")
		} else {
			require.NotContains(t, resent, paidCall)
			require.Equal(t, []string{"lookup"}, s.Query(`SELECT learned_by FROM labels WHERE created_by_key = $1`, paid.Key))
		}
	}
	require.ElementsMatch(t, s.Query(`SELECT reference FROM label_intents WHERE state = 'purchased' OR idem_key = $1`, paid.Key),
		sim.Charged(), "one charge per label")

	require.NotEmpty(t, s.Query(`DELETE FROM idempotency_keys WHERE state = 'completed' RETURNING idem_key`))
	history.requireUnchanged(s)

	if isPrevious(t, released) {
		history.replays[pending] = s.Post(pending)
		s.Restart(released)
		history.requireUnchanged(s)
		charged, waiting := sim.Charged(), k.Order(14)
		require.Equal(t, http.StatusAccepted, s.Post(waiting).Status)
		s.AwaitWaiting(waiting, "worker_outdated")
		require.Equal(t, charged, sim.Charged())

		s.Tree = stack.Current
		s.Start("worker")
		s.Finish(waiting, http.StatusCreated)
		require.Len(t, sim.Charged(), len(charged)+1)
	}
}

const inDoubtOrder = 5

// history holds responses that the release gave.
type history struct {
	replays map[stack.Order]stack.Response
	reads   map[string]stack.Response
}

func newHistory() history {
	return history{map[stack.Order]stack.Response{}, map[string]stack.Response{}}
}

// read waits until each path can be read, and records the response.
func (h history) read(s *installation, paths ...string) {
	s.T.Helper()
	for _, path := range paths {
		s.Await(path+" is available", func() bool { return s.Get(s.URL+path).Status == http.StatusOK })
		h.reads[path] = s.Get(s.URL + path)
	}
}

func storeHistory(s *installation, sim *stack.CarrierSim, k stack.Kind) history {
	h := newHistory()
	purchased, voided, rejected, failed := k.Order(1), k.Order(2), k.Order(3), k.Order(4)
	for _, o := range []stack.Order{purchased, voided} {
		h.replays[o] = s.Finish(o, http.StatusCreated)
		label := h.replays[o].Location
		h.read(s, label+"/document")
		if o == voided {
			s.Await("the label is voided", func() bool {
				return s.Send(http.MethodDelete, s.URL+label, stack.Order{}).Status == http.StatusOK
			})
			require.Contains(s.T, s.Get(s.URL+label).Body, `"void_state":"voided"`)
		}
		h.read(s, label)
	}
	sim.RefuseNext(k)
	h.replays[rejected] = s.Finish(rejected, http.StatusUnprocessableEntity)
	if k.Class == simulator.Blind {
		for _, o := range []stack.Order{failed, k.Order(inDoubtOrder)} {
			sim.FailNext(s.T, simulator.ResetBeforeCharge)
			s.Finish(o, http.StatusConflict)
		}
		intent := s.Get(s.URL + "/v1/intents?idempotency_key=" + failed.Key)
		s.Run(0, "api", "settle", intent.Field("intent_id"), "--attempts", intent.Field("attempts"),
			"--verdict=not_bought_give_up", "--actor=operator", "--why=ticket 7")
		h.replays[failed] = s.Finish(failed, http.StatusBadGateway)
	}
	return h
}

func (h history) requireUnchanged(s *installation) {
	s.T.Helper()
	for o, want := range h.replays {
		require.Equal(s.T, want, s.Post(o), o.Key)
	}
	for path, want := range h.reads {
		got := s.Get(s.URL + path)
		for _, added := range addedFields {
			if !added.MatchString(want.Body) {
				got.Body = added.ReplaceAllString(got.Body, "")
			}
		}
		want.Body, got.Body = checkedAt.ReplaceAllString(want.Body, ""), checkedAt.ReplaceAllString(got.Body, "")
		require.Equal(s.T, want, got, path)
	}
}

// checkedAt matches the time of a label's latest tracking request, which a running worker may repeat at any moment.
var checkedAt = regexp.MustCompile(`"checked_at":"[^"]*"`)

// addedFields matches the fields that release e7ae5a9f and its successors added to intents, labels, forms, accounts and findings. Every other byte must be the same.
var addedFields = []*regexp.Regexp{
	regexp.MustCompile(`,"status":"(active|voiding|voided|discarded)"|,"service_name":"\w+"|,"copies":1\b`),
	regexp.MustCompile(`(,"state":"\w+")?,"health":"\w+"`),
	regexp.MustCompile(`,"methods":\[\]`),
	regexp.MustCompile(`,"tracking_url":"[^"]+"`),
	regexp.MustCompile(`,"digest":"[0-9a-f]{16}"`),
	regexp.MustCompile(`,"(do_not_ship|needs_confirmation)":\[[^]]+\]|,"(replaced_by|cancelled_by)":"[^"]+"`),
	regexp.MustCompile(`,"(return|held_by_operator)":true`),
	// The current simulator declares these options, which an earlier release stores but does not offer.
	regexp.MustCompile(`,"dangerous_goods","dry_ice","alcohol","return_address"`),
}
