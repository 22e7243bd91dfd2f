package txn

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/internal/durable"
)

// Rehearse runs fn as [Runner.InTx] would, up to the COMMIT, and then rolls the transaction back. It does not retry.
func (r Runner) Rehearse(ctx context.Context, fn Func) error {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	// Not even a call of tx.Commit can keep what fn has written.
	tx, err := r.DB.BeginTx(ctx, pgx.TxOptions{BeginQuery: begin, CommitQuery: "ROLLBACK"})
	if err != nil {
		return fmt.Errorf("beginning: %w", err)
	}
	defer rollback(ctx, tx)
	if err := fn(ctx, tx); err != nil {
		return err
	}
	// Deferred constraints and triggers would otherwise run only in a COMMIT.
	if _, err := tx.Exec(ctx, durable.ProveWithReceipt+";\nSET CONSTRAINTS ALL IMMEDIATE"); err != nil {
		return fmt.Errorf("preparing to commit: %w", err)
	}
	return nil
}

// WithoutRows returns a transaction that only plans the statements of a batch, and copies no rows. Postgres still
// checks their tables, columns and privileges. It lets a rehearsal try statements that need a row which does not exist.
func WithoutRows(tx pgx.Tx) pgx.Tx { return withoutRows{tx} }

type withoutRows struct{ pgx.Tx }

// SendBatch implements [pgx.Tx]. The batch's callbacks are not called, because there are no results.
func (t withoutRows) SendBatch(ctx context.Context, batch *pgx.Batch) pgx.BatchResults {
	plans := &pgx.Batch{}
	for _, q := range batch.QueuedQueries {
		plans.Queue("EXPLAIN "+q.SQL, q.Arguments...)
	}
	return t.Tx.SendBatch(ctx, plans)
}

// CopyFrom implements [pgx.Tx].
func (t withoutRows) CopyFrom(ctx context.Context, table pgx.Identifier, columns []string, _ pgx.CopyFromSource) (int64, error) {
	return t.Tx.CopyFrom(ctx, table, columns, pgx.CopyFromRows(nil))
}
