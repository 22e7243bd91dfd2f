package riverpatch

import (
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"

	"waybill/internal/pressure"
)

// Rehearse runs the statements with which a worker looks for jobs and fetches them. It fetches from a made-up queue,
// in a transaction that it rolls back, so it takes no job from a worker.
func Rehearse(ctx context.Context, pool *pgxpool.Pool) error {
	name := "rehearsal-" + uuid.New().String()
	if _, err := busyQueues(ctx, pool, []string{name}, nil); err != nil {
		return err
	}
	if _, err := pool.Exec(ctx, pressure.ReadSQL); err != nil {
		return fmt.Errorf("reading whether accepting is slow: %w", err)
	}
	tx, err := riverpgxv5.New(pool).GetExecutor().Begin(ctx)
	if err != nil {
		return fmt.Errorf("beginning: %w", err)
	}
	defer func() { _ = tx.Rollback(ctx) }() // If this fails, the connection is closed and the server rolls back.
	params := &riverdriver.JobGetAvailableParams{ClientID: name, Queue: name, MaxAttemptedBy: 1, MaxToLock: 1}
	if _, err := tx.JobGetAvailable(ctx, params); err != nil {
		return fmt.Errorf("fetching jobs: %w", err)
	}
	return nil
}
