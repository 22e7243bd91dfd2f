package httpapi

import (
	"bytes"
	"cmp"
	"encoding/json/jsontext"
	"time"

	"waybill/carrier"
	"waybill/outbox"
)

// labelRequest is the body of POST /v1/labels as it is sent. Everything is a pointer: a member that
// is missing is told from one that is zero.
type labelRequest struct {
	OrderID      orderID         `json:"order_id"`
	ParcelNo     *int64          `json:"parcel_no"`
	LabelVersion *int64          `json:"label_version"`
	Carrier      *string         `json:"carrier"`
	Service      *string         `json:"service"`
	WeightG      *int64          `json:"weight_g"`
	Dimensions   *wireDimensions `json:"dimensions_mm"`
	ShipFrom     *wireAddress    `json:"ship_from"`
	ShipTo       *wireAddress    `json:"ship_to"`
	LabelFormat  keyword         `json:"label_format"`
	MaxCostCents *int64          `json:"max_cost_cents"`
	VoidPrevious *bool           `json:"void_previous"`
	Shop         string          `json:"shop"`
	BuyBy        time.Time       `json:"buy_by"`
	Failover     *wireFailover   `json:"failover"`

	Unknown jsontext.Value `json:",embed"`
}

// wireAddress is an address that notices members it does not know. In addresses a member that is
// empty is the same as one that is missing.
type wireAddress struct {
	carrier.Address

	Unknown jsontext.Value `json:",embed"`
}

// wireDimensions is for parcels what wireAddress is for addresses.
type wireDimensions struct {
	Length *int64 `json:"length"`
	Width  *int64 `json:"width"`
	Height *int64 `json:"height"`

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
	if r.Dimensions != nil {
		addUnknown(found, "/dimensions_mm", r.Dimensions.Unknown)
	}
	if r.ShipFrom != nil {
		addUnknown(found, "/ship_from", r.ShipFrom.Unknown)
	}
	if r.ShipTo != nil {
		addUnknown(found, "/ship_to", r.ShipTo.Unknown)
	}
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
			found.add(string(at.AppendToken(name.String())), "is not a known field")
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

// shipment is what the carrier is asked for, the configured sender filled in where none was given.
func (r *labelRequest) shipment(defaultShipFrom *carrier.Address) carrier.Shipment {
	s := carrier.Shipment{
		Service:      value(r.Service),
		WeightG:      value(r.WeightG),
		Dimensions:   r.Dimensions.measures(),
		ShipTo:       value(r.ShipTo).Address,
		Format:       r.format(),
		MaxCostCents: r.MaxCostCents,
	}
	switch {
	case r.ShipFrom != nil:
		s.ShipFrom = r.ShipFrom.Address
	case defaultShipFrom != nil:
		s.ShipFrom = *defaultShipFrom
	}
	return s
}

func (r *labelRequest) format() carrier.Format {
	return cmp.Or(carrier.Format(r.LabelFormat), defaultLabelFormat)
}

func (d *wireDimensions) measures() *carrier.Dimensions {
	if d == nil {
		return nil
	}
	return &carrier.Dimensions{Length: value(d.Length), Width: value(d.Width), Height: value(d.Height)}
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
