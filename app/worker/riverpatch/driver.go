// Package riverpatch changes how River's pgx driver finds and fetches jobs, and several of its queries. It is the only
// code that depends on riverdriver, which River does not keep stable. No option, hook or middleware reaches these parts.
// The tests fail if River stops calling an override, or no longer needs one.
package riverpatch

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivertype"

	"waybill/internal/jobqueue"
	"waybill/internal/position"
)

// Driver is River's pgx driver with the overrides below.
type Driver struct {
	riverdriver.Driver[pgx.Tx]

	watcher  *watcher
	executor executor
	stop     context.CancelFunc
}

// Scheduler decides when jobs are fetched from a queue, and how many. It calls fetch once, with a limit from 1 to room,
// unless it fails first. It must stop waiting when ctx ends.
type Scheduler func(ctx context.Context, queue string, room int, fetch func(limit int) ([]*rivertype.JobRow, error)) error

// New returns a driver on pool, for a client with the given queues. The client must not be PollOnly, and needs
// [Driver.Watch] to find jobs promptly.
func New(pool *pgxpool.Pool, queues []string, scheduler Scheduler, now func() time.Time) Driver {
	driver := riverpgxv5.New(pool)
	w := newWatcher(pool, queues, position.New(pool, jobqueue.Queue(queues), now), driver.GetListener(&riverdriver.GetListenenerParams{}))
	running, stop := context.WithCancel(context.Background()) //nolint:forbidigo // It is only a signal, and no query uses it.
	return Driver{Driver: driver, watcher: w, stop: stop, executor: executor{
		Executor: driver.GetExecutor(), fetching: fetchPatch.executor(pool, pool), finishing: finishPatch.executor(pool, pool),
		pool: pool, watcher: w, scheduler: scheduler, running: running,
	}}
}

// StopWaiting makes every fetch that waits for the scheduler, now or later, return no jobs. Call it before stopping the
// client, because River lets a fetch finish first. A fetch whose query has begun is not interrupted, so no job is stranded.
func (d Driver) StopWaiting() { d.stop() }

// DeadRows returns about how many finished jobs an old snapshot keeps in the queues, or 0 if they are few.
func (d Driver) DeadRows() int { return d.watcher.tracker.DeadRows() }

// GetListener implements [riverdriver.Driver].
func (d Driver) GetListener(*riverdriver.GetListenenerParams) riverdriver.Listener { return d.watcher }

// SupportsListenNotify keeps River from sending notifications, which would fail its scheduler's transaction while the
// server's notification queue is full. The watcher does not listen to River's channels anyway.
func (Driver) SupportsListenNotify() bool { return false }

// GetExecutor implements [riverdriver.Driver].
func (d Driver) GetExecutor() riverdriver.Executor { return d.executor }

type executor struct {
	riverdriver.Executor

	// These run the two statements that every job needs.
	fetching, finishing riverdriver.Executor

	pool      *pgxpool.Pool
	watcher   *watcher
	scheduler Scheduler

	// running ends with [Driver.StopWaiting].
	running context.Context
}

// JobGetAvailable fetches as the scheduler allows. River cannot resize a running queue, and a job that waited after it
// was fetched would hold its worker and run down its timeout.
func (e executor) JobGetAvailable(
	ctx context.Context, asked *riverdriver.JobGetAvailableParams,
) (fetched *riverdriver.JobGetAvailableResult, err error) {
	ctx = jobqueue.WithTracker(ctx, e.watcher.tracker)
	waiting, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(e.running, cancel)()
	params, queried := *asked, false
	err = e.scheduler(waiting, asked.Queue, asked.MaxToLock, func(limit int) ([]*rivertype.JobRow, error) {
		params.MaxToLock, queried = limit, true
		if fetched, err = e.fetching.JobGetAvailable(ctx, &params); err != nil {
			return nil, err
		}
		if len(fetched.Jobs) == limit && limit < asked.MaxToLock {
			e.watcher.wake(asked.Queue) // River takes a short result to mean that the queue is empty.
		}
		return fetched.Jobs, nil
	})
	if !queried && e.running.Err() != nil {
		return &riverdriver.JobGetAvailableResult{}, nil
	}
	return fetched, err
}

// JobSetStateIfRunningMany also asks for a poll, because a job that is postponed briefly becomes available without a notification.
func (e executor) JobSetStateIfRunningMany(
	ctx context.Context, params *riverdriver.JobSetStateIfRunningManyParams,
) ([]*rivertype.JobRow, error) {
	if slices.Contains(params.State, rivertype.JobStateAvailable) {
		defer e.watcher.stir()
	}
	return e.finishing.JobSetStateIfRunningMany(ctx, params)
}

// JobGetCancelRequested reports no cancellations, because aborting a carrier call leaves its purchase
// in doubt. Middleware could ignore them, but the poll would remain: it runs every two seconds, is not
// configurable, and is quadratic in the number of running jobs.
func (executor) JobGetCancelRequested(context.Context, *riverdriver.JobGetCancelRequestedParams) ([]int64, error) {
	return nil, nil
}

// LeaderResign omits the notification that River's statement sends regardless of [Driver.SupportsListenNotify].
func (e executor) LeaderResign(ctx context.Context, term *riverdriver.LeaderResignParams) (bool, error) {
	tag, err := e.pool.Exec(ctx, `DELETE FROM river_leader WHERE leader_id = $1 AND elected_at = $2`, term.LeaderID, term.ElectedAt)
	return tag.RowsAffected() > 0, err
}

// Begin implements [riverdriver.Executor]. River's scheduler runs in such a transaction.
func (e executor) Begin(ctx context.Context) (riverdriver.ExecutorTx, error) {
	tx, err := e.Executor.Begin(ctx)
	if err != nil {
		return nil, err
	}
	return executorTx{ExecutorTx: tx, pool: e.pool}, nil
}

type executorTx struct {
	riverdriver.ExecutorTx

	pool *pgxpool.Pool
}

// JobSchedule takes linear time, whatever the table's statistics are. River's own plan can be quadratic, and then exceeds
// the scheduler's timeout at a few thousand jobs.
func (e executorTx) JobSchedule(ctx context.Context, params *riverdriver.JobScheduleParams) ([]*riverdriver.JobScheduleResult, error) {
	return schedulePatch.executor(e.pool, riverpgxv5.New(e.pool).UnwrapTx(e.ExecutorTx)).JobSchedule(ctx, params)
}
