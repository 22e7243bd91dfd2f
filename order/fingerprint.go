package order

import (
	"crypto/sha256"
	"encoding/json/v2"
	"fmt"
	"time"

	"waybill/carrier"
)

// canonicalRequest is the encoding that is hashed. Field order, white space and omitted constant
// defaults do not affect it, and numbers stay exact.
//
// Defaults from the configuration (carrier, ship_from) are left out, so that a configuration change
// alters no fingerprint. A new field must be omitted when absent, and existing fields must not move.
type canonicalRequest struct {
	OrderID      any              `json:"order_id"`
	ParcelNo     int64            `json:"parcel_no"`
	LabelVersion int64            `json:"label_version"`
	Carrier      *string          `json:"carrier,omitzero"`
	Service      string           `json:"service"`
	WeightG      decimal          `json:"weight_g"`
	Dimensions   *wireSides       `json:"dimensions_mm,omitzero"`
	ShipFrom     *carrier.Address `json:"ship_from,omitzero"`
	ShipTo       carrier.Address  `json:"ship_to"`
	LabelFormat  string           `json:"label_format"`
	MaxCostCents *int64           `json:"max_cost_cents,omitzero"`
	VoidPrevious bool             `json:"void_previous,omitzero"`
	Shop         string           `json:"shop,omitzero"`
	BuyBy        time.Time        `json:"buy_by,omitzero"`
	Failover     *wireFailover    `json:"failover,omitzero"`
	Weight       *wireWeight      `json:"weight,omitzero"`
	Size         *wireSize        `json:"dimensions,omitzero"`
	References   []string         `json:"references,omitempty"`
	ShipDate     string           `json:"ship_date,omitzero"`

	optionFields

	// Priority has no constant default, so a stated "normal" differs from an omitted field.
	Priority string `json:"priority,omitzero"`

	Pieces []wirePiece `json:"pieces,omitempty"`

	Metadata wireMetadata `json:"metadata,omitempty"`

	// Method is only the name, so that a repeat is the same order after the method's choices have changed.
	Method *string `json:"method,omitzero"`
}

// fingerprint is stored with the intent and must never change. Every transport uses the same prefix,
// so that a retry is recognised on any of them.
func (r *labelRequest) fingerprint() [sha256.Size]byte {
	return sha256.Sum256(append([]byte("POST\n/v1/labels\n"), r.canonical()...))
}

func (r *labelRequest) canonical() []byte {
	c := canonicalRequest{
		OrderID:      r.OrderID.canonical(),
		ParcelNo:     value(r.ParcelNo),
		LabelVersion: valueOr(r.LabelVersion, defaultLabelVersion),
		Carrier:      r.Carrier,
		Service:      value(r.Service),
		WeightG:      value(r.WeightG),
		Dimensions:   r.DimensionsMM,
		ShipTo:       value(r.ShipTo),
		ShipFrom:     r.ShipFrom,
		LabelFormat:  string(r.format()),
		MaxCostCents: r.MaxCostCents,
		VoidPrevious: value(r.VoidPrevious),
		Shop:         r.Shop,
		BuyBy:        r.BuyBy,
		Failover:     r.Failover.canonical(),
		Weight:       r.Weight,
		Size:         r.Dimensions,
		References:   r.References,
		ShipDate:     r.ShipDate,
		optionFields: r.optionFields,
		Priority:     string(r.Priority),
		Pieces:       r.Pieces,
		Metadata:     r.Metadata,
		Method:       r.Method,
	}
	body, err := json.Marshal(c, json.Deterministic(true))
	if err != nil {
		panic(fmt.Sprintf("encoding a decoded request: %v", err)) // valid strings and integers only
	}
	return body
}
