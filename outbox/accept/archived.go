package accept

import (
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/txn"
	"waybill/storage/archive"
)

// archivedMatch is an archived intent that a submission repeats or conflicts with.
type archivedMatch struct {
	intentID           uuid.UUID
	byParcel, overlaps bool
}

func archivedStatus(id uuid.UUID) *status {
	return &status{archived: true, Ending: intent.Ending{IntentID: id}}
}

// readArchived fills in the results that are archived intents. A key takes precedence over a parcel.
func readArchived(ctx context.Context, tx pgx.Tx, queries []statusQuery, found []*status) error {
	t := queryTable(queries)
	rows, _ := tx.Query(ctx, `
		SELECT t.n, a.intent_id, a.by_key FROM `+t.NumberedAs("t")+`
		CROSS JOIN LATERAL (SELECT * FROM archived_duplicates(caller_id, idem_key, order_id, order_text, shop, parcel_no, label_version) OFFSET 0) AS a`,
		t.Args()...)
	var n int
	var id uuid.UUID
	var byKey bool
	if _, err := pgx.ForEachRow(rows, []any{&n, &id, &byKey}, func() error {
		if s := found[n-1]; s == nil || s.byParcel && byKey {
			found[n-1] = archivedStatus(id)
			found[n-1].byParcel = !byKey
		}
		return nil
	}); err != nil {
		return fmt.Errorf("looking for archived orders: %w", err)
	}
	return nil
}

// resolveArchived reads the result of a submission that matches an archived intent. It returns any other answer unchanged.
func (s *Service) resolveArchived(ctx context.Context, a Answer, sub Submission) (Answer, error) {
	m := a.archived
	if m.intentID == uuid.Nil() {
		return a, nil
	}
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	view, _, err := archive.View(ctx, s.cfg.Txn.DB, `a.intent_id = $1`, m.intentID)
	if err != nil {
		return Answer{}, txn.ReadError("label intent", err)
	}
	found, err := readByID(ctx, view, m.intentID)
	switch {
	case err != nil:
		return Answer{}, txn.ReadError("label intent", err)
	case found[0] == nil:
		return Answer{}, fmt.Errorf("%w: label intent %s is not in its archive file", txn.ErrBroken, m.intentID)
	}
	existing := found[0]
	existing.byParcel, existing.overlaps = m.byParcel, m.overlaps
	return existing.answer(sub)
}
