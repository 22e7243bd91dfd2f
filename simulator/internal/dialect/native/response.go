package native

import (
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/render"
	"waybill/simulator/internal/tariff"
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

	DeliveryDays int `json:"delivery_days"`

	Invoice document `json:"commercial_invoice,omitzero"`
	Pieces  []piece  `json:"pieces,omitempty"`

	// Status and ShipTo are set only in lookups.
	Status string          `json:"status,omitzero"`
	ShipTo *ledger.Address `json:"ship_to,omitzero"`
}

type piece struct {
	TrackingNo string   `json:"tracking_no"`
	Document   document `json:"document"`
}

func newPieces(charge ledger.Record) (pieces []piece) {
	for _, parcel := range charge.Parcels() {
		pieces = append(pieces, piece{parcel.TrackingNo, document{charge.Order.Format, render.LabelBase64(parcel, charge.Order.Format)}})
	}
	return pieces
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

		DeliveryDays: tariff.TransitDays(charge.Order.Service),
	}
	pieces := newPieces(charge)
	l.Document = pieces[0].Document
	if len(charge.Order.Pieces) > 0 {
		l.Pieces = pieces
	}
	if charge.Order.Customs {
		l.Invoice = document{Format: "pdf", Base64: render.CommercialInvoiceBase64(charge)}
	}
	return l
}
