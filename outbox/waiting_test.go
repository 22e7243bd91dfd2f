package outbox

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/test/testdb"
)

const phoneMessage = "Missing or invalid ship to phone number"

func failsWith(res carrier.Result, message string) reply {
	res.Code, res.Message = "E1", message
	return reply{answer: res}
}

func waitsWith(reason, message string) query.Waiting {
	return query.Waiting{Reason: reason, Carrier: "sim", CarrierCode: "E1", CarrierMessage: message}
}

// requireWaiting checks what a retry, the intent and a list say about an order.
func (b *testBundle) requireWaiting(s accept.Submission, want query.Waiting) {
	b.t.Helper()
	retry := b.accept(s)
	require.Equal(b.t, want, retry.Waiting, "retry")
	require.Equal(b.t, want, b.waiting(retry.IntentID), "intent")
	list, _, err := b.box.Intents(b.t.Context(), s.CallerID, query.IntentFilter{Order: s.Parcel.Order()}, query.Page{Limit: 1})
	require.NoError(b.t, err)
	require.Equal(b.t, want, list[0].Waiting, "list")
}

// failOnce makes one attempt whose call fails. The attempt's error only tells River when to run the job again.
func (b *testBundle) failOnce(id uuid.UUID, res carrier.Result, message string) {
	b.t.Helper()
	calls := b.carrier.callCount()
	b.carrier.will(failsWith(res, message))
	_ = b.work(id)
	require.Equal(b.t, calls+1, b.carrier.callCount())
}

func TestAnOrderSaysWhyItWaitsFromItsFirstFailure(t *testing.T) {
	t.Parallel()
	for class, account := range map[string]struct {
		caps      carrier.Capabilities
		afterLoss string
	}{
		"Keyed":    {keyed, "retrying"},
		"Lookup":   {byLookup, "looking_up"},
		"Searched": {carrier.Capabilities{Void: true, Search: &carrier.Search{Reprints: true}}, "looking_up"},
		"Blind":    {blind, ""}, // The order needs manual review.
	} {
		for kind, tt := range map[string]struct {
			res    carrier.Result
			reason string
		}{
			"UnclearRefusal": {carrier.Result{Outcome: carrier.NotBought, AboutOrder: true}, "retrying"},
			"CarrierFailure": {carrier.Result{Outcome: carrier.NotBought}, "retrying"},
			"RetryAfter":     {carrier.Result{Outcome: carrier.NotBought, RetryAfter: time.Minute}, "throttled"},
			"Throttled":      {carrier.Result{Outcome: carrier.NotBought, AccountFault: carrier.Throttled, RetryAfter: time.Minute}, "throttled"},
			"OutOfFunds":     {carrier.Result{Outcome: carrier.NotBought, AccountFault: carrier.OutOfFunds}, "out_of_funds"},
			"BadCredentials": {carrier.Result{Outcome: carrier.NotBought, AccountFault: carrier.BadCredentials}, "bad_credentials"},
			"ServerError":    {carrier.Result{Outcome: carrier.Unknown, Answered: true}, account.afterLoss},
			"Timeout":        {carrier.Result{Outcome: carrier.Unknown}, account.afterLoss},
			"Rejected":       {carrier.Result{Outcome: carrier.Rejected}, ""},
		} {
			t.Run(class+"/"+kind, func(t *testing.T) {
				t.Parallel()
				core, logs := observer.New(zap.DebugLevel)
				b := setup(t, account.caps, func(c *Config) { c.Policy, c.Logger = machine.Policy{}, zap.New(core) })
				if account.caps.Search != nil {
					b.box.NewSearcher(map[string]purchase.Account{"sim": {Carrier: &searchable{fakeCarrier: b.carrier}, Timeout: 20 * time.Second}})
				}
				other, otherID := b.accepted()
				b.claimed(otherID)
				b.requireWaiting(other, query.Waiting{})

				s, id := b.accepted()
				b.failOnce(id, tt.res, phoneMessage)
				var want query.Waiting
				if tt.reason != "" {
					want = waitsWith(tt.reason, phoneMessage)
				}
				b.requireWaiting(s, want)
				require.Empty(t, b.waiting(otherID).CarrierMessage)
				require.NotContains(t, fmt.Sprint(logs.All()), phoneMessage)
				require.NotContains(t, fmt.Sprint(testdb.Column[string](t, b.db, `SELECT j::text FROM river_job AS j`)), phoneMessage)
			})
		}
	}
}

func TestWaitingHasTheMessageOfTheLatestCall(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup)
	s, id := b.accepted()
	b.failOnce(id, carrier.Result{Outcome: carrier.NotBought}, "first")
	b.failOnce(id, carrier.Result{Outcome: carrier.Unknown}, "second")
	b.requireWaiting(s, waitsWith("looking_up", "second"))

	b.carrier.findErr = errors.New("503")
	b.workOn(id, 2)
	require.Equal(t, "lookup_failed", b.intent(id).LastReason)
	b.requireWaiting(s, waitsWith("looking_up", "second"))

	b.carrier.findErr = nil
	b.workOn(id, 10)
	require.Equal(t, machine.Purchased, b.intent(id).State)
	b.requireWaiting(s, query.Waiting{})
}

func TestWaitingDropsTheMessageOfAnotherAccount(t *testing.T) {
	t.Parallel()
	b, _, s := setupFailover(t, blind)
	id := b.accept(s).IntentID
	b.failOnce(id, carrier.Result{Outcome: carrier.Rejected}, phoneMessage)
	b.pause("spare")
	b.workOn(id, 3)
	b.requireWaiting(s, query.Waiting{Reason: "paused", Carrier: "spare"})
}

func TestWaitingNamesNoInternalHost(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	for code, outcome := range map[string]carrier.Outcome{"not_sent": carrier.NotBought, "no_answer": carrier.Unknown} {
		s, id := b.accepted()
		b.carrier.will(reply{answer: carrier.Result{Outcome: outcome, Code: code, Message: "proxyconnect tcp: proxy.internal"}})
		require.Error(t, b.work(id))
		b.requireWaiting(s, query.Waiting{Reason: "retrying", Carrier: "sim", CarrierCode: code})
	}
}

func TestARetrySaysThatTheCarrierIsDown(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	var orders []accept.Submission
	for i := range policy.DownAfter {
		s, id := b.accepted()
		b.failOnce(id, carrier.Result{Outcome: carrier.NotBought}, fmt.Sprint("failure ", i))
		orders = append(orders, s)
	}
	b.exec(`UPDATE dispatch_accounts SET memory = memory || jsonb_build_object('down_at', now() - interval '1 hour')`)
	for i, s := range orders {
		b.requireWaiting(s, waitsWith("carrier_down", fmt.Sprint("failure ", i)))
	}
	unsent, id := b.accepted()
	b.requireParks(id)
	b.requireWaiting(unsent, query.Waiting{Reason: "carrier_down", Carrier: "sim"})
}

func TestErasureRemovesTheMessageOfAWait(t *testing.T) {
	t.Parallel()
	for name, erase := range map[string]func(*testBundle, accept.Submission){
		"Request": func(b *testBundle, s accept.Submission) {
			b.eraseOrder("", s.Parcel.Order())
		},
		"Retention": func(b *testBundle, _ accept.Submission) {
			b.must(b.box.Maintenance.ExpirePersonalData(b.t.Context(), time.Microsecond))
		},
		"Archive": func(b *testBundle, _ accept.Submission) { b.archiveAll() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, keyed)
			s, id := b.accepted()
			b.failOnce(id, carrier.Result{Outcome: carrier.NotBought, AboutOrder: true}, phoneMessage)
			_, err := b.box.Maintenance.EraseOrder(t.Context(), "", s.Parcel.Order(), "ops", "asked")
			require.Error(t, err, "an unfinished order cannot be erased")
			b.requireWaiting(s, waitsWith("retrying", phoneMessage))

			require.Zero(t, b.cancel(id).Waiting)
			erase(b, s)
			b.requireWaiting(s, query.Waiting{})
			require.NotContains(t, strings.Join(b.allRows(), ""), phoneMessage)
		})
	}
}
