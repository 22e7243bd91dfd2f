package outbox

import (
	"testing"
	"time"
	"uuid"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/accept"
	"waybill/outbox/accountstate"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/purchase"
	"waybill/outbox/revise"
	"waybill/outbox/settle"
	"waybill/storage/document"
)

func pdfOf(text string) carrier.Document {
	return carrier.Document{Format: carrier.PDF, Content: []byte("%PDF " + text)}
}

func unpricedSale() reply {
	id := uuid.New().String()
	return reply{answer: carrier.Result{Outcome: carrier.Bought, Label: &carrier.Label{
		ID: id, TrackingNo: id, Cost: carrier.Money{Currency: "USD"}, CostUnknown: true, Document: pdfOf(id),
	}}}
}

func TestTestLabelsMayShareAnID(t *testing.T) {
	t.Parallel()
	b := setup(t, canVoid(blind))
	for i := range 3 {
		sale := unpricedSale()
		sale.answer.Label.ID, sale.answer.Label.TrackingNo, sale.answer.Label.Test = "SAME", "SAME", true
		b.carrier.will(sale)
		s, label := b.bought()
		doc, _, err := b.box.Documents.Label(t.Context(), s.CallerID, label.ID, 1)
		require.NoError(t, err)
		require.Equal(t, sale.answer.Label.Document, doc)

		b.change(label, revise.Change{Void: true})
		require.NoError(t, b.box.NewVoider(b.buyer.Accounts).Work(t.Context(), &river.Job[jobs.VoidLabel]{
			JobRow: &rivertype.JobRow{}, Args: jobs.VoidLabel{LabelID: label.ID, Carrier: "sim"},
		}))
		require.Equal(t, "SAME", b.carrier.voids[i].LabelID)
		require.True(t, b.carrier.voids[i].Test)
	}
}

func TestPriceLimitHoldsForAnUnpricedLabel(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		quote     int64
		limit     *int64
		payOnUse  bool
		delivered bool
	}{
		"Quoted":      {600, new(int64(600)), false, true},
		"NoLimit":     {0, nil, false, true},
		"BilledLater": {0, new(int64(600)), true, true},
		"NotQuoted":   {0, new(int64(600)), false, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setup(t, canVoid(blind))
			b.use(map[string]purchase.Account{"sim": {Carrier: quoting{b.carrier, "sim", tt.quote}, Timeout: time.Second}})
			s := submission()
			s.Shipment.MaxCostCents, s.Shipment.PayOnUse = tt.limit, tt.payOnUse
			id := b.accept(s).IntentID
			b.carrier.will(unpricedSale())
			require.NoError(t, b.work(id))
			if tt.delivered {
				require.Contains(t, string(b.accept(s).Body), `"cost_unknown":true`)
				return
			}
			require.Contains(t, b.requireEnded(s, machine.EndOverPrice), "max_cost_cents could not be checked")
			b.requireDiscarded(id, machine.EndOverPrice)
		})
	}
}

func TestSpendLimitHoldsForUnpricedLabels(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		priced   int
		quote    int64
		unpriced int
	}{
		"AtAnEarlierPrice":   {1, 0, 2},
		"AtTheQuote":         {0, 900, 2},
		"AtATenthOfTheLimit": {0, 0, 10},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := setupSpend(t, blind, 1800)
			b.use(map[string]purchase.Account{"sim": {Carrier: quoting{b.carrier, "sim", tt.quote}, Timeout: time.Second}})
			for range tt.priced {
				b.attempted()
			}
			for range tt.unpriced {
				b.carrier.will(unpricedSale())
				b.attempted()
			}
			require.Equal(t, "spend_limit", b.waiting(b.parked()).Reason)
			b.requireSpend(accountstate.SpendLimit, int64(600*tt.priced), int64(1800-600*tt.priced))
		})
	}
}

// wrongService leaves an order in review, with a label that the carrier cannot print again.
func (b *testBundle) wrongService(s accept.Submission, reference string, pieces ...carrier.LabelPiece) uuid.UUID {
	b.t.Helper()
	id := b.accept(s).IntentID
	label := *charged(id, "").Label
	label.Reference, label.Service, label.Pieces = reference, "express", pieces
	label.Document, label.Forms = pdfOf("GRD9"), []carrier.Form{invoiceForm()}
	b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Unknown, Code: "wrong_service", Label: &label}})
	require.NoError(b.t, b.work(id))
	require.Equal(b.t, machine.SettledByPerson, b.row(id).SettledBy)
	return id
}

func (b *testBundle) keptAfterSweep() int {
	b.t.Helper()
	b.must(b.box.Maintenance.SweepKeys(b.t.Context()))
	return b.count(`SELECT count(*) FROM kept_documents`)
}

func (b *testBundle) settleAndFetch(s settle.Settlement) uuid.UUID {
	b.t.Helper()
	require.NoError(b.t, settleWithoutKey(b.t.Context(), b.box, s))
	require.Positive(b.t, b.keptAfterSweep(), "the download may need them")
	id := b.intent(s.IntentID).LabelID
	require.NoError(b.t, fetchOnce(b.t, b.box.NewFetcher(b.buyer.Accounts), id))
	require.Zero(b.t, b.keptAfterSweep())
	return id
}

func TestDocumentsAreKeptForTheReview(t *testing.T) {
	t.Parallel()
	t.Run("AndDeliveredAfterIt", func(t *testing.T) {
		t.Parallel()
		b, s := setup(t, blind), submission()
		id := b.wrongService(s, referenceOf(s))
		require.Equal(t, 2, b.keptAfterSweep())
		timeline, err := b.box.Timeline(t.Context(), s.CallerID, id)
		require.NoError(t, err)
		require.Equal(t, "express", timeline[0].Service)
		label := b.settleAndFetch(charged(id, b.carrier.Account()))
		doc, _, err := b.box.Documents.Label(t.Context(), s.CallerID, label, 1)
		require.NoError(t, err)
		require.Equal(t, pdfOf("GRD9"), doc)
		doc, err = b.box.Documents.Form(t.Context(), s.CallerID, label, 1)
		require.NoError(t, err)
		require.Equal(t, invoiceForm().Document, doc)
	})
	t.Run("InTheSettledOrderOfPieces", func(t *testing.T) {
		t.Parallel()
		b, s := setup(t, blind), submission()
		s.Shipment = s.Shipment.WithPieces(carrier.Pieces{{WeightG: 1}, {WeightG: 2}, {WeightG: 3}})
		piece := func(no string) carrier.LabelPiece { return carrier.LabelPiece{TrackingNo: no, Document: pdfOf(no)} }
		settlement := charged(b.wrongService(s, referenceOf(s), piece("GRD9"), piece("B"), piece("C")), b.carrier.Account())
		settlement.Label.Pieces = []carrier.LabelPiece{{TrackingNo: "GRD9"}, {TrackingNo: "C"}, {TrackingNo: "B"}}
		label := b.settleAndFetch(settlement)
		for i, p := range settlement.Label.Pieces {
			doc, err := b.box.Documents.Files.Load(t.Context(), label, document.PieceFile(i+1))
			require.NoError(t, err)
			require.Equal(t, pdfOf(p.TrackingNo), doc)
		}
	})
	t.Run("ButNotGivenToAnotherLabel", func(t *testing.T) {
		t.Parallel()
		b, s := setup(t, blind), submission()
		settlement := charged(b.wrongService(s, referenceOf(s)), b.carrier.Account())
		settlement.Label.TrackingNo = "OTHER"
		require.ErrorIs(t, b.documentError(b.settleAndFetch(settlement)), problem.ErrNotFound)
	})
	t.Run("UnlessTheyAreAnotherOrders", func(t *testing.T) {
		t.Parallel()
		b := setup(t, blind)
		b.wrongService(submission(), "OTHER")
		require.Zero(t, b.keptAfterSweep())
	})
	t.Run("UntilTheOrderIsErased", func(t *testing.T) {
		t.Parallel()
		b, s := setup(t, blind), submission()
		require.NoError(t, settleWithoutKey(t.Context(), b.box, charged(b.wrongService(s, referenceOf(s)), b.carrier.Account())))
		b.eraseOrder(s.Parcel.Shop, s.Parcel.Order())
		require.Zero(t, b.count(`SELECT count(*) FROM kept_documents`))
	})
}
