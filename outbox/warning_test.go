package outbox

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/outbox/machine"
)

func TestLabelWarningIsStoredAndCounted(t *testing.T) {
	t.Parallel()
	b := setup(t, carrier.Capabilities{})
	order, id := b.accepted()
	b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Bought, Label: &carrier.Label{
		ID: "L1", TrackingNo: "T1", Service: order.Shipment.Service, Cost: carrier.Money{Cents: 600, Currency: "USD"},
		Document: carrier.Document{Format: order.Shipment.Format, Content: []byte("%PDF")}, Warning: carrier.WarningDutiesNotPrepaid,
	}}})
	require.NoError(t, b.work(id))

	var saved string
	require.NoError(t, b.db.QueryRow(t.Context(), `SELECT convert_from(response_body, 'UTF8') FROM idempotency_keys`).Scan(&saved))
	require.Contains(t, saved, `"warning":"duties_not_prepaid"`)
	intent := b.intent(id)
	label, err := b.box.AnyLabel(t.Context(), intent.LabelID)
	require.NoError(t, err)
	require.Equal(t, carrier.WarningDutiesNotPrepaid, label.Warning)
	require.InDelta(t, 1, value(b.box.cfg.Metrics.purchase.Warnings.WithLabelValues("sim", label.Warning)), 0)
}

func TestWarningOfASearchIsCounted(t *testing.T) {
	t.Parallel()
	b := setupSearch(t, carrier.Search{Reprints: true}, soldButLost())
	b.carrier.sold[b.intent().Reference][0].Warning = carrier.WarningFormsNotRecovered
	require.Equal(t, machine.Purchased, b.step().State)
	b.runSearch()
	require.InDelta(t, 1, value(b.box.cfg.Metrics.purchase.Warnings.WithLabelValues("sim", carrier.WarningFormsNotRecovered)), 0)
	require.InDelta(t, 1, value(b.box.cfg.Metrics.purchase.Ended.WithLabelValues("sim", "purchased", "")), 0)
}

func TestUnknownDocumentIsKeptWithAWarning(t *testing.T) {
	t.Parallel()
	b := setup(t, carrier.Capabilities{})
	order, id := b.accepted()
	pdf := carrier.Document{Format: carrier.PDF, Content: []byte("%PDF")}
	b.carrier.will(reply{answer: carrier.Result{Outcome: carrier.Bought, Label: &carrier.Label{
		ID: "L1", TrackingNo: "T1", Service: order.Shipment.Service, Cost: carrier.Money{Cents: 600, Currency: "USD"}, Document: pdf,
		Forms: []carrier.Form{{Kind: carrier.CommercialInvoice, Document: pdf, Copies: 3}, {Kind: carrier.UnknownForm, Document: pdf}},
	}}})
	require.NoError(t, b.work(id))

	intent := b.intent(id)
	label, err := b.box.AnyLabel(t.Context(), intent.LabelID)
	require.NoError(t, err)
	require.Equal(t, carrier.WarningUnknownDocument, label.Warning)
	require.InDelta(t, 1, value(b.box.cfg.Metrics.purchase.Warnings.WithLabelValues("sim", label.Warning)), 0)
	forms, err := b.box.Documents.Forms(t.Context(), label.CallerID, intent.LabelID)
	require.NoError(t, err)
	require.Len(t, forms, 2)
	require.Equal(t, []int{3, 1}, []int{forms[0].Copies, forms[1].Copies})
}
