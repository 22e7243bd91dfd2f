package outbox

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/settle"
)

// ageLabels makes every label so old that its number may be another's.
func (b *testBundle) ageLabels() {
	b.t.Helper()
	b.exec(`UPDATE labels SET bought_at = bought_at - interval '91 days'`)
	b.exec(`UPDATE label_intents SET last_call_until = last_call_until - interval '91 days'`)
}

// USPS and FedEx name a label by its tracking number, and carriers use their numbers again.
func TestANumberThatComesRoundAgain(t *testing.T) {
	t.Parallel()
	const number = "794958005001"
	sold := func(s accept.Submission) *carrier.Label {
		return &carrier.Label{
			ID: number, TrackingNo: number, Reference: referenceOf(s), Service: "ground", WeightG: 1450,
			Cost:     carrier.Money{Cents: 600, Currency: "USD"},
			Document: carrier.Document{Format: carrier.PDF, Content: []byte("%PDF-")},
		}
	}
	// once sells the number to a parcel, long ago.
	once := func(t *testing.T) (*testBundle, accept.Submission) {
		t.Helper()
		b := setup(t, blind)
		s, id := b.accepted()
		b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Bought, Label: sold(s)}})
		require.NoError(t, b.work(id))
		b.ageLabels()
		return b, s
	}
	// twice sells the number to two parcels, the second long after the first.
	twice := func(t *testing.T, second carrier.Outcome) (*testBundle, accept.Submission, accept.Answer) {
		t.Helper()
		b, _ := once(t)
		s, id := b.accepted()
		b.carrier.will(reply{answer: carrier.Result{Outcome: second, Label: sold(s)}})
		require.NoError(t, b.work(id))
		return b, s, b.accept(s)
	}

	t.Run("IsTheNewLabels", func(t *testing.T) {
		t.Parallel()
		b, _, a := twice(t, carrier.Bought)
		require.Equal(t, machine.Purchased, b.row(a.IntentID).State)
		require.Equal(t, 2, b.count(`SELECT count(*) FROM labels WHERE tracking_no = $1`, number))
		require.Equal(t, 1, b.count(`SELECT count(*) FROM labels WHERE carrier_label_id = $1 AND label_id = $2`, number, a.LabelID))
	})

	t.Run("IsTheNewLabelsIfAPersonSaysSo", func(t *testing.T) {
		t.Parallel()
		b, s, a := twice(t, carrier.Unknown)
		require.Equal(t, machine.SettledByPerson, b.row(a.IntentID).SettledBy)
		require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
			IntentID: a.IntentID, Verdict: settle.Bought, Account: "SIM-1", Label: sold(s), Actor: "ops", Why: "the carrier's portal",
		}))
		require.Equal(t, machine.Purchased, b.row(a.IntentID).State)
	})

	t.Run("IsNoNewLabelOfTheSameParcel", func(t *testing.T) {
		t.Parallel()
		b, s := once(t)
		again := b.accept(reprintOf(s))
		b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Bought, Label: sold(s)}})
		require.NoError(t, b.work(again.IntentID))
		require.Equal(t, machine.InDoubt, b.row(again.IntentID).State)
		spelled := sold(s)
		spelled.TrackingNo = "7949 5800 5001"
		require.ErrorIs(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
			IntentID: again.IntentID, Verdict: settle.Bought, Account: "SIM-1", Label: spelled, Actor: "ops", Why: "the carrier's portal",
		}), settle.ErrLabelKnown)
	})

	// The old label's document would be the new one's, with another recipient's address on it.
	t.Run("GetsNoDocumentForTheOldLabel", func(t *testing.T) {
		t.Parallel()
		b, c, fetcher := setupTwoSteps(t)
		s, id := b.accepted()
		old := sold(s)
		old.Document = carrier.Document{}
		c.will(reply{answer: carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeOverPrice, Label: old}})
		require.NoError(t, b.work(id))
		b.exec(`UPDATE label_intents SET first_called_at = first_called_at - interval '119 days',
			last_call_until = last_call_until - interval '119 days'`)
		require.NoError(t, settleWithoutKey(t.Context(), b.box, settle.Settlement{
			IntentID: id, Verdict: settle.Bought, Account: "SIM-1", Label: old, Actor: "reconcile", Why: "an invoice",
		}))
		other := submission()
		other.CallerID = "returns"
		a := b.accept(other)
		c.will(reply{answer: carrier.Result{Outcome: carrier.Bought, Label: sold(other)}})
		require.NoError(t, b.work(a.IntentID))
		require.Equal(t, machine.Purchased, b.row(a.IntentID).State)

		label := b.accept(s).LabelID
		require.NoError(t, fetchOnce(t, fetcher, label))
		require.Zero(t, b.count(`SELECT count(*) FROM label_documents WHERE label_id = $1`, label))
	})
}
