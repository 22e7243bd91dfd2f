package httpapi

import (
	"bytes"
	"encoding/json/jsontext"
	"time"

	"waybill/carrier"
	"waybill/outbox"
)

// labelRequest is the body of POST /v1/labels as it is sent. Everything is a pointer: a member that
// is missing is told from one that is zero.
type labelRequest struct {
	OrderID      orderID       `json:"order_id"`
	ParcelNo     *int64        `json:"parcel_no"`
	LabelVersion *int64        `json:"label_version"`
	Carrier      *string       `json:"carrier"`
	MaxCostCents *int64        `json:"max_cost_cents"`
	VoidPrevious *bool         `json:"void_previous"`
	Shop         string        `json:"shop"`
	BuyBy        time.Time     `json:"buy_by"`
	Failover     *wireFailover `json:"failover"`

	shipmentRequest

	Unknown jsontext.Value `json:",embed"`
}

// The constant defaults: they are part of the contract and of the fingerprint, and never change.
const (
	defaultLabelVersion = 1
	defaultLabelFormat  = carrier.PDF
)

// addUnknown notes every member that is in no list above.
func (r *labelRequest) addUnknown(found *faults) {
	addUnknown(found, "", r.Unknown)
	r.Failover.addUnknown(found)
}

func addUnknown(found *faults, at jsontext.Pointer, members jsontext.Value) {
	if len(members) == 0 {
		return
	}
	dec := jsontext.NewDecoder(bytes.NewReader(members))
	_, err := dec.ReadToken() // the brace
	for err == nil && dec.PeekKind() == '"' && !found.full() {
		var name jsontext.Token
		if name, err = dec.ReadToken(); err == nil {
			found.add(string(at.AppendToken(name.String())), unknownField)
			err = dec.SkipValue()
		}
	}
	if err != nil {
		found.add(string(at), "has unknown fields")
	}
}

// parcel is what the label is for. Call it on valid requests only.
func (r *labelRequest) parcel() outbox.Parcel {
	return outbox.Parcel{
		ParcelNo:     int32(value(r.ParcelNo)),                            //nolint:gosec // G115: validated.
		LabelVersion: int32(valueOr(r.LabelVersion, defaultLabelVersion)), //nolint:gosec // G115: validated.
	}.WithOrder(r.Shop, r.OrderID.String(), r.OrderID.text != nil)
}

// value is what a pointer points at, or zero.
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

const unknownField = "is not a known field"
