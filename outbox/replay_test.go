package outbox

import (
	"context"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/waiters"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/settle"
)

func (b *testBundle) purge() {
	b.t.Helper()
	b.exec(`UPDATE idempotency_keys SET expires_at = now() - interval '1 second' WHERE state = 'completed'`)
	_, err := b.box.Maintenance.SweepKeys(b.t.Context())
	require.NoError(b.t, err)
}

func TestLateRepeat(t *testing.T) {
	t.Parallel()
	results := map[string]reply{
		"Purchased": {charge: true},
		"Rejected":  {answer: rejected},
		"Failed":    {answer: notBought},
	}
	for name, do := range results {
		t.Run(name+"GetsTheSameBytesAndBuysNothing", func(t *testing.T) {
			t.Parallel()
			b := setup(t, keyed, func(c *Config) { c.Policy.MaxCalls = 1 })
			b.carrier.will(do)
			s, id := b.accepted()
			b.workUntilSettled(id)
			before := b.accept(s)
			b.purge()
			require.Equal(t, "purged", b.row(id).KeyState)

			late := b.accept(s)
			require.True(t, late.Late)
			late.Late = false
			require.Equal(t, before, late)
			require.Equal(t, accept.Answer{Kind: accept.KeyReused, IntentID: id}, b.accept(withBody(s, "another")))
			require.Equal(t, 1, b.carrier.callCount())
			require.Zero(t, b.count(`SELECT count(*) FROM idempotency_keys`))
			require.InDelta(t, 2, value(b.box.cfg.Metrics.accept.LateRepeats), 0, "the replay and the other body")

			other := s
			other.Key += ":again"
			require.Equal(t, before.Body, b.accept(other).Body)
		})
	}
}

// TestSavedAnswersKeepTheirWords: after a key was purged its answer is made again, by a later release perhaps, and the caller was
// promised the same bytes. Whoever wants other words must keep these for the intents that have ended.
func TestSavedAnswersKeepTheirWords(t *testing.T) {
	t.Parallel()
	intentID, label := uuid.UUID{1}, uuid.UUID{2}
	for state, want := range map[machine.State]string{
		machine.Purchased: `{"label_id":"02000000-0000-0000-0000-000000000000","intent_id":"01000000-0000-0000-0000-000000000000",` +
			`"state":"purchased","order_id":1001,"parcel_no":1,"label_version":2,"carrier":"sim","account":"SIM-1","service":"ground",` +
			`"tracking_no":"T1","cost_cents":840,"currency":"USD","label_format":"pdf",` +
			`"document":"/v1/labels/02000000-0000-0000-0000-000000000000/document","bought_at":"2026-04-01T10:00:00.123456Z"}`,
		machine.Rejected: `{"type":"urn:waybill:problem:carrier_rejected","code":"carrier_rejected","title":"The carrier refused the shipment",` +
			`"status":422,"detail":"The carrier refused the shipment for good; nothing was bought. Correct it and order it as a new ` +
			`label_version with a new key.","instance":"req-1","intent_id":"01000000-0000-0000-0000-000000000000",` +
			`"carrier_code":"E17","carrier_message":"no such street"}`,
		machine.Failed: `{"type":"urn:waybill:problem:carrier_unavailable","code":"carrier_unavailable",` +
			`"title":"The carrier could not be reached; nothing was bought","status":502,"detail":"The carrier could not be reached in ` +
			`any of the attempts, and nothing was bought. Order it again as a new label_version with a new key.",` +
			`"instance":"req-1","intent_id":"01000000-0000-0000-0000-000000000000","carrier_code":"E17","carrier_message":"no such street"}`,
	} {
		_, got := intent.Ending{State: state, IntentID: intentID, RequestID: "req-1", CarrierCode: "E17", CarrierMessage: "no such street", Label: &query.Label{
			ID: label, IntentID: intentID, Parcel: query.Parcel{OrderID: 1001, ParcelNo: 1, LabelVersion: 2}, Carrier: "sim", Account: "SIM-1",
			Service: "ground", TrackingNo: "T1", CostCents: 840, Currency: "USD", Format: "pdf",
			BoughtAt: time.Date(2026, 4, 1, 10, 0, 0, 123456789, time.UTC),
		}}.Response()
		require.Equal(t, want, string(got))
	}
}

// The key names its intent for ever: purged, it does not become free for another parcel.
func TestLateRepeatForAnotherParcel(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	s, id := b.accepted()
	b.workUntilSettled(id)
	b.purge()
	other := submission()
	other.Key = s.Key
	require.Equal(t, accept.Answer{Kind: accept.KeyReused, IntentID: id}, b.accept(other))
	require.Equal(t, 1, b.count(`SELECT count(*) FROM label_intents`))
	require.Zero(t, b.count(`SELECT count(*) FROM idempotency_keys`))
}

func TestLookup(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	s, id := b.accepted()
	another := withBody(s, "another").Fingerprint
	lookup := func(caller, key string, fingerprint [32]byte) accept.Answer {
		a, err := b.box.Orders.Lookup(t.Context(), accept.Submission{CallerID: caller, Key: key, Fingerprint: fingerprint})
		require.NoError(t, err)
		return a
	}
	require.Equal(t, accept.NoSuchKey, lookup(s.CallerID, "unheard-of", s.Fingerprint).Kind)
	require.Equal(t, accept.NoSuchKey, lookup("returns", s.Key, s.Fingerprint).Kind)
	require.Equal(t, accept.InProgress, lookup(s.CallerID, s.Key, s.Fingerprint).Kind)
	require.Equal(t, accept.Answer{Kind: accept.KeyReused, IntentID: id}, lookup(s.CallerID, s.Key, another))
	require.Equal(t, accept.Answer{Kind: accept.KeyReused, IntentID: id}, lookup(s.CallerID, s.Key, [32]byte{}))
	b.workUntilSettled(id)
	require.Equal(t, b.accept(s), lookup(s.CallerID, s.Key, s.Fingerprint))
}

func TestReadsAreTheCallersOwn(t *testing.T) {
	t.Parallel()
	b := setup(t, keyed)
	s, id := b.accepted()
	b.workUntilSettled(id)
	intent, err := b.box.Intent(t.Context(), s.CallerID, id)
	require.NoError(t, err)
	require.Equal(t, machine.Purchased, intent.State)
	byKey, err := b.box.IntentByKey(t.Context(), s.CallerID, s.Key)
	require.NoError(t, err)
	require.Equal(t, intent, byKey)
	labels, _, err := b.box.Labels(t.Context(), s.CallerID, query.LabelFilter{OrderID: s.Parcel.OrderID}, query.Page{Limit: 10})
	require.NoError(t, err)
	require.Len(t, labels, 1)
	require.Equal(t, intent.LabelID, labels[0].ID)

	_, err = b.box.Intent(t.Context(), "returns", id)
	require.ErrorIs(t, err, problem.ErrNotFound)
	_, err = b.box.IntentByKey(t.Context(), "returns", s.Key)
	require.ErrorIs(t, err, problem.ErrNotFound)
	_, err = b.box.Label(t.Context(), "returns", intent.LabelID)
	require.ErrorIs(t, err, problem.ErrNotFound)
	_, _, err = b.box.Documents.Label(t.Context(), "returns", intent.LabelID, 1)
	require.ErrorIs(t, err, problem.ErrNotFound)
	labels, _, err = b.box.Labels(t.Context(), "returns", query.LabelFilter{OrderID: s.Parcel.OrderID}, query.Page{Limit: 10})
	require.NoError(t, err)
	require.Empty(t, labels)
}

func TestWait(t *testing.T) {
	t.Parallel()
	never := func(c *Config) { c.Listen, c.Poll = true, time.Hour }

	type waited struct {
		answer accept.Answer
		err    error
	}
	waiting := func(b *testBundle) int {
		n, _ := b.box.Waiter.Hub.Status()
		return n
	}
	// wait waits in the background.
	wait := func(b *testBundle, id uuid.UUID) chan waited {
		done := make(chan waited, 1)
		go func() {
			a, err := b.box.Waiter.Wait(b.t.Context(), accept.Answer{IntentID: id})
			done <- waited{a, err}
		}()
		return done
	}

	t.Run("ManyAreWokenByOneNotification", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed, never)
		s, id := b.accepted()
		var waits []chan waited
		for range 100 {
			waits = append(waits, wait(b, id))
		}
		require.Eventually(t, func() bool {
			return waiting(b) == len(waits)
		}, 10*time.Second, time.Millisecond)
		require.Eventually(t, func() bool { // LISTEN is on before the result comes
			return b.count(`SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND query LIKE 'LISTEN%'`) == 1
		}, 10*time.Second, time.Millisecond)
		b.workUntilSettled(id)
		for _, w := range waits {
			require.Equal(t, waited{answer: b.accept(s)}, <-w)
		}
		require.Eventually(t, func() bool { return waiting(b) == 0 }, 10*time.Second, time.Millisecond)
	})

	t.Run("WithoutNotificationsThePollFinds", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed, func(c *Config) { c.Poll = time.Millisecond })
		_, id := b.accepted()
		w := wait(b, id)
		b.workUntilSettled(id)
		require.Equal(t, accept.Final, (<-w).answer.Kind)
	})

	t.Run("TheEndOfThePatienceTellsTheState", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup, never)
		_, id := b.accepted()
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		a, err := b.box.Waiter.Wait(ctx, accept.Answer{IntentID: id})
		require.NoError(t, err)
		require.Equal(t, accept.Answer{Kind: accept.InProgress, IntentID: id}, a)
		b.carrier.will(reply{answer: unknown})
		requireSnooze(t, b.work(id))
		a, err = b.box.Waiter.Wait(ctx, accept.Answer{IntentID: id})
		require.NoError(t, err)
		require.Equal(t, accept.Answer{Kind: accept.Doubtful, IntentID: id, Waiting: query.Waiting{Reason: "looking_up", Carrier: "sim", CarrierCode: "timeout"}}, a)
	})

	t.Run("ADoubtLeftToAPersonIsToldAtOnce", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind, never)
		s, id := b.accepted()
		b.carrier.will(reply{answer: unknown})
		require.NoError(t, b.work(id))
		a, err := b.box.Waiter.Wait(t.Context(), accept.Answer{IntentID: id})
		require.NoError(t, err)
		require.Equal(t, accept.Doubtful, a.Kind)

		// Nor later, when its end is no news: who repeats the order then waits for nothing.
		h := b.box.Waiter.Hub
		require.Eventually(t, func() bool { _, listening := h.Status(); return listening }, 10*time.Second, time.Millisecond)
		for range 4 {
			h.Poll()
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		repeated := b.accept(s)
		a, err = b.box.Waiter.Wait(ctx, repeated)
		require.NoError(t, err)
		require.Equal(t, repeated, a)
		require.NoError(t, ctx.Err())
	})

	t.Run("ClosingAnswersThoseWhoWait", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed, never)
		_, id := b.accepted()
		w := wait(b, id)
		require.Eventually(t, func() bool { return waiting(b) == 1 }, 10*time.Second, time.Millisecond)
		b.box.Waiter.Hub.Close()
		require.Equal(t, accept.InProgress, (<-w).answer.Kind)
	})
}

func TestSettledIDsAreReadBack(t *testing.T) {
	t.Parallel()
	require.Empty(t, waiters.ParsePayload(""))
	require.Empty(t, waiters.ParsePayload("garbage,!!"))
}

func TestSettle(t *testing.T) {
	t.Parallel()

	doubtful := func(t *testing.T) (*testBundle, accept.Submission, settle.Settlement) {
		t.Helper()
		b := setup(t, blind)
		b.carrier.will(reply{answer: unknown})
		s, id := b.accepted()
		require.NoError(t, b.work(id))
		b.exec(`DELETE FROM river_job`)
		return b, s, settle.Settlement{IntentID: id, Actor: "ops@warehouse", Why: "carrier's support, ticket 7"}
	}

	t.Run("Bought", func(t *testing.T) {
		t.Parallel()
		b, s, decision := doubtful(t)
		decision.Verdict, decision.Account = settle.Bought, "SIM-1"
		decision.Label = &carrier.Label{
			ID: "L77", TrackingNo: "GRD77", Service: "ground", Cost: carrier.Money{Cents: 600, Currency: "USD"},
		}
		require.NoError(t, settleWithoutKey(t.Context(), b.box, decision))
		a := b.accept(s)
		require.Equal(t, accept.Final, a.Kind)
		require.Contains(t, string(a.Body), `"tracking_no":"GRD77"`)
		require.Equal(t, 1, b.count(`SELECT count(*) FROM carrier_calls
			WHERE kind = 'settle' AND actor = 'ops@warehouse' AND carrier_message = 'carrier''s support, ticket 7'`))
		require.ErrorIs(t, settleWithoutKey(t.Context(), b.box, decision), settle.ErrNotSettleable)
		require.Equal(t, 1, b.row(decision.IntentID).Labels)
	})

	t.Run("NotBoughtTryAgain", func(t *testing.T) {
		t.Parallel()
		b, _, decision := doubtful(t)
		decision.Verdict = settle.TryAgain
		require.NoError(t, settleWithoutKey(t.Context(), b.box, decision))
		require.Equal(t, 1, b.row(decision.IntentID).Jobs)
		require.NoError(t, b.work(decision.IntentID))
		require.Equal(t, machine.Purchased, b.row(decision.IntentID).State)
		require.Equal(t, 1, b.carrier.charges())
	})

	t.Run("NotBoughtGiveUp", func(t *testing.T) {
		t.Parallel()
		b, s, decision := doubtful(t)
		decision.Verdict = settle.GiveUp
		require.NoError(t, settleWithoutKey(t.Context(), b.box, decision))
		require.Equal(t, 502, b.accept(s).Status)
		require.NotContains(t, string(b.accept(s).Body), "ticket 7", "why is for the operators")
		require.NoError(t, b.work(decision.IntentID))
		require.Equal(t, 1, b.carrier.callCount())
	})

	t.Run("IsRefusedWhileAJobCanDecide", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup)
		_, id := b.accepted()
		decision := settle.Settlement{IntentID: id, Verdict: settle.GiveUp, Actor: "ops", Why: "impatience"}
		require.ErrorIs(t, settleWithoutKey(t.Context(), b.box, decision), settle.ErrNotSettleable)
		b.carrier.will(reply{answer: unknown})
		requireSnooze(t, b.work(id))
		err := settleWithoutKey(t.Context(), b.box, decision)
		require.ErrorIs(t, err, settle.ErrNotSettleable)
		require.NotErrorIs(t, err, problem.ErrUnavailable, "a refusal is not tried again until patience runs out")
	})

	t.Run("NeedsAReasonAndALabel", func(t *testing.T) {
		t.Parallel()
		b, _, decision := doubtful(t)
		decision.Verdict = settle.Bought
		require.Error(t, settleWithoutKey(t.Context(), b.box, decision))
		decision.Verdict, decision.Why = settle.GiveUp, ""
		require.Error(t, settleWithoutKey(t.Context(), b.box, decision))
		decision.Why = "because"
		decision.Verdict = "perhaps"
		require.Error(t, settleWithoutKey(t.Context(), b.box, decision))
		require.Equal(t, machine.InDoubt, b.row(decision.IntentID).State)
	})
}

// TestAVerdictIsOfOneDoubt: what was found out about a call says nothing of a later one. The carrier is called again on
// somebody's word, the answer is lost, and the label is bought: the same word, sent again, must not buy another.
func TestAVerdictIsOfOneDoubt(t *testing.T) {
	t.Parallel()
	for name, verdict := range map[string]settle.Verdict{"TryAgain": settle.TryAgain, "GiveUp": settle.GiveUp} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, blind)
			id := b.left(submission()) // nothing was bought, and the carrier's support says so
			word := settle.Settlement{
				IntentID: id, Verdict: settle.TryAgain, Attempts: b.row(id).Attempts,
				Actor: "jane", Why: "support, ticket 7: nothing under this reference",
			}
			require.NoError(t, settleWithoutKey(t.Context(), b.box, word))
			b.carrier.will(reply{charge: true, answer: unknown})
			require.NoError(t, b.work(id))
			require.Equal(t, machine.SettledByPerson, b.row(id).SettledBy)

			word.Verdict = verdict
			err := settleWithoutKey(t.Context(), b.box, word) // the first answer was lost; or a colleague has read the same ticket
			require.ErrorIs(t, err, settle.ErrNotSettleable)
			require.Equal(t, machine.InDoubt, b.row(id).State)
			require.NoError(t, b.work(id))
			require.Equal(t, 1, b.carrier.charges())
		})
	}
}
