package worker

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
)

// driver is River's own, but for three statements.
type driver struct {
	riverdriver.Driver[pgx.Tx]
	backlog *backlog
}

func newDriver(pool *pgxpool.Pool) driver { return driver{riverpgxv5.New(pool), &backlog{db: pool}} }

// GetExecutor implements [riverdriver.Driver].
func (d driver) GetExecutor() riverdriver.Executor {
	return executor{d.Driver.GetExecutor(), d.backlog}
}

type executor struct {
	riverdriver.Executor
	backlog *backlog
}

// JobGetAvailable implements [riverdriver.Executor]: it fetches only from a queue that has jobs.
func (e executor) JobGetAvailable(
	ctx context.Context, params *riverdriver.JobGetAvailableParams,
) (*riverdriver.JobGetAvailableResult, error) {
	if has, err := e.backlog.has(ctx, params.Queue); !has || err != nil {
		return new(riverdriver.JobGetAvailableResult), err
	}
	fetched, err := e.Executor.JobGetAvailable(ctx, params)
	if err == nil && len(fetched.Jobs) == 0 {
		e.backlog.emptied(params.Queue)
	}
	return fetched, err //nolint:wrapcheck // As River's own.
}

// JobGetCancelRequested implements [riverdriver.Executor]: of the running jobs none is to be cancelled. A call to a
// carrier that is broken off may have bought a label, or not, and whoever wants none can void it. To ask costs time, too:
// every two seconds, with every job that runs, for Postgres to compare with every other.
func (executor) JobGetCancelRequested(context.Context, *riverdriver.JobGetCancelRequestedParams) ([]int64, error) {
	return nil, nil
}

// Begin implements [riverdriver.Executor].
func (e executor) Begin(ctx context.Context) (riverdriver.ExecutorTx, error) {
	tx, err := e.Executor.Begin(ctx)
	return executorTx{tx}, err
}

type executorTx struct{ riverdriver.ExecutorTx }

// JobSchedule implements [riverdriver.Executor]: it makes the jobs available whose time has come. After a carrier's outage
// that is all that was ordered in it, by a moment ago none, so that Postgres expects none and compares each with every other:
// five thousand take longer than the half a minute that River gives them, again and again.
func (e executorTx) JobSchedule(
	ctx context.Context, params *riverdriver.JobScheduleParams,
) ([]*riverdriver.JobScheduleResult, error) {
	if err := e.Exec(ctx, `SET LOCAL enable_nestloop = off`); err != nil {
		return nil, fmt.Errorf("having jobs joined by hash: %w", err)
	}
	return e.ExecutorTx.JobSchedule(ctx, params)
}
