package maintenance

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/fetch"
)

// SweepBatch is the number of rows that one maintenance transaction handles.
const SweepBatch = 1000

// SweepKeys deletes a batch of completed keys past their expiry and returns how many. The intent and
// the label remain, so a purged key never buys again. After the last batch, it also deletes the documents that
// were kept for reviews that have ended.
func (s *Service) SweepKeys(ctx context.Context) (int, error) {
	from := s.keys.Next(ctx)
	var n int
	err := s.txn.InTx(ctx, "sweep", func(ctx context.Context, tx pgx.Tx) error {
		// Deleting by ctid alone keeps the plan linear, even if it was cached when the table was empty.
		tag, err := tx.Exec(ctx, `
			DELETE FROM idempotency_keys
			WHERE ctid = ANY (ARRAY(
				SELECT ctid
				FROM idempotency_keys
				WHERE state = 'completed' AND expires_at >= $2 AND expires_at < now()
				ORDER BY expires_at
				LIMIT $1
				FOR UPDATE SKIP LOCKED
			))`, SweepBatch, from)
		n = int(tag.RowsAffected())
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("sweeping expired keys: %w", err)
	}
	s.metrics.sweptKeys.Add(float64(n))
	if n < SweepBatch {
		return n, fetch.SweepKept(ctx, s.txn)
	}
	return n, nil
}
