package carrier

import (
	"context"
	"time"
)

// MaxPieces is the largest number of pieces in one shipment. FedEx processes larger ones asynchronously.
const MaxPieces = 40

// MultiPiece is a carrier that sells several parcels as one shipment, for one price.
//
// Its labels list every piece in [Label.Pieces], also when they come from a lookup or search. A response with
// fewer pieces than were ordered is [Unknown]. Voiding the label's ID voids all pieces.
type MultiPiece interface {
	Carrier

	// MaxPieces returns the number of pieces that the account accepts, at most [MaxPieces].
	MaxPieces() int
}

// PieceFetcher is a [MultiPiece] carrier whose pieces' documents can be fetched after the purchase.
type PieceFetcher interface {
	Carrier

	// PieceDocuments returns all pieces of a label in order, with their documents. The errors are those of
	// [Documents].
	PieceDocuments(ctx context.Context, r DocumentRequest) ([]LabelPiece, error)
}

// Piece is one parcel of a multi-piece shipment. The fields are as in [Shipment].
type Piece struct {
	WeightG      int64       `json:"weight_g"`
	Dimensions   *Dimensions `json:"dimensions_mm,omitzero"`
	Exact        Measures    `json:"exact,omitzero"`
	InsuredValue *Amount     `json:"insured_value,omitzero"`
}

// Pieces are the parcels of a multi-piece shipment, in order.
type Pieces []Piece

// PieceCount returns the number of parcels in the shipment, which is at least 1.
func (s Shipment) PieceCount() int {
	if s.Pieces == nil {
		return 1
	}
	return len(*s.Pieces)
}

// WithPieces returns the shipment with the given pieces and their total weight.
func (s Shipment) WithPieces(pieces Pieces) Shipment {
	// Far beyond any shipment, and small enough not to overflow.
	const most = 1_000_000_000 * Gram
	s.Pieces = &pieces
	var total int64
	for _, parcel := range s.Parcels() {
		total = min(total+min(max(parcel.Measures().Weight, 0), most), most)
	}
	s.WeightG, s.Exact = (total+Gram-1)/Gram, Measures{}
	if total%Gram != 0 {
		s.Exact.Weight = total
	}
	return s
}

// Parcels returns each piece as a shipment of its own, with the piece's measures and insured value. An
// ordinary shipment is its own only parcel.
func (s Shipment) Parcels() []Shipment {
	if s.Pieces == nil {
		return []Shipment{s}
	}
	parcels := make([]Shipment, len(*s.Pieces))
	for i, p := range *s.Pieces {
		parcel := s
		parcel.Pieces, parcel.WeightG, parcel.Dimensions, parcel.Exact, parcel.InsuredValue = nil, p.WeightG, p.Dimensions, p.Exact, p.InsuredValue
		parcels[i] = parcel
	}
	return parcels
}

// LabelPiece is what was bought for one piece. It has no price, because carriers price the whole shipment.
type LabelPiece struct {
	// ID is the carrier's id of the piece, if it has one besides the tracking number.
	ID         string
	TrackingNo string

	// Document has no content if it must still be fetched with [PieceFetcher.PieceDocuments].
	Document Document
}

// CodeMissingPieces is the Code of an Unknown whose response has fewer labels than the shipment has pieces.
const CodeMissingPieces = "missing_pieces"

// ParcelRef names one purchased parcel in every way that a carrier may know it by.
type ParcelRef struct {
	// LabelID is [Label.ID]. The pieces of a shipment share it.
	LabelID string

	// PieceID is [LabelPiece.ID], or empty for an ordinary label.
	PieceID    string
	TrackingNo string

	// SoldAt is the earliest time at which the label may have been sold, and ShipDate is its ship date as YYYY-MM-DD.
	// Tracking uses them to tell the parcel from an earlier one with the same number. Both may be unset.
	SoldAt   time.Time `json:",omitzero"`
	ShipDate string    `json:",omitzero"`
}
