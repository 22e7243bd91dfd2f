// Package maintenance holds the outbox's periodic tasks. Any number of workers may run them at once.
package maintenance

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/platform/position"
	"waybill/outbox/internal/txn"
)

// SweepBatch is the number of rows that one maintenance transaction handles.
const SweepBatch = 1000

// Positions holds the positions of the tasks that delete what has expired.
type Positions struct {
	keys      position.Single
	documents map[string]position.Single // by table
}

// NewPositions returns positions at the start.
func NewPositions(db *pgxpool.Pool, now func() time.Time) Positions {
	p := Positions{
		keys:      position.NewSingle(db, position.ByTime("idempotency_keys", "idempotency_keys_expiry", "state = 'completed'", "expires_at"), now),
		documents: map[string]position.Single{},
	}
	for _, table := range documentTables {
		p.documents[table] = position.NewSingle(db, expirableDocuments(table), now)
	}
	return p
}

// SweepKeys deletes one batch of expired idempotency keys and returns its size.
func SweepKeys(ctx context.Context, runner txn.Runner, positions Positions) (int, error) {
	from := positions.keys.Next(ctx)
	var n int
	err := runner.InTx(ctx, "sweep", func(ctx context.Context, tx pgx.Tx) error {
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
	return n, nil
}
