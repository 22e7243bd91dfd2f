package outbox

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/internal/operations/archive"
	"waybill/internal/platform/columns"
	"waybill/outbox/internal/txn"
)

var (
	// ErrArchived means that a label is archived, and can no longer be changed.
	ErrArchived = txn.Refusal("the label is archived")

	// ErrArchiveUnavailable means that a request needs the archive, which could not be read. It comes with ErrUnavailable.
	ErrArchiveUnavailable = archive.ErrUnavailable
)

// archivedMatch is an archived intent that a submission repeats or conflicts with.
type archivedMatch struct {
	intentID           uuid.UUID
	byParcel, overlaps bool
}

// readArchived fills in the results that are archived intents. A key takes precedence over a parcel.
func readArchived(ctx context.Context, tx pgx.Tx, questions []statusQuery, found []*intentStatus) error {
	rows, _ := tx.Query(ctx, `
		SELECT t.n, a.intent_id, a.by_key
		FROM unnest($1::text[], $2::text[], $3::bigint[], $4::text[], $5::text[], $6::integer[], $7::integer[])
			WITH ORDINALITY AS t (caller_id, idem_key, order_id, order_text, shop, parcel_no, label_version, n)
		CROSS JOIN LATERAL (SELECT * FROM archived_duplicates(caller_id, idem_key, order_id, order_text, shop, parcel_no, label_version) OFFSET 0) AS a`,
		columns.Values(questions, func(q *statusQuery) string { return q.caller }),
		columns.Values(questions, func(q *statusQuery) string { return q.key }),
		columns.Values(questions, func(q *statusQuery) *int64 { return nonZero(q.parcel.OrderID) }),
		columns.Values(questions, func(q *statusQuery) *string { return nonZero(q.parcel.OrderText) }),
		columns.Values(questions, func(q *statusQuery) string { return q.parcel.Shop }),
		columns.Values(questions, func(q *statusQuery) int32 { return q.parcel.ParcelNo }),
		columns.Values(questions, func(q *statusQuery) int32 { return q.parcel.LabelVersion }))
	var n int
	var id uuid.UUID
	var byKey bool
	if _, err := pgx.ForEachRow(rows, []any{&n, &id, &byKey}, func() error {
		if s := found[n-1]; s == nil || s.byParcel && byKey {
			found[n-1] = &intentStatus{archived: true, byParcel: !byKey, ending: ending{intentID: id}}
		}
		return nil
	}); err != nil {
		return fmt.Errorf("looking for archived orders: %w", err)
	}
	return nil
}

// archivedMeanwhile reports whether a batch failed because the original of one of its orders was archived during the insert.
func archivedMeanwhile(err error) bool {
	refused, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refused.ConstraintName == "label_intents_not_archived"
}

// fromArchive completes the answer about an archived intent, and returns any other as it is. It runs outside the batch,
// so that a slow archive delays no new order.
func (o *Outbox) fromArchive(ctx context.Context, a Answer, sub Submission) (Answer, error) {
	m := a.archived
	if m.intentID == uuid.Nil {
		return a, nil
	}
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	view, _, err := archive.View(ctx, o.db, `a.intent_id = $1`, m.intentID)
	if err != nil {
		return Answer{}, txn.ReadError("label intent", err)
	}
	s, err := readStatus(ctx, view, m.intentID)
	switch {
	case err != nil:
		return Answer{}, txn.ReadError("label intent", err)
	case s == nil:
		return Answer{}, fmt.Errorf("%w: label intent %s is not in its archive file", txn.ErrBroken, m.intentID)
	}
	s.byParcel, s.overlaps = m.byParcel, m.overlaps
	return s.answer(sub)
}
