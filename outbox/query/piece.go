package query

import (
	"context"
	"fmt"
	"strings"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/internal/txn"
)

// TrackingList holds the tracking numbers of a multi-piece label, one per line. Unlike a slice, it leaves
// a Label comparable.
type TrackingList string

// ListTracking returns the list of a purchased label's pieces.
func ListTracking(l *carrier.Label) TrackingList {
	if len(l.Pieces) < 2 {
		return ""
	}
	numbers := make([]string, len(l.Pieces))
	for i, p := range l.Pieces {
		numbers[i] = p.TrackingNo
	}
	return TrackingList(strings.Join(numbers, "\n"))
}

// Numbers returns the tracking numbers in the order of the pieces, or nil for an ordinary label.
func (t TrackingList) Numbers() []string {
	if t == "" {
		return nil
	}
	return strings.Split(string(t), "\n")
}

// piecesColumn selects the TrackingList of a label l.
const piecesColumn = `CASE WHEN l.pieces > 1 THEN (
	SELECT string_agg(p.tracking_no, E'\n' ORDER BY p.piece_no) FROM label_pieces AS p WHERE p.label_id = l.label_id
) ELSE '' END`

// labelsWithPiece returns the labels of any caller that have a tracking number on a piece after the first.
func (r *Reader) labelsWithPiece(ctx context.Context, trackingNo string) ([]uuid.UUID, error) {
	if trackingNo == "" {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := r.db.Query(ctx, `SELECT label_id FROM label_pieces WHERE tracking_no = $1 AND piece_no > 1`, trackingNo)
	ids, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	return ids, txn.ReadError("pieces", err)
}

type pieceBody struct {
	PieceNo    int    `json:"piece_no"`
	ParcelNo   int64  `json:"parcel_no"`
	TrackingNo string `json:"tracking_no"`
	Document   string `json:"document"`

	// TrackingURL is not part of the saved response.
	TrackingURL string `json:"tracking_url,omitzero"`
}

func (l *Label) pieceBodies() (pieces []pieceBody) {
	for i, number := range l.Pieces.Numbers() {
		pieces = append(pieces, pieceBody{PieceNo: i + 1, ParcelNo: int64(l.Parcel.ParcelNo) + int64(i), TrackingNo: number, Document: l.piecePath(i)})
	}
	return pieces
}

// Piece returns the tracking number and the document's path of a piece, counted from 0. A label without that piece returns its own.
func (l *Label) Piece(i int) (trackingNo, document string) {
	if numbers := l.Pieces.Numbers(); i < len(numbers) {
		return numbers[i], l.piecePath(i)
	}
	return l.TrackingNo, l.documentPath()
}

func (l *Label) documentPath() string { return "/v1/labels/" + l.ID.String() + "/document" }

func (l *Label) piecePath(i int) string {
	return fmt.Sprintf("/v1/labels/%s/pieces/%d/document", l.ID, i+1)
}
