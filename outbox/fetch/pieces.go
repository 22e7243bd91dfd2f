package fetch

import (
	"context"
	"fmt"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/columns"
	"waybill/outbox/internal/txn"
	"waybill/storage/document"
)

// piece is a stored piece of a multi-piece label.
type piece struct {
	TrackingNo string
	Printable  bool
}

func (f *Fetcher) loadPieces(ctx context.Context, labelID uuid.UUID) ([]piece, error) {
	rows, _ := f.store.Txn.DB.Query(ctx, `
		SELECT p.tracking_no, CASE p.piece_no
			WHEN 1 THEN EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = p.label_id)
			ELSE EXISTS (SELECT FROM label_forms AS d WHERE d.label_id = p.label_id AND d.file_no = p.piece_no + $2)
		END
		FROM label_pieces AS p WHERE p.label_id = $1 ORDER BY p.piece_no`, labelID, document.PieceFile(2)-2)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[piece])
}

// downloadPieces returns all files that a multi-piece label lacks. It sets the pieces' ids in p.
func downloadPieces(ctx context.Context, c carrier.Carrier, labelID uuid.UUID, p *pending) (files []document.File, err error) {
	if slices.ContainsFunc(p.pieces, func(own piece) bool { return !own.Printable }) {
		fetcher, ok := c.(carrier.PieceFetcher)
		if !ok {
			return nil, carrier.ErrNoDocument
		}
		fetched, err := fetcher.PieceDocuments(ctx, p.request)
		if err != nil {
			return nil, err
		}
		if p.fetched, err = arrange(p.pieces, fetched); err != nil {
			return nil, err
		}
		for i, own := range p.pieces {
			if !own.Printable {
				files = append(files, document.OfPiece(labelID, i+1, p.fetched[i].Document))
			}
		}
	}
	if !p.formsDue {
		return files, nil
	}
	fetcher, ok := c.(carrier.FormFetcher)
	if !ok {
		return files, nil
	}
	forms, err := fetcher.Forms(ctx, p.request)
	return append(files, document.Files(labelID, carrier.Document{}, forms)...), err
}

// arrange puts fetched pieces in the stored order, which an operator may have given. Test environments give
// every piece the same number, so each is used once.
func arrange(stored []piece, fetched []carrier.LabelPiece) ([]carrier.LabelPiece, error) {
	left := slices.Clone(fetched)
	arranged := make([]carrier.LabelPiece, len(stored))
	for i, own := range stored {
		j := slices.IndexFunc(left, func(p carrier.LabelPiece) bool { return p.TrackingNo == own.TrackingNo && len(p.Document.Content) > 0 })
		if j < 0 {
			return nil, fmt.Errorf("the carrier's response contains no document for piece %d", i+1)
		}
		arranged[i] = left[j]
		left = slices.Delete(left, j, j+1)
	}
	return arranged, nil
}

// savePieces commits a multi-piece label's files and its new state, with the pieces' ids that a settlement
// did not give.
func (s *Store) savePieces(ctx context.Context, u update, fetched []carrier.LabelPiece) error {
	s.Stage(ctx, u.files, txn.Timeout)
	err := s.Txn.InTx(ctx, "document", func(ctx context.Context, tx pgx.Tx) error {
		if err := save(ctx, tx, []update{u}); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, `
			UPDATE label_pieces AS p SET carrier_piece_id = t.id
			FROM unnest($2::text[]) WITH ORDINALITY AS t (id, piece_no)
			WHERE p.label_id = $1 AND p.piece_no = t.piece_no AND p.carrier_piece_id = ''`,
			u.labelID, columns.Values(fetched, func(p *carrier.LabelPiece) string { return carrier.Sanitise(p.ID) }))
		return err
	})
	if err != nil {
		return fmt.Errorf("storing the documents of label %s: %w", u.labelID, err)
	}
	return nil
}
