package order

import (
	"time"

	"waybill/carrier"
	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

// labelRequest is an order as it was sent. Pointers distinguish an omitted field from a zero.
type labelRequest struct {
	purchaseRequest
	shipmentRequest

	strictjson.Unknown
}

// purchaseRequest holds the fields of an order that do not describe its shipment.
type purchaseRequest struct {
	Identity

	ParcelNo     *int64             `json:"parcel_no"`
	LabelVersion *int64             `json:"label_version"`
	Carrier      *string            `json:"carrier"`
	MaxCostCents *int64             `json:"max_cost_cents"`
	VoidPrevious *bool              `json:"void_previous"`
	BuyBy        time.Time          `json:"buy_by"`
	Failover     *wireFailover      `json:"failover"`
	Method       *string            `json:"method"`
	Priority     strictjson.Keyword `json:"priority"`
	Metadata     wireMetadata       `json:"metadata"`

	// These describe the request and not the label, so they are not part of the fingerprint.
	FirstSentAt  time.Time `json:"first_sent_at"`
	ValidateOnly bool      `json:"validate_only"`
}

// These defaults are part of the contract and of the fingerprint, so they never change.
const (
	defaultLabelVersion = 1
	defaultLabelFormat  = carrier.PDF
)

// decoder reads orders and quotes.
var decoder = strictjson.NewDecoder(
	// Customers type or paste these fields. Normalisation replaces tabs and line breaks, and drops direction marks.
	strictjson.FreeText("/ship_to", "/ship_from", "/return_address", "/references", "/customs"),
	strictjson.Enum[carrier.DangerousGoods], strictjson.Enum[carrier.Alcohol],
	strictjson.Object[wireWeight], strictjson.Object[wireSides], strictjson.Object[wireSize],
	strictjson.Object[carrier.Address], strictjson.Object[carrier.Amount], strictjson.Object[carrier.Billing],
	strictjson.Object[carrier.Customs], strictjson.Object[carrier.CustomsItem], strictjson.Object[carrier.ProductIDs],
	strictjson.Object[carrier.TaxID], strictjson.Object[carrier.ExportFiling],
	strictjson.Container[[]carrier.CustomsItem], strictjson.Container[[]carrier.TaxID],
	strictjson.Object[wirePiece], strictjson.Container[[]wirePiece],
	strictjson.Object[wireFailover], strictjson.Object[wireChoice], strictjson.Container[[]wireChoice],
)

// parcel identifies the label. The request must be valid.
func (r *labelRequest) parcel() query.Parcel {
	return query.Parcel{
		ParcelNo:     int32(value(r.ParcelNo)),                            //nolint:gosec // G115: validated.
		LabelVersion: int32(valueOr(r.LabelVersion, defaultLabelVersion)), //nolint:gosec // G115: validated.
	}.WithOrder(r.Shop, r.OrderID.String(), r.OrderID.text != nil)
}

// value returns *p, or the zero value if p is nil.
func value[T any](p *T) T {
	var zero T
	return valueOr(p, zero)
}

func valueOr[T any](p *T, fallback T) T {
	if p == nil {
		return fallback
	}
	return *p
}
