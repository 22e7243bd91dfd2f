// Package maintenance holds the outbox's periodic tasks. Any number of workers may run them at once.
package maintenance

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/txn"
)

// SweepBatch is the number of rows that one maintenance transaction handles.
const SweepBatch = 1000

// SweepKeys deletes one batch of expired idempotency keys and returns its size.
func SweepKeys(ctx context.Context, runner txn.Runner) (int, error) {
	var n int
	err := runner.InTx(ctx, "sweep", func(ctx context.Context, tx pgx.Tx) error {
		// Deleting by ctid alone keeps the plan linear, even if it was cached when the table was empty.
		tag, err := tx.Exec(ctx, `
			DELETE FROM idempotency_keys
			WHERE ctid = ANY (ARRAY(
				SELECT ctid
				FROM idempotency_keys
				WHERE state = 'completed' AND expires_at < now()
				ORDER BY expires_at
				LIMIT $1
				FOR UPDATE SKIP LOCKED
			))`, SweepBatch)
		n = int(tag.RowsAffected())
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("sweeping expired keys: %w", err)
	}
	return n, nil
}
