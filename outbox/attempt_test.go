package outbox

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/txn"
	"waybill/outbox/machine"
	"waybill/outbox/purchase"
	"waybill/outbox/settle"
	"waybill/test/testdb"
)

var (
	byLookup = carrier.Capabilities{Lookup: &carrier.Lookup{Lag: time.Second, Processing: 2 * time.Second}}
	blind    = carrier.Capabilities{}
	// unhurried is a look-up so slow that what a busy machine adds to a test does not matter.
	unhurried = &carrier.Lookup{Lag: 10 * time.Minute, Processing: 20 * time.Minute}
	both      = carrier.Capabilities{Key: keyed.Key, Lookup: byLookup.Lookup}

	unknown   = carrier.Result{Outcome: carrier.Unknown, Code: "timeout"}
	notBought = carrier.Result{Outcome: carrier.NotBought, Code: "busy", Message: "dial tcp: lookup carrier.internal"}
	rejected  = carrier.Result{Outcome: carrier.Rejected, Code: "bad_address", Message: "No such street."}

	classes = map[string]carrier.Capabilities{"Keyed": keyed, "Lookup": byLookup, "Blind": blind, "KeyedWithLookup": both}
)

// requireSnooze is for attempts that come back later without costing one.
func requireSnooze(t *testing.T, err error) time.Duration {
	t.Helper()
	var snooze *river.JobSnoozeError
	require.ErrorAs(t, err, &snooze)
	return snooze.Duration
}

// requireRetry is for attempts that River retries after the back-off.
func requireRetry(t *testing.T, err error) {
	t.Helper()
	var snooze *river.JobSnoozeError
	require.Error(t, err)
	require.NotErrorAs(t, err, &snooze)
}

func TestPurchase(t *testing.T) {
	t.Parallel()
	for name, caps := range classes {
		t.Run("BoughtAtOnce/"+name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, caps)
			s, id := b.accepted()
			require.NoError(t, b.work(id))
			require.Equal(t, row{State: machine.Purchased, Attempts: 1, Calls: 1, KeyState: "completed", Labels: 1}, b.row(id))
			require.NoError(t, b.work(id), "a job that runs again finds nothing to do")
			require.Equal(t, 1, b.carrier.callCount())

			a := b.accept(s)
			require.Equal(t, accept.Final, a.Kind)
			require.Equal(t, http.StatusCreated, a.Status)
			label, err := b.box.Label(t.Context(), s.CallerID, a.LabelID)
			require.NoError(t, err)
			require.Equal(t, string(label.Encode()), string(a.Body))
			document, _, err := b.box.Documents.Label(t.Context(), s.CallerID, a.LabelID, 1)
			require.NoError(t, err)
			require.Equal(t, "%PDF for "+referenceOf(s), string(document.Content))
			require.Equal(t, "carrier:T0T0T0:fulfilment:"+s.Key, b.carrier.calls[0].CarrierKey)
			require.Equal(t, s.Shipment, b.carrier.calls[0].Shipment)
		})

		t.Run("RejectedIsFinalAndSaved/"+name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, caps)
			b.carrier.will(reply{answer: rejected})
			s, id := b.accepted()
			require.NoError(t, b.work(id))
			require.Equal(t, row{State: machine.Rejected, Attempts: 1, Calls: 1, KeyState: "completed"}, b.row(id))
			a := b.accept(s)
			require.Equal(t, http.StatusUnprocessableEntity, a.Status)
			require.Contains(t, string(a.Body), `"carrier_code":"bad_address"`)
			require.Contains(t, string(a.Body), `"instance":"`+s.RequestID+`"`)
		})

		t.Run("NotBoughtIsTriedAgain/"+name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, caps)
			b.carrier.will(reply{answer: notBought}, reply{answer: notBought})
			_, id := b.accepted()
			requireRetry(t, b.work(id))
			require.Equal(t, row{State: machine.Pending, Attempts: 1, Calls: 1, Refusals: 1, KeyState: "started", Jobs: 1}, b.row(id))
			b.workUntilSettled(id)
			require.Equal(t, row{State: machine.Purchased, Attempts: 3, Calls: 3, Refusals: 2, KeyState: "completed", Labels: 1}, b.row(id))
		})

		t.Run("RetryAfterIsObeyedAndCostsNoAttempt/"+name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, caps, func(c *Config) { c.Policy.MaxCalls = 2 })
			busy := carrier.Result{Outcome: carrier.NotBought, RetryAfter: 25 * time.Second}
			b.carrier.will(reply{answer: busy}, reply{answer: busy}, reply{answer: busy})
			_, id := b.accepted()
			for calls := 1; calls <= 3; calls++ {
				began := time.Now()
				require.Equal(t, 25*time.Second, requireSnooze(t, b.work(id)))
				// Even if the job that slept is lost, the carrier is left alone.
				wait := requireSnooze(t, b.work(id))
				require.InDelta(t, 25*time.Second, wait, float64(time.Second+time.Since(began)))
				require.Equal(t, calls, b.carrier.callCount())
				b.age(id, 25*time.Second)
			}
			require.NoError(t, b.work(id))
			require.Equal(t, row{State: machine.Purchased, Attempts: 4, Calls: 4, Deferrals: 3, KeyState: "completed", Labels: 1}, b.row(id))
		})

		t.Run("AttemptsSpentWithProofIsFailed/"+name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, caps, func(c *Config) { c.Policy.MaxCalls = 2 })
			b.carrier.will(reply{answer: notBought}, reply{answer: notBought})
			s, id := b.accepted()
			b.workUntilSettled(id)
			require.Equal(t, row{State: machine.Failed, Attempts: 2, Calls: 2, Refusals: 2, KeyState: "completed"}, b.row(id))
			a := b.accept(s)
			require.Equal(t, http.StatusBadGateway, a.Status)
			require.Contains(t, string(a.Body), `"code":"carrier_unavailable"`)
			require.NotContains(t, string(a.Body), "carrier_message", "what went wrong on our side is for the log")
		})
	}
}

func TestUnknownOutcome(t *testing.T) {
	t.Parallel()

	t.Run("KeyedCallsAgainWithTheSameKeyAndBody", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		b.carrier.will(reply{charge: true, answer: unknown}, reply{charge: true, answer: unknown})
		_, id := b.accepted()
		requireRetry(t, b.work(id))
		require.Equal(t, row{State: machine.Pending, Attempts: 1, Calls: 1, OpenCalls: 1, KeyState: "started", Jobs: 1}, b.row(id))
		b.workUntilSettled(id)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 1, b.carrier.charges())
		require.Len(t, b.carrier.calls, 3)
		require.Equal(t, b.carrier.calls[0], b.carrier.calls[2])
	})

	t.Run("KeyedPastItsWindowIsNeverCalledAgain", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		b.carrier.will(reply{charge: true, answer: unknown})
		_, id := b.accepted()
		requireRetry(t, b.work(id))
		b.age(id, keyed.Key.Window)
		require.NoError(t, b.work(id))
		require.Equal(t, 1, b.carrier.callCount())
		r := b.row(id)
		require.Equal(t, machine.InDoubt, r.State)
		require.Equal(t, machine.SettledByPerson, r.SettledBy)
	})

	t.Run("KeyedRefusalAfterAnUnknownSaysNothingOfTheFirstCall", func(t *testing.T) {
		t.Parallel()
		b := setup(t, both)
		b.carrier.will(reply{charge: true, answer: unknown}, reply{answer: rejected})
		_, id := b.accepted()
		requireRetry(t, b.work(id))
		requireSnooze(t, b.work(id))
		require.Equal(t, machine.InDoubt, b.row(id).State)
		b.workUntilSettled(id)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 2, b.carrier.callCount(), "the look-up settled it")
	})

	t.Run("KeyedRefusalAfterAnUnknownWithoutLookupWaitsForAPerson", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		b.carrier.will(reply{charge: true, answer: unknown}, reply{answer: rejected})
		_, id := b.accepted()
		b.workUntilSettled(id)
		r := b.row(id)
		require.Equal(t, machine.InDoubt, r.State)
		require.Equal(t, machine.SettledByPerson, r.SettledBy)
		require.Equal(t, "started", r.KeyState)
	})

	t.Run("LookupAdoptsWhatItFinds", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup)
		b.carrier.will(reply{charge: true, answer: unknown})
		s, id := b.accepted()
		requireSnooze(t, b.work(id))
		require.Equal(t, machine.InDoubt, b.row(id).State)
		require.Equal(t, accept.Answer{Kind: accept.Doubtful, IntentID: id, Waiting: b.waiting(id)}, b.accept(s))
		require.NoError(t, b.work(id))
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 1, b.carrier.callCount())
		require.Equal(t, 1, b.carrier.charges())
		require.Equal(t, 1, b.count(`SELECT count(*) FROM labels WHERE intent_id = $1 AND learned_by = 'lookup'`, id))
	})

	t.Run("LookupCallsAgainOnlyAfterTheQuietPeriod", func(t *testing.T) {
		t.Parallel()
		b := setup(t, carrier.Capabilities{Lookup: unhurried})
		b.carrier.will(reply{answer: unknown})
		_, id := b.accepted()
		requireSnooze(t, b.work(id))
		requireSnooze(t, b.work(id))
		for range 5 { // at once again: too early even to look
			requireSnooze(t, b.work(id))
		}
		require.Equal(t, 1, b.carrier.finds)
		// Five lookups span the quiet period. Only the sixth allows another call, which follows at once.
		for range 4 {
			b.age(id, unhurried.QuietPeriod()/4)
			requireSnooze(t, b.work(id))
		}
		require.Equal(t, 1, b.carrier.callCount())
		b.age(id, unhurried.QuietPeriod()/4)
		require.NoError(t, b.work(id))
		require.Equal(t, 6, b.carrier.finds)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 2, b.carrier.callCount())
		require.Equal(t, 0, b.row(id).OpenCalls)
	})

	// However long each turn of the queue takes, and however short the quiet period is.
	t.Run("LookupEndsUnderABusyQueue", func(t *testing.T) {
		t.Parallel()
		for _, quiet := range []time.Duration{800 * time.Millisecond, 31 * time.Second} {
			b := setup(t, carrier.Capabilities{Lookup: &carrier.Lookup{Processing: quiet}},
				func(c *Config) { c.Policy = machine.Policy{} })
			b.carrier.will(reply{answer: unknown})
			_, id := b.accepted()
			b.workEvery(id, time.Minute, 10)
			require.Equal(t, machine.Purchased, b.row(id).State)
			require.Equal(t, 2, b.carrier.callCount())
		}
	})

	t.Run("LookupThatNeverAnswersIsLeftToAPerson", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup, func(c *Config) { c.Policy.MaxFailedLookups = 5 })
		b.carrier.will(reply{answer: unknown})
		b.carrier.findErr = errors.New("this account has no look-up any more")
		_, id := b.accepted()
		b.workUntilSettled(id)
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
		require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
			IntentID: id, Verdict: settle.GiveUp, Actor: "ops", Why: "last month's invoice does not have it",
		}))
		require.Equal(t, machine.Failed, b.row(id).State)
	})

	t.Run("AnOpenCallIsNotJudgedByAnotherConfiguration", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		_, id := b.accepted()
		b.claim(id) // the worker dies in a call that bore no key
		b.expireLease(id)
		renewed := setupOn(t, b.db, newFakeCarrier(t, keyed))
		require.NoError(t, renewed.work(id))
		require.Zero(t, renewed.carrier.callCount())
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
	})

	t.Run("AnOpenCallIsNotRepeatedAtAnotherAccount", func(t *testing.T) {
		t.Parallel()
		b := setup(t, both)
		b.carrier.will(reply{charge: true, answer: unknown})
		_, id := b.accepted()
		requireRetry(t, b.work(id))
		renewed := setupOn(t, b.db, newFakeCarrier(t, both))
		renewed.carrier.account = "SIM-2"
		require.NoError(t, renewed.work(id))
		require.Zero(t, renewed.carrier.callCount())
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
	})

	t.Run("BoughtWithoutAUsableLabelIsUnknown", func(t *testing.T) {
		t.Parallel()
		long := strings.Repeat("x", 300)
		for _, label := range []*carrier.Label{
			nil,
			{ID: "L1", TrackingNo: "GRD\xff1", Cost: carrier.Money{Currency: "USD"}},
			{ID: "L1", TrackingNo: "GRD\x00", Cost: carrier.Money{Currency: "USD"}},
			{ID: long, TrackingNo: "GRD1", Cost: carrier.Money{Currency: "USD"}},
			{ID: "L1", TrackingNo: "", Cost: carrier.Money{Currency: "USD"}},
			{ID: "", TrackingNo: "GRD1", Cost: carrier.Money{Currency: "USD"}},
			{ID: "L1", TrackingNo: "GRD1", Cost: carrier.Money{Cents: -1, Currency: "USD"}},
			{ID: "L1", TrackingNo: "GRD1", Cost: carrier.Money{Currency: "dollars"}},
		} {
			b := setup(t, blind)
			b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Bought, Label: label}})
			id := b.attempted()
			require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
			require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls WHERE carrier_code = 'unusable_label'`))
		}
	})

	t.Run("LookupThatFailsProvesNothing", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup)
		b.carrier.will(reply{charge: true, answer: unknown})
		_, id := b.accepted()
		requireSnooze(t, b.work(id))
		b.carrier.findErr = errors.New("gateway timeout")
		for range 5 {
			b.age(id, byLookup.Lookup.QuietPeriod())
			requireSnooze(t, b.work(id))
		}
		require.Equal(t, 0, b.row(id).EmptyLookups)
		b.carrier.findErr = nil
		require.NoError(t, b.work(id))
		require.Equal(t, 1, b.carrier.charges())
	})

	t.Run("BlindIsNeverCalledAgain", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		b.carrier.will(reply{charge: true, answer: unknown})
		s, id := b.accepted()
		require.NoError(t, b.work(id))
		require.NoError(t, b.work(id))
		require.Equal(t, row{
			State: machine.InDoubt, SettledBy: machine.SettledByPerson, Attempts: 1, Calls: 1, OpenCalls: 1,
			KeyState: "started",
		}, b.row(id))
		require.Equal(t, 1, b.carrier.callCount())
		answer := b.accept(s)
		require.EqualExportedValues(t, accept.Answer{Kind: accept.Doubtful, IntentID: id}, answer)
		require.True(t, accept.Ended(answer), "a request does not wait for manual review")
		require.NoError(t, b.box.Maintenance.Gauge(t.Context()))
		require.InDelta(t, 1, value(b.box.cfg.Metrics.maintenance.Intents.WithLabelValues("in_doubt")), 0)
		require.InDelta(t, 1, value(b.box.cfg.Metrics.maintenance.LeftToPerson), 0)
	})

	t.Run("BoughtAbovePriceWaitsForAPerson", func(t *testing.T) {
		t.Parallel()
		b := setup(t, both)
		dear := carrier.Label{ID: "L9", TrackingNo: "GRD9", Cost: carrier.Money{Cents: 99900, Currency: "USD"}}
		b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeOverPrice, Label: &dear}})
		id := b.attempted()
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
		require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls
			WHERE intent_id = $1 AND carrier_label_id = 'L9' AND tracking_no = 'GRD9' AND cost_cents = 99900`, id))
	})
}

// A worker that is killed leaves its lease behind: these take it over.
func TestTakeover(t *testing.T) {
	t.Parallel()

	// die kills an attempt, as it were, between the charge and the commit: its lease stays.
	die := func(b *testBundle, id uuid.UUID, charge bool) {
		c := b.claim(id)
		require.Equal(b.t, intent.Granted, c.Status)
		if charge {
			b.carrier.mu.Lock()
			b.carrier.charge(carrier.Purchase{
				CarrierKey: c.Order.CarrierKey(c.Lease.Key), Reference: c.Order.Reference,
				Shipment: carrier.Shipment{Service: "ground", WeightG: 1450, Format: carrier.PDF},
			})
			b.carrier.mu.Unlock()
		}
	}

	for name, caps := range classes {
		for _, charge := range []bool{true, false} {
			t.Run(name+"/Charged="+map[bool]string{true: "yes", false: "no"}[charge], func(t *testing.T) {
				t.Parallel()
				core, logs := observer.New(zap.WarnLevel)
				b := setup(t, caps, func(c *Config) { c.Logger = zap.New(core) })
				_, id := b.accepted()
				die(b, id, charge)
				wait := requireSnooze(t, b.work(id))
				require.Positive(t, wait, "the lease is respected while it lasts")
				require.LessOrEqual(t, wait, b.box.cfg.Lease)

				b.expireLease(id)
				b.age(id, b.box.cfg.Lease)
				b.workEvery(id, time.Second, 20)
				require.InDelta(t, 1, value(b.box.cfg.Metrics.purchase.Takeovers), 0)
				require.Equal(t, 1, logs.FilterMessageSnippet("took over").FilterField(zap.Stringer("intent_id", id)).Len())
				if caps.Key == nil && caps.Lookup == nil {
					require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
					require.Zero(t, b.carrier.callCount())
					return
				}
				require.Equal(t, machine.Purchased, b.row(id).State)
				require.Equal(t, 1, b.carrier.charges())
			})
		}
	}
}

// A process that sleeps between its last look at the lease and the send, for up to a quiet period, is
// waited for: the look-ups that prove absence begin to count only after that.
func TestTakeoverWaitsForASleeper(t *testing.T) {
	t.Parallel()
	b := setup(t, carrier.Capabilities{Lookup: unhurried})
	_, id := b.accepted()
	sleeper := b.claim(id)
	b.expireLease(id)
	quiet := unhurried.QuietPeriod()
	b.age(id, b.box.cfg.Lease)
	for range 4 { // look-ups at once, and through one quiet period and a half
		requireSnooze(t, b.work(id))
		b.age(id, quiet/2)
	}
	require.Zero(t, b.carrier.callCount())
	// The sleeper has sent meanwhile; what it bought is found, not bought again.
	b.carrier.mu.Lock()
	b.carrier.charge(carrier.Purchase{Reference: sleeper.Order.Reference, Shipment: carrier.Shipment{Service: "ground", WeightG: 1450}})
	b.carrier.mu.Unlock()
	require.NoError(t, b.work(id))
	require.Equal(t, machine.Purchased, b.row(id).State)
	require.Equal(t, 1, b.carrier.charges())
}

// The same where the carrier honours a key: a refusal that another attempt hears meanwhile says when
// its own call ended, not that of the sleeper.
func TestARefusalDoesNotEndASleepersCall(t *testing.T) {
	t.Parallel()
	b := setup(t, carrier.Capabilities{Key: keyed.Key, Lookup: unhurried})
	_, id := b.accepted()
	sleeper := b.claim(id)
	b.expireLease(id)
	b.age(id, b.box.cfg.Lease)
	b.carrier.will(reply{answer: rejected}, reply{answer: rejected})
	requireSnooze(t, b.work(id))
	quiet := unhurried.QuietPeriod()
	for range 5 { // a quiet period after the refusal, within which the sleeper may still send
		b.age(id, quiet/4)
		requireSnooze(t, b.work(id))
	}
	require.Equal(t, machine.InDoubt, b.row(id).State)
	b.carrier.mu.Lock()
	b.carrier.charge(carrier.Purchase{
		CarrierKey: sleeper.Order.CarrierKey(sleeper.Lease.Key), Reference: sleeper.Order.Reference,
		Shipment: carrier.Shipment{Service: "ground", WeightG: 1450},
	})
	b.carrier.mu.Unlock()
	b.age(id, quiet)
	require.NoError(t, b.work(id))
	require.Equal(t, machine.Purchased, b.row(id).State)
}

// bought is what the claimed attempt brings home.
func bought(c intent.Claim) intent.Result {
	return intent.Result{
		Lease: c.Lease, Order: c.Order, Account: "SIM-1", PlannedAt: c.Before.Now, BoughtAt: c.Before.Now, LabelID: uuid.New(),
		Conclusion: machine.Conclusion{
			State: machine.Purchased, LearnedBy: machine.LearnedByCall, Reason: machine.BoughtAtOnce, Closes: 1,
			Label: &carrier.Label{ID: "L1", TrackingNo: "T1", Service: "ground", Cost: carrier.Money{Cents: 600, Currency: "USD"}},
		},
	}
}

// An attempt that outlives its lease finds another one in its place.
func TestLostLease(t *testing.T) {
	t.Parallel()

	// overtaken runs an attempt whose lease ends during the call; meanwhile does what happens then.
	overtaken := func(b *testBundle, id uuid.UUID, meanwhile func()) error {
		var overtook atomic.Bool // not sync.Once: the overtaking attempt calls the carrier too
		b.carrier.onCall = func() {
			if overtook.CompareAndSwap(false, true) {
				b.expireLease(id)
				meanwhile()
			}
		}
		return b.work(id)
	}

	t.Run("WritesNothingButEvidence", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		b.carrier.will(reply{answer: rejected})
		_, id := b.accepted()
		require.NoError(t, overtaken(b, id, func() {
			b.claim(id) // the new holder is still at it
		}))
		r := b.row(id)
		require.Equal(t, machine.Pending, r.State)
		require.Equal(t, "started", r.KeyState)
		require.True(t, r.Leased)
		require.InDelta(t, 1, value(b.box.cfg.Metrics.purchase.Fenced), 0)
		require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls
			WHERE intent_id = $1 AND reason = 'lost_lease' AND outcome = 'rejected'`, id))
	})

	// The label is nowhere else than in this answer: a person needs it to decide.
	t.Run("KeepsTheLabelThatCannotBeTheIntents", func(t *testing.T) {
		t.Parallel()
		for name, answer := range map[string]carrier.Result{
			"OverPrice":  {Outcome: carrier.Unknown, Code: carrier.CodeOverPrice},
			"Unstorable": {Outcome: carrier.Bought}, // its id is another label's
		} {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				b := setup(t, blind)
				b.attempted()
				answer.Label = &carrier.Label{
					TrackingNo: "GRD7", Service: "ground", Cost: carrier.Money{Cents: 600, Currency: "USD"},
					Document: carrier.Document{Format: carrier.PDF, Content: []byte("%PDF-")},
				}
				require.NoError(t, b.db.QueryRow(t.Context(), `SELECT carrier_label_id FROM labels`).Scan(&answer.Label.ID))
				_, id := b.accepted()
				b.carrier.will(reply{answer: answer})
				require.NoError(t, overtaken(b, id, func() { require.NoError(t, b.work(id)) }))
				require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
				require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls
					WHERE intent_id = $1 AND reason = 'lost_lease' AND outcome = 'bought' AND tracking_no = 'GRD7'`, id))
			})
		}
	})

	// Somebody said of a call under way that it bought nothing, and the next one is in doubt as well: the first one's label
	// says nothing of that, and who decides must know of both.
	t.Run("LeavesTheDoubtAboutALaterCall", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		_, id := b.accepted()
		c := b.claim(id)
		mine := bought(c)
		offer := func() intent.Completion {
			got, err := b.box.intents.TryComplete(t.Context(), mine)
			require.NoError(t, err)
			return got
		}
		word := settle.Settlement{IntentID: id, Verdict: settle.TryAgain, Actor: "jane", Why: "nothing under this reference"}
		leave := func() {
			require.NoError(t, b.work(id))
			require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
			word.Attempts = b.row(id).Attempts
		}
		b.expireLease(id)
		leave()
		require.NoError(t, settleWithoutKey(t.Context(), b.box, word))
		b.carrier.will(reply{answer: unknown})
		leave()

		require.Equal(t, intent.Fenced, offer())
		require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
		require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls
			WHERE intent_id = $1 AND reason = 'lost_lease' AND tracking_no = 'T1'`, id))
		// Whoever has looked before that must look again.
		require.ErrorIs(t, settleWithoutKey(t.Context(), b.box, word), settle.ErrNotSettleable)
		word.Attempts = b.row(id).Attempts
		require.NoError(t, settleWithoutKey(t.Context(), b.box, word))
		require.Equal(t, intent.Dismissed, offer(), "who knew of the label had another one bought")
		require.NoError(t, b.work(id))
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Zero(t, b.count(`SELECT count(*) FROM labels WHERE tracking_no = 'T1'`))
	})

	t.Run("SeesTheCallThatWasMadeWhileItWaited", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		_, id := b.accepted()
		c := b.claim(id)
		b.expireLease(id)
		require.NoError(t, b.work(id))
		other := b.begin()
		testdb.Exec(t, other, `UPDATE idempotency_keys SET created_at = created_at`)
		testdb.Exec(t, other, `UPDATE label_intents SET call_token = gen_random_uuid()`)
		got := make(chan intent.Completion, 1)
		go func() {
			result, _ := b.box.intents.TryComplete(t.Context(), bought(c))
			got <- result
		}()
		b.awaitLock()
		require.NoError(t, other.Commit(t.Context()))
		require.Equal(t, intent.Fenced, <-got)
		require.Equal(t, machine.InDoubt, b.row(id).State)
	})

	// What was offered while another held the intent is money, if the intent then ends without it.
	t.Run("AndThenTooLateIsNotedToo", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup)
		_, id := b.accepted()
		c := b.claim(id)
		mine := bought(c)
		theirs := mine
		theirs.Lease.Token, theirs.LabelID = uuid.New(), uuid.New()
		theirs.Conclusion = machine.Conclusion{State: machine.Rejected, Reason: machine.RefusedPermanently, Closes: machine.AllCalls}
		b.exec(`SET LOCAL waybill.worker_schema = 104; UPDATE idempotency_keys SET lease_token = '` + theirs.Lease.Token.String() + `'`)
		for _, offer := range []struct {
			item intent.Result
			want intent.Completion
		}{{mine, intent.Fenced}, {theirs, intent.Stored}, {mine, intent.TooLate}, {mine, intent.TooLate}} {
			got, err := b.box.intents.TryComplete(t.Context(), offer.item)
			require.NoError(t, err)
			require.Equal(t, offer.want, got)
		}
		require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls WHERE reason = 'too_late' AND tracking_no = 'T1'`))
	})

	t.Run("AfterTheEndIsTooLate", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		s, id := b.accepted()
		second := setupOn(t, b.db, b.carrier)
		require.NoError(t, overtaken(b, id, func() { second.workUntilSettled(id) }))
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 1, b.row(id).Labels)
		require.Equal(t, 1, b.carrier.charges())
		require.Equal(t, accept.Final, b.accept(s).Kind)
	})

	t.Run("ALateBoughtSettlesADoubtThatNobodyHolds", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		s, id := b.accepted()
		second := setupOn(t, b.db, b.carrier)
		require.NoError(t, overtaken(b, id, func() {
			require.NoError(t, second.work(id))
			require.Equal(t, machine.InDoubt, b.row(id).State)
		}))
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, accept.Final, b.accept(s).Kind)
		require.Equal(t, 1, b.carrier.callCount())
		require.Equal(t, 1, b.count(`SELECT count(*) FROM labels WHERE learned_by = 'late_call'`))
	})

	t.Run("ALateBoughtWaitsForTheHolderToEnd", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup)
		b.carrier.hidden = true
		ended := make(chan error, 1)
		_, id := b.accepted()
		require.NoError(t, overtaken(b, id, func() {
			c := b.claim(id)
			require.Equal(t, machine.LookupStep, c.Plan.Step)
			go func() { // the look-up ends while the label is being offered
				_, err := b.box.intents.TryComplete(context.WithoutCancel(t.Context()), intent.Result{
					Lease: c.Lease, Order: c.Order, PlannedAt: c.Before.Now,
					Conclusion: machine.ConcludeLookup(c.Before, carrier.Shipment{}, "", nil, nil, *byLookup.Lookup, b.box.cfg.Policy),
				})
				ended <- err
			}()
		}))
		require.NoError(t, <-ended)
		require.Equal(t, machine.Purchased, b.row(id).State)
		require.Equal(t, 1, b.carrier.charges())
	})
}

func TestCompleteBatch(t *testing.T) {
	t.Parallel()

	t.Run("RunTwiceStoresOnce", func(t *testing.T) {
		t.Parallel()
		b := setup(t, both)
		endpoint := b.listen("fulfilment")
		var items []intent.Result
		for _, res := range []carrier.Result{{Outcome: carrier.Bought}, rejected, notBought, unknown} {
			_, id := b.accepted()
			c := b.claim(id)
			if res.Outcome == carrier.Bought {
				label := b.carrier.charge(carrier.Purchase{Reference: c.Order.Reference, CarrierKey: id.String()})
				label.Service, res.Label = "ground", &label
			}
			items = append(items, intent.Result{
				Lease: c.Lease, Order: c.Order, Account: "SIM-1", PlannedAt: c.Before.Now, BoughtAt: c.Before.Now,
				LabelID: uuid.NewV7(), Conclusion: machine.ConcludeCall(c.Before, res, both, b.box.cfg.Policy),
			})
		}
		want := []intent.Completion{intent.Stored, intent.Stored, intent.Stored, intent.Stored}
		for range 2 {
			got, err := b.box.intents.CompleteBatch(t.Context(), items)
			require.NoError(t, err)
			require.Equal(t, want, got)
		}
		require.Equal(t, 1, b.count(`SELECT count(*) FROM labels`))
		require.Equal(t, 3, b.count(`SELECT count(*) FROM carrier_calls`))
		require.Equal(t, 1, b.count(`SELECT refusals FROM label_intents WHERE intent_id = $1`, items[2].Lease.IntentID))
		require.ElementsMatch(t, []string{"intent.purchased", "intent.rejected"}, b.announced(endpoint))
	})

	t.Run("LargeDocumentsAreSharedOut", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		content := make([]byte, 1<<20)
		_, err := rand.Read(content)
		require.NoError(t, err)
		var wg sync.WaitGroup
		errs := make([]error, 64)
		for i := range errs {
			_, id := b.accepted()
			c := b.claim(id)
			label := b.carrier.charge(carrier.Purchase{Reference: c.Order.Reference, CarrierKey: id.String()})
			label.Service, label.Document = "ground", carrier.Document{Format: carrier.PDF, Content: content}
			item := intent.Result{
				Lease: c.Lease, Order: c.Order, Account: "SIM-1", PlannedAt: c.Before.Now, BoughtAt: c.Before.Now,
				LabelID:    uuid.NewV7(),
				Conclusion: machine.ConcludeCall(c.Before, carrier.Result{Outcome: carrier.Bought, Label: &label}, keyed, b.box.cfg.Policy),
			}
			wg.Go(func() { _, errs[i] = b.box.intents.TryComplete(t.Context(), item) })
		}
		wg.Wait()
		require.Equal(t, make([]error, 64), errs)
		require.Equal(t, 64, b.count(`SELECT count(*) FROM label_documents`))
	})

	t.Run("ALabelThatCannotBeStoredPutsItsIntentInDoubtAlone", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		b.attempted()
		taken := testdb.Value[string](t, b.db, `SELECT carrier_label_id FROM labels`)
		stolen := carrier.Label{
			ID: taken, TrackingNo: "GRD7", Service: "ground", Cost: carrier.Money{Cents: 1, Currency: "USD"},
			Document: carrier.Document{Format: carrier.PDF, Content: []byte("x")},
		}
		b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Bought, Label: &stolen}})
		second := b.attempted()
		require.Equal(t, machine.SettledByPerson, b.row(second).SettledBy)
		require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls
			WHERE intent_id = $1 AND outcome = 'bought' AND carrier_code = 'labels_carrier_label'`, second))
	})
}

// Between two tries of a claim its process slept for longer than a lease and a quiet period: by then its call counts as
// waited out, and one that is made now must be on record as a call of now.
func TestAClaimRunAgainAfterOthersHasNoCallOnRecord(t *testing.T) {
	t.Parallel()
	caps := carrier.Capabilities{Lookup: &carrier.Lookup{Lag: 2 * time.Minute, Processing: 3 * time.Minute}}
	b := setup(t, caps)
	_, id := b.accepted()
	item := b.claimRequest(id)
	_, err := b.box.intents.Claim(t.Context(), item)
	require.NoError(t, err)
	b.expireLease(id)
	for range 2 {
		b.age(id, 5*time.Minute)
		b.exec(`UPDATE idempotency_keys SET locked_until = locked_until - interval '5 minutes'`)
		require.Error(t, b.work(id), "another worker looks")
	}
	require.Equal(t, 2, b.row(id).EmptyLookups)

	c, err := b.box.intents.Claim(t.Context(), item)
	require.NoError(t, err)
	require.Equal(t, intent.Busy, c.Status)
	for range 9 {
		_ = b.work(id)
		b.age(id, 5*time.Minute)
	}
	require.Equal(t, machine.Purchased, b.row(id).State)
	require.Equal(t, 1, b.carrier.charges())
}

// A claim whose commit went through although its reply was lost is run again.
func TestClaimRunTwiceCountsOneCall(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	_, id := b.accepted()
	items := []intent.ClaimRequest{b.claimRequest(id)}
	first, err := b.box.intents.ClaimBatch(t.Context(), items)
	require.NoError(t, err)
	again, err := b.box.intents.ClaimBatch(t.Context(), items)
	require.NoError(t, err)
	for _, c := range []*intent.Claim{first[0], again[0]} {
		require.Equal(t, intent.Granted, c.Status)
		require.Equal(t, machine.CallStep, c.Plan.Step)
		require.Zero(t, c.Before.OpenCalls)
		require.Zero(t, c.Before.Calls)
		require.False(t, c.TookOver)
	}
	require.Equal(t, 1, b.row(id).Calls)
	require.Equal(t, 1, b.row(id).OpenCalls)
}

func TestOneLeaseAtATime(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	second := setupOn(t, b.db, b.carrier)
	_, id := b.accepted()
	var wg sync.WaitGroup
	var mu sync.Mutex
	statuses := map[intent.ClaimStatus]int{}
	for i := range 32 {
		box := []*Outbox{b.box, second.box}[i%2]
		wg.Go(func() {
			c, err := box.claim(t.Context(), id, b.carrier)
			require.NoError(t, err)
			mu.Lock()
			statuses[c.Status]++
			mu.Unlock()
		})
	}
	wg.Wait()
	require.Equal(t, map[intent.ClaimStatus]int{intent.Granted: 1, intent.Busy: 31}, statuses)
}

// TestCallIsNotBegunWithoutRoomInTheLease: where claiming takes so long that the lease cannot cover the
// call any more, nothing is sent and nothing is spent. The next lease is longer, and the call is sent.
func TestCallIsNotBegunWithoutRoomInTheLease(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		claimTakes time.Duration // of a lease of a minute, 24 s of which the call needs
		unbegun    int
	}{
		"InTime":   {30 * time.Second, 0},
		"Slow":     {40 * time.Second, 1},
		"VerySlow": {200 * time.Second, 3},
		"Slowest":  {txn.Timeout + txn.CommitTimeout, 1}, // of those that do not fail
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var now time.Time
			var mu sync.Mutex
			b := setup(t, blind, func(c *Config) {
				c.Policy.MaxCalls = 1
				c.Now = func() time.Time {
					mu.Lock()
					defer mu.Unlock()
					now = now.Add(tt.claimTakes / 2) // a claim looks before, and after, and then its time is judged
					return now
				}
			})
			b.warm()
			_, id := b.accepted()
			for n := range tt.unbegun {
				require.Equal(t, time.Second, requireSnooze(t, b.work(id)))
				require.Zero(t, b.carrier.callCount())
				require.Equal(t, row{State: machine.Pending, Attempts: n + 1, Calls: n + 1, KeyState: "started", Jobs: 1}, b.row(id))
			}
			require.NoError(t, b.work(id))
			require.Equal(t, 1, b.carrier.callCount())
			require.Equal(t, machine.Purchased, b.row(id).State)
		})
	}
}

// TestALeaseThatGrewFallsBack: once a call was begun, half of what made the lease longer falls away, and
// what is spent stays the same.
func TestALeaseThatGrewFallsBack(t *testing.T) {
	t.Parallel()
	b := setup(t, byLookup)
	b.carrier.will(reply{answer: notBought}, reply{answer: notBought}, reply{answer: unknown})
	_, id := b.accepted()
	b.exec(`UPDATE label_intents SET calls = 15, unbegun = 15, first_called_at = now() WHERE intent_id = $1`, id)
	for spent, unbegun := range []int{15, 7, 3, 1} {
		require.Equal(t, unbegun, b.count(`SELECT unbegun FROM label_intents WHERE intent_id = $1`, id))
		require.Equal(t, spent, b.count(`SELECT calls - deferrals - unbegun FROM label_intents WHERE intent_id = $1`, id))
		require.Error(t, b.work(id))
	}
	require.Equal(t, 1, b.row(id).OpenCalls)
}

// TestAKeyIsNotTrustedLateInALongLease: a call that was planned because the carrier knows its key is not
// sent once it may have forgotten it, however long claiming took.
func TestAKeyIsNotTrustedLateInALongLease(t *testing.T) {
	t.Parallel()
	var late atomic.Int64
	caps := carrier.Capabilities{Key: &carrier.Key{Window: time.Hour, Margin: time.Minute}}
	b := setup(t, caps, func(c *Config) {
		c.Lease = time.Hour
		c.Now = func() time.Time { return time.Now().Add(time.Duration(late.Load())) }
	})
	b.carrier.will(reply{charge: true, answer: unknown})
	_, id := b.accepted()
	requireRetry(t, b.work(id))
	b.age(id, 50*time.Minute)
	c, err := b.box.intents.Claim(t.Context(), b.claimRequest(id))
	require.NoError(t, err)
	require.Equal(t, machine.SameKeyRepeat, c.Plan.Reason)
	late.Store(int64(15 * time.Minute)) // the process stood still
	pass := fullPass(b.carrier)
	pass.Account.Timeout = 20 * time.Second
	a := b.buyer.NewAttempt(t.Context(), 0, c, pass)
	conclusion, err := a.Perform(t.Context())
	require.NoError(t, err)
	requireSnooze(t, a.Complete(t.Context(), conclusion))
	require.Equal(t, 1, b.carrier.callCount())
	require.Equal(t, 1, b.row(id).OpenCalls)
	b.age(id, 10*time.Minute)
	require.NoError(t, b.work(id))
	require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)
}

func TestBuyerRefusesATimeoutThatDoesNotFitTheLease(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	_, err := b.box.Purchases.NewWorker(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: 59 * time.Second}})
	require.ErrorContains(t, err, "do not fit into the lease")
}

// TestALabelAboveThePriceLimitIsNoFailureOfTheCarriers: ten in a row would keep everybody's calls back.
func TestALabelAboveThePriceLimitIsNoFailureOfTheCarriers(t *testing.T) {
	t.Parallel()
	sold := &carrier.Label{ID: "L1"}
	require.Equal(t, carrier.Rejected, purchase.Health(carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeOverPrice, Label: sold}))
	require.Equal(t, carrier.Unknown, purchase.Health(carrier.Result{Outcome: carrier.Unknown, Code: machine.CodeUnusable, Label: sold}))
}

func TestACallUnderOtherOptionsNeedsReview(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		called, now int32
		want        machine.State
	}{"Same": {1, 1, machine.Purchased}, "Changed": {1, 3, machine.InDoubt}, "EarlierRelease": {0, 3, machine.Purchased}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, both)
			configure := func(sum int32) {
				b.use(map[string]purchase.Account{"sim": {Carrier: b.carrier, Timeout: time.Second, OptionsSum: sum}})
			}
			_, id := b.accepted()
			configure(tt.called)
			b.carrier.will(reply{charge: true, answer: unknown})
			require.Error(t, b.work(id))
			configure(tt.now)
			b.workUntilSettled(id)
			require.Equal(t, tt.want, b.row(id).State)
			require.Equal(t, 1, b.carrier.charges())
		})
	}
}
