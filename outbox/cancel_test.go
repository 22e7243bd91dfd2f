package outbox

import (
	"net/http"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
	"waybill/outbox/settle"
	"waybill/outbox/void"
)

func canVoid(caps carrier.Capabilities) carrier.Capabilities {
	caps.Void = true
	return caps
}

func (b *testBundle) intent(id uuid.UUID) query.Intent {
	b.t.Helper()
	intent, err := b.box.AnyIntent(b.t.Context(), id)
	require.NoError(b.t, err)
	return intent
}

func (b *testBundle) cancel(id uuid.UUID) query.Intent {
	b.t.Helper()
	intent, err := b.box.Cancel(b.t.Context(), "fulfilment", id, "")
	require.NoError(b.t, err)
	return intent
}

// requireEnded checks a rejection's response, before and after its key is purged, and returns it.
func (b *testBundle) requireEnded(s accept.Submission, why machine.EndReason) string {
	b.t.Helper()
	a := b.accept(s)
	require.Equal(b.t, http.StatusUnprocessableEntity, a.Status)
	require.Contains(b.t, string(a.Body), `"code":"carrier_rejected"`)
	require.Contains(b.t, string(a.Body), `"reason":"`+string(why)+`"`)
	b.exec(`DELETE FROM idempotency_keys WHERE idem_key = $1`, s.Key)
	require.Equal(b.t, string(a.Body), string(b.accept(s).Body))
	s.Parcel.LabelVersion++
	require.NoError(b.t, b.box.Orders.MayOrder(b.t.Context(), accept.Submission{CallerID: s.CallerID, Parcel: s.Parcel}))
	return string(a.Body)
}

// requireDiscarded checks that the intent's label is hidden from the caller's list and being voided.
func (b *testBundle) requireDiscarded(id uuid.UUID, why machine.EndReason) query.Label {
	b.t.Helper()
	label, err := b.box.AnyLabel(b.t.Context(), b.intent(id).DiscardedLabelID)
	require.NoError(b.t, err)
	require.Equal(b.t, why, label.Discarded)
	require.Equal(b.t, void.Requested, label.VoidState)
	require.Equal(b.t, 1, b.count(`SELECT count(*) FROM river_job WHERE kind = 'void_label'`))
	listed, _, err := b.box.Labels(b.t.Context(), label.CallerID, query.LabelFilter{}, query.Page{Limit: 10})
	require.NoError(b.t, err)
	require.NotContains(b.t, listed, label)
	return label
}

func TestCancel(t *testing.T) {
	t.Parallel()
	t.Run("WithNoCallOpenEndsAtOnce", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		s, id := b.accepted()
		b.carrier.will(reply{answer: notBought})
		require.Error(t, b.work(id))
		_, err := b.box.Cancel(t.Context(), "another", id, "")
		require.ErrorIs(t, err, problem.ErrNotFound)
		first := b.cancel(id)
		require.NoError(t, b.work(id))
		b.requireEnded(s, machine.EndCancelled)
		require.Equal(t, first, b.cancel(id))
		require.Zero(t, b.carrier.charges())
	})
	t.Run("DuringTheCallVoidsOnlyTheNewLabel", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		s, id := b.accepted()
		require.NoError(t, b.work(id))
		s.Key, s.Parcel.LabelVersion, s.VoidPrevious = "v2", 2, true
		id = b.accept(s).IntentID
		b.carrier.onCall = func() { require.Equal(t, machine.Pending, b.cancel(id).State) }
		require.NoError(t, b.work(id))
		b.requireDiscarded(id, machine.EndCancelled)
		b.requireEnded(s, machine.EndCancelled)
	})
	t.Run("DuringThePreparationBuysNothing", func(t *testing.T) {
		t.Parallel()
		b, c, _ := setupTwoSteps(t)
		s, id := b.accepted()
		c.onMade = func() { b.cancel(id) }
		require.NoError(t, b.work(id))
		b.requireEnded(s, machine.EndCancelled)
		require.Zero(t, c.callCount())
	})
	for name, caps := range classes {
		t.Run("AfterALostResponse/"+name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, caps)
			s, id := b.accepted()
			b.carrier.will(reply{charge: true, answer: unknown})
			b.workOn(id, 1)
			require.False(t, b.cancel(id).State.Final())
			b.workOn(id, 5)
			if name == "Blind" {
				require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
					IntentID: id, Verdict: settle.Bought, Account: "SIM-1", Actor: "ops", Why: "invoice",
					Label: &b.carrier.sold[referenceOf(s)][0],
				}))
			}
			b.requireDiscarded(id, machine.EndCancelled)
			b.requireEnded(s, machine.EndCancelled)
		})
	}
	t.Run("PrefersALookupToARepeat", func(t *testing.T) {
		t.Parallel()
		b := setup(t, both)
		s, id := b.accepted()
		b.carrier.will(reply{answer: unknown})
		b.workOn(id, 1)
		b.cancel(id)
		b.workOn(id, 10)
		b.requireEnded(s, machine.EndCancelled)
		require.Equal(t, 1, b.carrier.callCount())
	})
	t.Run("AfterThePurchaseVoids", func(t *testing.T) {
		t.Parallel()
		b := setup(t, keyed)
		id := b.attempted()
		require.Equal(t, machine.Purchased, b.cancel(id).State)
		require.Equal(t, 1, b.count(`SELECT count(*) FROM labels WHERE void_state = 'requested'`))
	})
	t.Run("AfterARestoreLooksForTheLostLabel", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup)
		s, id := b.accepted()
		b.carrier.charge(carrier.Purchase{Reference: referenceOf(s), Shipment: s.Shipment})
		require.NoError(t, recoveries(b.box).Begin(t.Context(), recovery.Restore{LostSince: time.Now().Add(-time.Hour), Actor: "ops", Why: "restore"}))
		require.Equal(t, machine.Pending, b.cancel(id).State)
		b.workOn(id, 5)
		b.requireDiscarded(id, machine.EndCancelled)
	})
}

func TestDeadline(t *testing.T) {
	t.Parallel()
	for name, paused := range map[string]bool{"Active": false, "Paused": true} {
		t.Run("EndsTheOrder/"+name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, keyed)
			if paused {
				require.NoError(t, b.box.Accounts.Pause(t.Context(), "sim", "ops", "test"))
			}
			s := submission()
			s.BuyBy = time.Now().Add(-time.Second)
			require.NoError(t, b.work(b.accept(s).IntentID))
			b.requireEnded(s, machine.EndExpired)
			require.Zero(t, b.carrier.callCount())
		})
	}
	t.Run("KeepsALabelBoughtInTime", func(t *testing.T) {
		t.Parallel()
		b := setup(t, byLookup)
		_, id := b.accepted()
		b.carrier.will(reply{charge: true, answer: unknown})
		b.workOn(id, 1)
		b.exec(`UPDATE label_intents SET buy_by = now()`)
		b.workOn(id, 5)
		require.Equal(t, machine.Purchased, b.row(id).State)
	})
	t.Run("PassesDuringThePreparation", func(t *testing.T) {
		t.Parallel()
		b, c, _ := setupTwoSteps(t)
		s, id := b.accepted()
		c.onMade = func() { b.exec(`UPDATE label_intents SET buy_by = now()`) }
		b.workOn(id, 5)
		b.requireEnded(s, machine.EndExpired)
		require.Zero(t, c.callCount())
	})
}
