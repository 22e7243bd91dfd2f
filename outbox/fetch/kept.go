package fetch

import (
	"context"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/internal/txn"
	"waybill/storage/document"
)

// QueueKeep stores the documents of a label that was returned for an intent but not accepted, for example because it
// may be for another service. Some carriers send a document only once. The reviewer can see a kept document, and the
// [Fetcher] uses it if the intent ends with that label.
func QueueKeep(batch *pgx.Batch, intentID uuid.UUID, l *carrier.Label) {
	keep := func(trackingNo string, d carrier.Document, forms []carrier.Form) {
		for _, f := range document.Files(uuid.Nil(), d, forms) {
			batch.Queue(`
				INSERT INTO kept_documents (intent_id, tracking_no, file_no, kind, format, copies, content)
				VALUES ($1, $2, $3, $4, $5, $6, $7)
				ON CONFLICT DO NOTHING`,
				intentID, carrier.Sanitise(trackingNo), f.No, carrier.Sanitise(f.Kind), carrier.Sanitise(string(f.Format)), f.Copies, f.Content)
		}
	}
	keep(l.TrackingNo, l.Document, l.Forms)
	for _, p := range l.Pieces[min(1, len(l.Pieces)):] {
		keep(p.TrackingNo, p.Document, nil)
	}
}

// keptFiles returns the kept documents of a label, or nil unless each of its parcels has one.
func (f *Fetcher) keptFiles(ctx context.Context, labelID uuid.UUID, p *pending) ([]document.File, error) {
	if !p.kept || p.printable || p.formsDue {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := f.store.Txn.DB.Query(ctx, `
		SELECT coalesce(p.piece_no, 1), k.file_no, k.kind, k.format, k.copies, k.content
		FROM labels AS l
		LEFT JOIN label_pieces AS p USING (label_id)
		JOIN kept_documents AS k ON k.intent_id = l.intent_id AND k.tracking_no = coalesce(p.tracking_no, l.tracking_no)
		WHERE l.label_id = $1
		ORDER BY k.file_no`, labelID)
	parcels := 0
	files, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (document.File, error) {
		file, pieceNo := document.File{LabelID: labelID}, 0
		err := row.Scan(&pieceNo, &file.No, &file.Kind, &file.Format, &file.Copies, &file.Content)
		if file.No == 0 {
			parcels++
			file = document.OfPiece(labelID, pieceNo, carrier.Document{Format: file.Format, Content: file.Content})
		}
		return file, err
	})
	if err != nil || parcels < max(1, len(p.pieces)) {
		return nil, txn.ReadError("kept documents", err)
	}
	// A form is listed once for each piece with its tracking number, and a sandbox gives all pieces the same number.
	return slices.CompactFunc(files, func(a, b document.File) bool { return a.No == b.No }), nil
}

// SweepKept deletes the kept documents that no reviewer and no download needs any more.
func SweepKept(ctx context.Context, runner txn.Runner) error {
	return runner.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		_, err := tx.Exec(ctx, `
			DELETE FROM kept_documents AS k
			WHERE NOT EXISTS (
				SELECT FROM label_intents AS i LEFT JOIN labels AS l ON l.label_id = i.label_id
				WHERE i.intent_id = k.intent_id AND (i.finished_at IS NULL OR l.document_state = 'due')
				OFFSET 0 -- One index probe per row, because this table is small and the others are not.
			)`)
		return err
	})
}
