package riverpatch

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/internal/loop"
	"waybill/internal/notify"
	"waybill/test/testdb"
)

// upTo is a Scheduler that never waits, and allows n jobs per fetch.
func upTo(n int) Scheduler {
	return func(_ context.Context, _ string, room int, fetch func(int) ([]*rivertype.JobRow, error)) error {
		_, err := fetch(min(n, room))
		return err
	}
}

type quickJob struct{}

func (quickJob) Kind() string { return "quick" }

// rig is a River client that never polls by itself. Its test decides which part of the watcher runs.
type rig struct {
	t      *testing.T
	db     *pgxpool.Pool
	driver Driver
	worked chan struct{}
}

func newRig(t *testing.T) *rig {
	t.Helper()
	r := &rig{t: t, db: testdb.New(t), worked: make(chan struct{}, 100)}
	fetched := loop.NewSignal()
	r.driver = newDriver(r.db, func(ctx context.Context, queue string, room int, fetch func(int) ([]*rivertype.JobRow, error)) error {
		defer fetched.Raise()
		return upTo(2)(ctx, queue, room, fetch)
	})
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(func(context.Context, *river.Job[quickJob]) error {
		r.worked <- struct{}{}
		return nil
	}))
	client, err := river.NewClient(r.driver, &river.Config{
		TestOnly: true, Workers: workers, Logger: slog.New(slog.DiscardHandler), FetchCooldown: river.FetchCooldownMin, FetchPollInterval: time.Hour,
		Queues: map[string]river.QueueConfig{"labels": {MaxWorkers: 100}},
	})
	require.NoError(t, err)
	require.NoError(t, client.Start(t.Context()))
	t.Cleanup(func() { <-client.Stopped() })
	<-fetched // River fetches once when it starts.
	return r
}

func (r *rig) run(part func(context.Context)) {
	var running sync.WaitGroup
	running.Go(func() { part(r.t.Context()) })
	r.t.Cleanup(running.Wait)
}

func (r *rig) insert(n int) {
	testdb.Exec(r.t, r.db, `
		INSERT INTO river_job (state, args, kind, max_attempts, queue) SELECT 'available', '{}', 'quick', 100, 'labels' FROM generate_series(1, $1)`, n)
}

func (r *rig) await(n int) {
	r.t.Helper()
	require.Eventually(r.t, func() bool { return len(r.worked) == n }, time.Minute, 5*time.Millisecond)
}

func (r *rig) awaitListening() {
	r.t.Helper()
	require.Eventually(r.t, r.driver.watcher.listening.Load, time.Minute, 5*time.Millisecond)
}

func TestOneNotificationStartsAllJobsWithoutAPoll(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.run(func(ctx context.Context) { r.driver.watcher.listen(ctx, zaptest.NewLogger(t)) })
	r.awaitListening()
	r.insert(7)
	testdb.Exec(t, r.db, `SELECT pg_notify($1, 'labels')`, notify.JobsChannel)
	r.await(7)
}

func TestJobsWithoutANotificationAreFound(t *testing.T) {
	t.Parallel()
	for name, listen := range map[string]bool{"BehindAPooler": false, "FromAnEarlierRelease": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			r.run(func(ctx context.Context) { r.driver.Watch(ctx, listen, zaptest.NewLogger(t)) })
			if listen {
				r.awaitListening()
			}
			r.insert(3)
			r.await(3)
			require.Equal(t, listen, r.driver.watcher.listening.Load())
		})
	}
}

func TestListeningResumesAfterALostConnection(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.run(func(ctx context.Context) { r.driver.watcher.listen(ctx, zaptest.NewLogger(t)) })
	r.awaitListening()
	const listeners = ` FROM pg_stat_activity WHERE datname = current_database() AND query = 'LISTEN ` + notify.JobsChannel + `'`
	var lost int
	require.NoError(t, r.db.QueryRow(t.Context(), `SELECT pid, pg_terminate_backend(pid)`+listeners).Scan(&lost, nil))
	require.Eventually(t, func() bool {
		return r.db.QueryRow(t.Context(), `SELECT pid`+listeners+` AND pid <> $1`, lost).Scan(nil) == nil
	}, time.Minute, 20*time.Millisecond)
}

func newDriver(db *pgxpool.Pool, scheduler Scheduler) Driver {
	return New(db, []string{river.QueueDefault, "labels"}, scheduler, time.Now)
}
