package records

import (
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/problem"
)

// NeedingReview returns the intents at an account that only a person can settle, oldest first.
func (s Store) NeedingReview(ctx context.Context, accountID string) ([]uuid.UUID, error) {
	rows, _ := s.indexed().Query(ctx, `
		SELECT intent_id FROM label_intents WHERE settled_by = 'person' AND carrier = $1 ORDER BY created_at, intent_id`, accountID)
	ids, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	if err != nil {
		return nil, fmt.Errorf("listing the intents that need review: %w", err)
	}
	return ids, nil
}

// KeptLabels returns the tracking numbers of the parcels whose documents are kept for an intent's review.
func (s Store) KeptLabels(ctx context.Context, intentID uuid.UUID) ([]string, error) {
	rows, _ := s.DB.Query(ctx, `SELECT tracking_no FROM kept_documents WHERE intent_id = $1 AND file_no = 0 ORDER BY 1`, intentID)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// KeptDocument returns one of those documents. The error is [problem.ErrNotFound] once the intent has ended.
func (s Store) KeptDocument(ctx context.Context, intentID uuid.UUID, trackingNo string) (doc carrier.Document, err error) {
	err = s.DB.QueryRow(ctx, `
		SELECT k.format, k.content FROM kept_documents AS k JOIN label_intents AS i USING (intent_id)
		WHERE intent_id = $1 AND k.tracking_no = $2 AND k.file_no = 0 AND i.finished_at IS NULL`,
		intentID, trackingNo).Scan(&doc.Format, &doc.Content)
	if errors.Is(err, pgx.ErrNoRows) {
		err = problem.ErrNotFound
	}
	return doc, err
}

// Referenced is an intent that was found by its reference.
type Referenced struct {
	ID                uuid.UUID
	Reference, Order  string
	ParcelNo, Pieces  int
	Finished, InDoubt bool

	// AccountID is empty and SentAt is nil if the intent is archived. SentAt is the time of its first call.
	AccountID string
	SentAt    *time.Time

	// TrackingNos has the main number of each of its labels, including discarded ones.
	TrackingNos []string
}

// ByReference returns the intents that have the references, including archived ones, oldest first.
func (s Store) ByReference(ctx context.Context, references []string) ([]Referenced, error) {
	found, err := list[Referenced](ctx, s, `
		SELECT a.intent_id, a.reference, coalesce(a.order_text, a.order_id::text), a.parcel_no, a.pieces,
			a.finished, i.settled_by IS NOT NULL, coalesce(i.carrier, ''), i.first_called_at,
			ARRAY(
				SELECT tracking_no FROM all_labels AS l WHERE l.intent_id = a.intent_id AND tracking_no IS NOT NULL
			)
		FROM unnest($1::text[]) AS wanted (reference)
		CROSS JOIN LATERAL (SELECT * FROM all_intents WHERE reference = wanted.reference LIMIT 1) AS a
		LEFT JOIN LATERAL (SELECT * FROM label_intents WHERE intent_id = a.intent_id LIMIT 1) AS i ON true
		ORDER BY a.created_at, a.intent_id`, references)
	if err != nil {
		return nil, fmt.Errorf("finding intents by reference: %w", err)
	}
	return found, nil
}
