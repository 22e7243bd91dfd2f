package intent

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/internal/fault"
	"waybill/outbox/settle"
)

// ConcludeLocked stores results that were decided without a lease, such as withdrawals and moves to another choice.
// tx must have locked their keys, and each intent must have no open call or no live lease. Any lease is revoked, so
// that its holder can no longer record a call.
func (s *Store) ConcludeLocked(ctx context.Context, tx pgx.Tx, results ...Result) error {
	if _, err := s.endLeases(ctx, tx, results, anyLease); err != nil {
		return err
	}
	var w writes
	for i := range results {
		w.add(&results[i])
	}
	return s.write(ctx, tx, &w)
}

// ConcludeSearch stores the decision of a search. The error is [settle.ErrNotSettleable] if the key has a lease.
func (s *Store) ConcludeSearch(ctx context.Context, tx pgx.Tx, d settle.Decision) error {
	batch := &pgx.Batch{}
	rows := queueReadRows(batch, d.IntentID)
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return err
	}
	row := rows[d.IntentID]
	if row == nil {
		return settle.ErrNotSettleable
	}
	r := row.Result(d.Conclusion)
	r.Lease.Token, r.Account, r.LabelID, r.BoughtAt, r.overwrites = d.Token, d.Account, d.LabelID, d.BoughtAt, d.Restores
	if d.Conclusion.Label != nil {
		_ = json.Unmarshal(r.Order.Request, &r.Order.Shipment) // An unreadable request must not prevent a settlement.
		r.Conclusion.Label = r.Order.WithDefaults(d.Conclusion.Label)
	}
	passed, err := s.endLeases(ctx, tx, []Result{r}, noLease)
	if err != nil || len(passed) == 0 {
		return cmp.Or(err, settle.ErrNotSettleable)
	}
	if err := fault.Point(ctx, "settle", "key_updated"); err != nil {
		return err
	}
	var w writes
	w.add(passed[d.Token])
	if err := s.write(ctx, tx, &w); err != nil {
		return err
	}
	return fault.Point(ctx, "settle", "rows_written")
}

// ConcludeSettlement is [Store.ConcludeSearch] for an operator's verdict. The verdict also covers every restore so
// far, so no claim assumes another call because of them.
func (s *Store) ConcludeSettlement(ctx context.Context, tx pgx.Tx, d settle.Decision) error {
	if err := s.ConcludeSearch(ctx, tx, d); err != nil {
		return err
	}
	_, err := tx.Exec(ctx, `
		UPDATE label_intents
		SET recovery_id = (SELECT max(recovery_id) FROM recoveries)
		WHERE intent_id = $1 AND EXISTS (SELECT FROM recoveries)`, d.IntentID)
	if err != nil {
		return fmt.Errorf("recording the recoveries that a settlement covers: %w", err)
	}
	return nil
}
