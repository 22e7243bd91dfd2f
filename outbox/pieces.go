package outbox

import (
	"cmp"
	"context"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/platform/columns"
	"waybill/outbox/internal/fetch"
)

// ErrNoSuchPiece means that the label exists but has no piece with that number. It is an ErrNotFound.
var ErrNoSuchPiece = fetch.ErrNoSuchPiece

// PieceDocument returns the document of a piece of one of the caller's labels. Pieces count from 1, and an
// ordinary label is its own only piece. The errors are ErrNoSuchPiece and those of [Outbox.Document].
func (o *Outbox) PieceDocument(ctx context.Context, callerID string, labelID uuid.UUID, piece int) (carrier.Document, error) {
	doc, _, err := o.Download(ctx, callerID, labelID, piece)
	return doc, err
}

// Download is [Outbox.PieceDocument] that also returns the label's void state, without another query.
func (o *Outbox) Download(ctx context.Context, callerID string, labelID uuid.UUID, piece int) (doc carrier.Document, voidState string, err error) {
	return o.documents.LoadPiece(ctx, callerID, labelID, piece)
}

// queuePieces stores the pieces of the items' multi-piece labels. A lost label that is restored has rows already.
func queuePieces(batch *pgx.Batch, items []completeItem) {
	for _, it := range items {
		if pieces := it.conclusion.Label.Pieces; len(pieces) > 1 {
			batch.Queue(`
				INSERT INTO label_pieces (label_id, tracking_no, carrier_piece_id, piece_no)
				SELECT $1, * FROM unnest($2::text[], $3::text[]) WITH ORDINALITY
				ON CONFLICT (label_id, piece_no) DO UPDATE SET tracking_no = excluded.tracking_no, carrier_piece_id = excluded.carrier_piece_id`,
				it.labelID,
				columns.Values(pieces, func(p *carrier.LabelPiece) string { return p.TrackingNo }),
				columns.Values(pieces, func(p *carrier.LabelPiece) string { return p.ID }))
		}
	}
}

// readOverlapping fills in the results that are still nil with an intent that shares a parcel.
func readOverlapping(ctx context.Context, tx pgx.Tx, questions []statusQuery, found []*intentStatus) error {
	for i, q := range questions {
		if found[i] != nil || q.pieces == 0 {
			continue
		}
		p := q.parcel
		var id uuid.NullUUID
		if err := tx.QueryRow(ctx, `SELECT overlapping_intent($1, $2, $3, $4, $5, $6, $7)`,
			q.caller, nonZero(p.OrderID), nonZero(p.OrderText), p.Shop, p.ParcelNo, q.pieces, p.LabelVersion).Scan(&id); err != nil {
			return fmt.Errorf("looking for the shipment that has a parcel: %w", err)
		}
		if !id.Valid {
			continue
		}
		s, err := readStatus(ctx, tx, id.UUID)
		if err != nil {
			return err
		}
		found[i] = cmp.Or(s, &intentStatus{archived: true, ending: ending{intentID: id.UUID}})
		found[i].byParcel, found[i].overlaps = true, true
	}
	return nil
}
