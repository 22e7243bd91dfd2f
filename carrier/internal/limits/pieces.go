package limits

import (
	"fmt"
	"slices"
	"strconv"

	"waybill/carrier"
)

func (p *Problems) pieces(l *carrier.Limits, s *carrier.Shipment) {
	if s.Pieces == nil {
		return
	}
	n := s.PieceCount()
	p.Unless(Unsupported, l.MaxPieces > 0, "/pieces", "is not offered by this carrier for this service and route; order one label per parcel")
	p.Unless(Unsupported, n >= 2 && n <= l.MaxPieces, "/pieces", fmt.Sprintf("must have 2 to %d pieces, not %d", l.MaxPieces, n))
	p.Unless(Malformed, s.Dimensions == nil, "/dimensions_mm", "must be given per piece in a multi-piece shipment")
	p.Unless(Malformed, s.InsuredValue == nil, "/insured_value", "must be given per piece in a multi-piece shipment")
}

// EachParcel runs a check of measures or insured value on an ordinary shipment, or on each piece. A piece's
// problems are recorded under /pieces/N. Pieces are skipped if the list itself has been refused.
func (p *Problems) EachParcel(s carrier.Shipment, check func(*Problems, carrier.Shipment)) {
	if s.Pieces == nil {
		check(p, s)
		return
	}
	if slices.ContainsFunc(*p, func(e carrier.FieldError) bool { return e.Pointer == "/pieces" }) {
		return
	}
	for i, parcel := range s.Parcels() {
		var nested Problems
		check(&nested, parcel)
		p.under("/pieces/"+strconv.Itoa(i), nested)
	}
}

// NotWithPieces records a problem if a multi-piece shipment uses an option that the carrier offers only for
// single parcels.
func (p *Problems) NotWithPieces(s carrier.Shipment, used bool, pointer string) {
	p.Unless(Unsupported, s.Pieces == nil || !used, pointer, "is not offered by this carrier for a multi-piece shipment; order one label per parcel")
}
