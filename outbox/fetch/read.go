package fetch

import (
	"context"
	"errors"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/outbox/internal/labelid"
	"waybill/outbox/internal/txn"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/storage/document"
)

// The reasons why an existing label's document cannot be read. Each is a [problem.ErrNotFound].
var (
	ErrNoDocument  = fmt.Errorf("%w: the label has no document", problem.ErrNotFound)
	ErrDue         = fmt.Errorf("%w: the document is still being fetched", problem.ErrNotFound)
	ErrNoSuchPiece = fmt.Errorf("%w: the label has no such piece", problem.ErrNotFound)
	ErrExpired     = fmt.Errorf("%w: it has expired or was erased", ErrNoDocument)
)

// Label returns the printable document of a piece of one of the caller's labels, and the label's void state. Pieces count
// from 1, and an ordinary label is its own only piece.
func (s *Store) Label(ctx context.Context, callerID string, labelID uuid.UUID, piece int) (doc carrier.Document, voidState string, err error) {
	return s.load(ctx, callerID, labelID, document.PieceFile(max(piece, 1)), piece)
}

// Form returns the form with a number that [Store.Forms] has given.
func (s *Store) Form(ctx context.Context, callerID string, labelID uuid.UUID, no int) (carrier.Document, error) {
	doc, _, err := s.load(ctx, callerID, labelID, no, 1)
	return doc, err
}

// load reads the label and its file in one round trip. The file is returned only if the caller owns the label, and the
// label has the given piece.
func (s *Store) load(ctx context.Context, callerID string, labelID uuid.UUID, no, piece int) (carrier.Document, string, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var finish func(context.Context) (carrier.Document, error)
	st, err := s.status(ctx, callerID, labelID, func(batch *pgx.Batch) { finish = s.Files.QueueLoad(batch, labelID, no) })
	if err != nil {
		return carrier.Document{}, "", err
	}
	if piece < 1 || piece > max(st.pieces, 1) {
		return carrier.Document{}, "", ErrNoSuchPiece
	}
	doc, err := finish(ctx)
	if errors.Is(err, document.ErrNotFound) {
		return doc, st.voidState, st.whyMissing()
	}
	return doc, st.voidState, txn.ReadError("document", err)
}

// Forms lists the customs forms of one of the caller's labels, without content. It fails while they are due or after they have
// expired, so an empty list means that the label needs no forms.
func (s *Store) Forms(ctx context.Context, callerID string, labelID uuid.UUID) ([]document.File, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	st, err := s.status(ctx, callerID, labelID, func(*pgx.Batch) {})
	if err != nil {
		return nil, err
	}
	if st.formsDue || st.expired {
		return nil, st.whyMissing()
	}
	forms, err := s.Files.Forms(ctx, labelID)
	return forms, txn.ReadError("list of forms", err)
}

type status struct {
	voidState              string
	pieces                 int
	due, formsDue, expired bool
	tooOld                 bool
}

// status reads the state of a label's documents. The queries that also adds run after it, in the same round trip.
func (s *Store) status(ctx context.Context, callerID string, labelID uuid.UUID, also func(*pgx.Batch)) (st status, err error) {
	archived := true
	batch := &pgx.Batch{}
	batch.Queue(bykey.Settings)
	batch.Queue(`
		SELECT l.void_state, l.pieces, l.document_state = 'due', l.forms_due,
			l.document_state = 'stored' AND NOT EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = l.label_id),
			CASE WHEN l.document_state = 'none' THEN `+tooOld("$3")+` ELSE false END
		FROM labels AS l
		WHERE `+query.OwnedBy("l")+` AND l.label_id = $2`, callerID, labelID, labelid.UniqueFor.Seconds(),
	).Query(func(rows pgx.Rows) error {
		_, err := pgx.ForEachRow(rows, []any{&st.voidState, &st.pieces, &st.due, &st.formsDue, &st.expired, &st.tooOld}, func() error {
			archived = false
			return nil
		})
		return err
	})
	also(batch)
	if err = s.Txn.DB.SendBatch(ctx, batch).Close(); err == nil && archived {
		st.expired = true
		err = s.Txn.DB.QueryRow(ctx, `SELECT a.label_pieces FROM archived_orders AS a WHERE a.label_id = $2 AND `+query.OwnedBy("a"),
			callerID, labelID).Scan(&st.pieces)
	}
	return st, txn.ReadError("document", err)
}

func (st status) whyMissing() error {
	switch {
	case st.due:
		return ErrDue
	case st.expired:
		return ErrExpired
	case st.tooOld:
		return problem.Refuse(problem.NotFound, "The label was bought, but no document is stored. It is over 90 days old, so the carrier's "+
			"link may have expired, and Waybill no longer asks for it. Look for it in the carrier's portal.").Because(ErrNoDocument)
	default:
		return ErrNoDocument
	}
}
