package protocol

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"slices"

	"waybill/carrier"
)

// order is the body of POST /labels and POST /rates. Unused options are omitted, so that a repeated
// purchase has the same bytes after an upgrade.
type order struct {
	Reference  string              `json:"reference"`
	Service    string              `json:"service"`
	WeightG    int64               `json:"weight_g"`
	Dimensions *carrier.Dimensions `json:"dimensions_mm,omitzero"`
	ShipFrom   carrier.Address     `json:"ship_from"`
	ShipTo     carrier.Address     `json:"ship_to"`
	Format     string              `json:"label_format"`
	Options    carrier.Options     `json:"options,omitzero"`
	Pieces     []carrier.Piece     `json:"pieces,omitempty"`
	ReturnTo   *carrier.Address    `json:"return_address,omitzero"`

	details
}

// details are the fields of an order that kind sim does not send.
type details struct {
	Exact        carrier.Measures `json:"exact,omitzero"`
	References   []string         `json:"references,omitempty"`
	ShipDate     string           `json:"ship_date,omitzero"`
	TimeZone     string           `json:"time_zone,omitzero"`
	MaxCostCents *int64           `json:"max_cost_cents,omitzero"`
	PayOnUse     bool             `json:"pay_on_use,omitzero"`
}

// encodeOrder gives the same bytes for the same purchase, on every attempt and in every process, whatever the connector
// declares at the time: a carrier compares them before it honours a key. It fails only on text that is not UTF-8.
func (d Dialect) encodeOrder(p carrier.Purchase, header http.Header) ([]byte, error) {
	s := p.Shipment
	o := order{
		Reference: p.Reference, Service: s.Service, WeightG: s.WeightG, Dimensions: s.Dimensions,
		ShipFrom: s.ShipFrom, ShipTo: s.ShipTo, Format: string(s.Format), Options: s.Options, ReturnTo: s.ReturnAddress,
		details: details{
			Exact: s.Exact, References: s.PrintedReferences(), ShipDate: s.ShipDate, TimeZone: s.TimeZone,
			MaxCostCents: s.MaxCostCents, PayOnUse: s.PayOnUse,
		},
	}
	o.Options.ShipToConfirmed = false // The protocol has no such option, and a server may refuse unknown fields.
	if s.Pieces != nil {
		o.Pieces = slices.Clone(*s.Pieces)
	}
	d.adapt(&o, header)
	body, err := json.Marshal(o)
	if err != nil {
		return nil, fmt.Errorf("encoding order %s: %w", p.Reference, err)
	}
	return body, nil
}
