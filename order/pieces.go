package order

import (
	"fmt"

	"waybill/carrier"
	"waybill/outbox/strictjson"
)

// wirePiece is one parcel of a multi-piece shipment. Its encoding is part of the fingerprint.
type wirePiece struct {
	wireMeasures

	InsuredValue *carrier.Amount `json:"insured_value,omitzero"`
}

func piecePointer(i int) string { return fmt.Sprint("/pieces/", i) }

// contents returns a shipment with only its measures, insured value and pieces set, and records their
// problems. A list of one piece is an ordinary shipment.
func (r *shipmentRequest) contents(found *strictjson.Errors) carrier.Shipment {
	if r.Pieces == nil {
		s := r.measure(found, "")
		s.InsuredValue = r.InsuredValue
		return s
	}
	for _, field := range []struct {
		at    string
		given bool
	}{
		{"/weight_g", r.WeightG != nil},
		{"/weight", r.Weight != nil},
		{"/dimensions_mm", r.DimensionsMM != nil},
		{"/dimensions", r.Dimensions != nil},
		{"/insured_value", r.InsuredValue != nil},
	} {
		if field.given {
			found.Add(field.at, "cannot be combined with pieces: give it for each piece")
		}
	}
	if len(r.Pieces) < 1 || len(r.Pieces) > carrier.MaxPieces {
		found.Add("/pieces", fmt.Sprintf("must list 1 to %d pieces", carrier.MaxPieces))
		return carrier.Shipment{WeightG: 1}
	}
	pieces := make(carrier.Pieces, len(r.Pieces))
	for i, p := range r.Pieces {
		s := p.measure(found, piecePointer(i))
		pieces[i] = carrier.Piece{WeightG: s.WeightG, Dimensions: s.Dimensions, Exact: s.Exact, InsuredValue: p.InsuredValue}
	}
	whole := carrier.Shipment{}.WithPieces(pieces)
	if len(pieces) == 1 {
		return whole.Parcels()[0]
	}
	return whole
}
