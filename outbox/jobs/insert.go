package jobs

import (
	"context"
	"fmt"
	"log/slog"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivertype"
	"go.uber.org/zap"
	"go.uber.org/zap/exp/zapslog"

	"waybill/internal/columns"
	"waybill/internal/jobqueue"
	"waybill/internal/notify"
	"waybill/outbox/internal/txn"
)

// silentDriver keeps River from sending its insert notifications, which are part of the transaction. [InsertParams]
// notifies the workers after the commit instead.
type silentDriver struct{ *riverpgxv5.Driver }

func (silentDriver) SupportsListenNotify() bool { return false }

// NewInserter returns a River client that only inserts jobs.
func NewInserter(db *pgxpool.Pool, logger *zap.Logger) (*river.Client[pgx.Tx], error) {
	return river.NewClient(silentDriver{riverpgxv5.New(db)}, &river.Config{Logger: Logger(logger), Hooks: []rivertype.Hook{&availableAtFront{}}})
}

// availableAtFront lets a job at the [jobqueue.Front] run at once. River would leave any job that has a time to its scheduler.
type availableAtFront struct{ river.HookDefaults }

// InsertBegin implements [rivertype.HookInsertBegin].
func (*availableAtFront) InsertBegin(_ context.Context, params *rivertype.JobInsertParams) error {
	if params.ScheduledAt != nil && jobqueue.AtFront(*params.ScheduledAt) {
		params.State = rivertype.JobStateAvailable
	}
	return nil
}

// Logger adapts a zap logger for River.
func Logger(logger *zap.Logger) *slog.Logger {
	return slog.New(zapslog.NewHandler(logger.Core(), zapslog.WithName("river")))
}

// Insert enqueues jobs in the caller's transaction.
func Insert[T river.JobArgs](ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], jobs []T) error {
	return InsertParams(ctx, tx, client, columns.Values(jobs, func(job *T) river.InsertManyParams { return river.InsertManyParams{Args: *job} }))
}

// InsertParams is Insert for jobs with their own queue or priority.
func InsertParams(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], jobs []river.InsertManyParams) error {
	for batch := range slices.Chunk(jobs, batchSize) {
		inserted, err := client.InsertManyTx(ctx, datingTx{tx}, batch)
		if err != nil {
			return fmt.Errorf("inserting %d jobs: %w", len(batch), err)
		}
		for _, result := range inserted {
			if !result.UniqueSkippedAsDuplicate {
				txn.Notify(ctx, notify.JobsChannel, result.Job.Queue)
			}
		}
	}
	return nil
}

// datingTx applies [jobqueue.DateNewJobs] to the statement with which River inserts jobs.
type datingTx struct{ pgx.Tx }

// Query implements [pgx.Tx].
func (t datingTx) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	sql, err := jobqueue.Edited(sql, jobqueue.DateNewJobs)
	if err != nil {
		return nil, err
	}
	return t.Tx.Query(ctx, sql, args...)
}

// QueueDelete deletes finished jobs in the batch that stores their results. Letting River complete and
// later delete them costs about 10% more database time per label.
func QueueDelete(batch *pgx.Batch, ids []int64) {
	if len(ids) > 0 {
		batch.Queue(`DELETE FROM river_job USING unnest($1::bigint[]) AS done (id) WHERE `+jobqueue.MatchJob("done.id"), ids)
	}
}
