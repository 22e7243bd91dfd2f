// Package riverpatch changes four queries of River's pgx driver. It is the only code that depends on
// riverdriver, which River does not keep stable. No option, hook or middleware reaches these queries.
// The tests fail if River stops calling an override, or no longer needs one.
package riverpatch

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"

	"waybill/outbox"
)

// Driver is River's pgx driver with the overrides below.
type Driver struct {
	riverdriver.Driver[pgx.Tx]
	backlog  *backlog
	throttle Throttle
}

// New returns a driver on pool.
func New(pool *pgxpool.Pool) Driver {
	return Driver{Driver: riverpgxv5.New(pool), backlog: &backlog{db: pool}}
}

// WithThrottle returns a driver that fetches bulk purchases only as t allows.
func (d Driver) WithThrottle(t Throttle) Driver {
	d.throttle = t
	return d
}

// GetExecutor implements [riverdriver.Driver].
func (d Driver) GetExecutor() riverdriver.Executor {
	return executor{d.Driver.GetExecutor(), d.backlog, d.throttle}
}

type executor struct {
	riverdriver.Executor
	backlog  *backlog
	throttle Throttle
}

// JobGetAvailable skips the locking fetch for empty queues. A longer FetchPollInterval would add
// latency instead, and LISTEN/NOTIFY serialises commits.
func (e executor) JobGetAvailable(
	ctx context.Context, params *riverdriver.JobGetAvailableParams,
) (*riverdriver.JobGetAvailableResult, error) {
	if has, err := e.backlog.has(ctx, params.Queue); !has || err != nil {
		return new(riverdriver.JobGetAvailableResult), err
	}
	fetch := e.Executor.JobGetAvailable
	if e.throttle != nil && strings.HasPrefix(params.Queue, outbox.SharedQueue) {
		fetch = e.fetchThrottled
	}
	fetched, err := fetch(ctx, params)
	if err == nil && len(fetched.Jobs) == 0 {
		e.backlog.emptied(params.Queue)
	}
	return fetched, err
}

// JobGetCancelRequested reports no cancellations, because aborting a carrier call leaves its purchase
// in doubt. Middleware could ignore them, but the poll would remain: it runs every two seconds, is not
// configurable, and is quadratic in the number of running jobs.
func (executor) JobGetCancelRequested(context.Context, *riverdriver.JobGetCancelRequestedParams) ([]int64, error) {
	return nil, nil
}

// Begin implements [riverdriver.Executor].
func (e executor) Begin(ctx context.Context) (riverdriver.ExecutorTx, error) {
	tx, err := e.Executor.Begin(ctx)
	return executorTx{tx}, err
}

type executorTx struct{ riverdriver.ExecutorTx }

// JobSchedule disables nested loops for its transaction. After an outage, stale statistics make Postgres
// choose a quadratic plan, which exceeds River's 30 s timeout at about 5,000 jobs. Setting this on the
// pool would also affect River's other queries, and does not work through a transaction pooler.
func (e executorTx) JobSchedule(
	ctx context.Context, params *riverdriver.JobScheduleParams,
) ([]*riverdriver.JobScheduleResult, error) {
	if err := e.Exec(ctx, `SET LOCAL enable_nestloop = off`); err != nil {
		return nil, fmt.Errorf("disabling nested loops: %w", err)
	}
	return e.ExecutorTx.JobSchedule(ctx, params)
}
