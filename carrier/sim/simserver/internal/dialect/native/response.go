package native

import (
	"waybill/carrier/sim/simserver/internal/ledger"
	"waybill/carrier/sim/simserver/internal/render"
)

type label struct {
	LabelID    string   `json:"label_id"`
	Reference  string   `json:"reference"`
	TrackingNo string   `json:"tracking_no,omitzero"`
	CostCents  int64    `json:"cost_cents"`
	Currency   string   `json:"currency"`
	Service    string   `json:"service"`
	WeightG    int64    `json:"weight_g"`
	Document   document `json:"document"`

	Invoice document `json:"commercial_invoice,omitzero"`

	// Status and ShipTo are set only in lookups.
	Status string          `json:"status,omitzero"`
	ShipTo *ledger.Address `json:"ship_to,omitzero"`
}

type document struct {
	Format ledger.Format `json:"format"`
	Base64 string        `json:"base64"`
}

func newLabel(charge ledger.Record) label {
	l := label{
		LabelID:    charge.LabelID,
		Reference:  charge.Reference,
		TrackingNo: charge.TrackingNo,
		CostCents:  charge.AmountCents,
		Currency:   charge.Currency,
		Service:    charge.Order.Service,
		WeightG:    charge.Order.WeightG,
		Document: document{
			Format: charge.Order.Format,
			Base64: render.LabelBase64(charge, charge.Order.Format),
		},
	}
	if charge.Order.Customs {
		l.Invoice = document{Format: "pdf", Base64: render.CommercialInvoiceBase64(charge)}
	}
	return l
}
