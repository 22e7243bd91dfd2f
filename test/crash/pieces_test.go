//go:build faultinject

package crash

import (
	"context"
	"crypto/sha256"

	"waybill/carrier"
	"waybill/outbox/accept"
)

// pieceEvents are the events that receive or store pieces. The others are the same for one parcel.
var pieceEvents = []string{"call", "look_up", "complete", "document", "search", "settle"}

// piecesOf returns the three pieces of a shipment, each with the given document.
func piecesOf(first string, d carrier.Document) []carrier.LabelPiece {
	return []carrier.LabelPiece{{TrackingNo: first, Document: d}, {TrackingNo: first + "-B", Document: d}, {TrackingNo: first + "-C", Document: d}}
}

func (l twoStepLine) PieceDocuments(_ context.Context, r carrier.DocumentRequest) ([]carrier.LabelPiece, error) {
	if l.proc.grave() {
		return nil, errGrave
	}
	return piecesOf(r.TrackingNo, printable(r.Format)), nil
}

// requirePieces checks that a multi-piece label has every piece with its document, and that no piece can be ordered alone.
func (s *story) requirePieces(e end) {
	if !s.scenario.pieces {
		return
	}
	r := s.require()
	r.Equal(3*e.Labels, s.count(`SELECT count(*) FROM label_pieces JOIN labels USING (label_id) WHERE intent_id = $1`, e.ID), "L3: a piece is not on record")
	r.Equal(2*e.Labels, s.count(`SELECT count(*) FROM label_forms JOIN labels USING (label_id) WHERE intent_id = $1`, e.ID), "L1: a piece cannot be printed")

	alone := s.order
	alone.Key, alone.Fingerprint = alone.Key+":alone", sha256.Sum256([]byte("one piece"))
	alone.Parcel.ParcelNo, alone.Shipment = 3, alone.Shipment.Parcels()[2]
	var answer accept.Answer
	s.retry("ordering a piece", func(p *process) (err error) {
		answer, err = p.box.Orders.Accept(p.ctx, alone)
		return err
	})
	r.Equal(accept.ParcelLabelled, answer.Kind, "L2: a piece can be bought alone")
}
