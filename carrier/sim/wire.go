package sim

import (
	"encoding/json/v2"
	"fmt"

	"waybill/carrier"
)

// order is the body of POST /labels and POST /rates. Unused options are omitted, so that a repeated
// purchase has the same bytes after an upgrade.
type order struct {
	Reference  string          `json:"reference"`
	Service    string          `json:"service"`
	WeightG    int64           `json:"weight_g"`
	Dimensions *dimensions     `json:"dimensions_mm,omitzero"`
	ShipFrom   carrier.Address `json:"ship_from"`
	ShipTo     carrier.Address `json:"ship_to"`
	Format     string          `json:"label_format"`
	Options    carrier.Options `json:"options,omitzero"`
	Pieces     []piece         `json:"pieces,omitempty"`
}

type piece struct {
	WeightG      int64           `json:"weight_g"`
	Dimensions   *dimensions     `json:"dimensions_mm,omitzero"`
	InsuredValue *carrier.Amount `json:"insured_value,omitzero"`
}

type dimensions struct {
	Length int64 `json:"length"`
	Width  int64 `json:"width"`
	Height int64 `json:"height"`
}

// encodeOrder gives the same bytes for the same purchase, on every attempt and in every process:
// a carrier compares them before it honours a key. It fails only on text that is not UTF-8.
func encodeOrder(p carrier.Purchase) ([]byte, error) {
	s := p.Shipment
	s.ShipFrom.PhoneExtension, s.ShipTo.PhoneExtension = "", "" // the protocol has no such field
	var pieces []piece
	if s.Pieces != nil {
		for _, p := range *s.Pieces {
			pieces = append(pieces, piece{p.WeightG, (*dimensions)(p.Dimensions), p.InsuredValue})
		}
	}
	body, err := json.Marshal(order{
		Reference:  p.Reference,
		Service:    s.Service,
		WeightG:    s.WeightG,
		Dimensions: (*dimensions)(s.Dimensions),
		ShipFrom:   s.ShipFrom,
		ShipTo:     s.ShipTo,
		Format:     string(s.Format),
		Options:    s.Options,
		Pieces:     pieces,
	})
	if err != nil {
		return nil, fmt.Errorf("encoding order %s: %w", p.Reference, err)
	}
	return body, nil
}
