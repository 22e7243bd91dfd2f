package riverpatch

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/riverqueue/river"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// TestNoCallIsBrokenOff: whoever cancels a job that runs, in River's own tools say, does not end its call to the carrier.
func TestNoCallIsBrokenOff(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	id := testdb.Value[int64](t, db, `
		INSERT INTO river_job (state, args, kind, max_attempts, queue, attempted_at, metadata)
		VALUES ('running', '{}', 'buy_label', 100, 'labels', now(), '{"cancel_attempted_at": "2026-12-18T12:00:00Z"}')
		RETURNING id`)
	asked := &riverdriver.JobGetCancelRequestedParams{ID: []int64{id}}

	cancelled, err := riverpgxv5.New(db).GetExecutor().JobGetCancelRequested(t.Context(), asked)
	require.NoError(t, err)
	require.Equal(t, []int64{id}, cancelled, "River would end it")

	cancelled, err = newDriver(db, upTo(1)).GetExecutor().JobGetCancelRequested(t.Context(), asked)
	require.NoError(t, err)
	require.Empty(t, cancelled)
}

// finish stores the result of a running job, as River's completer does.
func finish(t *testing.T, e riverdriver.Executor, id int64, state rivertype.JobState, at *time.Time) *rivertype.JobRow {
	t.Helper()
	ended, err := e.JobSetStateIfRunningMany(t.Context(), &riverdriver.JobSetStateIfRunningManyParams{
		ID: []int64{id}, State: []rivertype.JobState{state}, Attempt: []*int{nil}, ErrData: [][]byte{nil},
		FinalizedAt: make([]*time.Time, 1), MetadataDoMerge: []bool{false}, MetadataUpdates: [][]byte{nil}, ScheduledAt: []*time.Time{at},
	})
	require.NoError(t, err)
	require.Len(t, ended, 1)
	return ended[0]
}

const addRunningJob = `
	INSERT INTO river_job (state, args, kind, max_attempts, queue, attempted_at) VALUES ('running', '{}', 'buy_label', 100, 'labels', now())
	RETURNING id`

func TestAPollFollowsAPostponedJob(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	driver := newDriver(db, upTo(1))
	finish(t, driver.GetExecutor(), testdb.Value[int64](t, db, addRunningJob), rivertype.JobStateScheduled, new(time.Now().Add(time.Hour)))
	require.Empty(t, driver.watcher.stirred, "the job is not available")
	finish(t, driver.GetExecutor(), testdb.Value[int64](t, db, addRunningJob), rivertype.JobStateAvailable, new(time.Now()))
	require.Len(t, driver.watcher.stirred, 1)
}

// River's own notifications are part of its transactions. If the first failed, no retry would ever run. If the second
// failed, the other workers would have no leader until the term expired.
func TestRiverSchedulesAndResignsWithoutNotifications(t *testing.T) {
	t.Parallel()
	db := testdb.Pool(t, testdb.URL(t))
	testdb.BreakNotifications(t, db)
	testdb.Exec(t, db, `INSERT INTO river_job (state, args, kind, max_attempts, queue) VALUES ('retryable', '{}', 'blocking', 100, 'unserved')`)
	workers := river.NewWorkers()
	river.AddWorker(workers, river.WorkFunc(func(context.Context, *river.Job[blockingJob]) error { return nil }))
	client, err := river.NewClient(newDriver(db, upTo(1)), &river.Config{
		TestOnly: true, Workers: workers, Logger: slog.New(slog.DiscardHandler),
		Queues: map[string]river.QueueConfig{river.QueueDefault: {MaxWorkers: 1}},
	})
	require.NoError(t, err)
	require.NoError(t, client.Start(t.Context()))
	t.Cleanup(func() { <-client.Stopped() })

	require.Eventually(t, func() bool {
		return testdb.Value[string](t, db, `SELECT state::text FROM river_job`) == "available"
	}, 30*time.Second, 20*time.Millisecond)
	require.NoError(t, client.Stop(t.Context()))
	require.Zero(t, testdb.Value[int](t, db, `SELECT count(*) FROM river_leader`))
}

func TestOnlyTheCurrentLeaderResigns(t *testing.T) {
	t.Parallel()
	e := newDriver(testdb.New(t), upTo(1)).GetExecutor()
	term, err := e.LeaderAttemptElect(t.Context(), &riverdriver.LeaderElectParams{LeaderID: "first", TTL: time.Minute})
	require.NoError(t, err)
	resign := func(id string, electedAt time.Time) bool {
		resigned, err := e.LeaderResign(t.Context(), &riverdriver.LeaderResignParams{LeaderID: id, ElectedAt: electedAt})
		require.NoError(t, err)
		return resigned
	}
	require.False(t, resign("second", term.ElectedAt))
	require.False(t, resign("first", term.ElectedAt.Add(-time.Second)))
	require.True(t, resign("first", term.ElectedAt))
}

func TestStopWaitingEndsAWaitButNoQuery(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	testdb.Exec(t, db, `INSERT INTO river_job (state, args, kind, max_attempts, queue) VALUES ('available', '{}', 'buy_label', 100, 'labels')`)
	for _, hasTurn := range []bool{false, true} {
		var driver Driver
		driver = newDriver(db, func(ctx context.Context, _ string, room int, fetch func(int) ([]*rivertype.JobRow, error)) error {
			driver.StopWaiting()
			<-ctx.Done()
			if !hasTurn {
				return ctx.Err()
			}
			_, err := fetch(room)
			return err
		})
		fetched, err := driver.GetExecutor().JobGetAvailable(t.Context(),
			&riverdriver.JobGetAvailableParams{ClientID: "worker", MaxAttemptedBy: 1, MaxToLock: 10, Queue: "labels"})
		require.NoError(t, err)
		require.Equal(t, hasTurn, len(fetched.Jobs) == 1)
	}
}
