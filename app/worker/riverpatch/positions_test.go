package riverpatch

import (
	"slices"
	"testing"
	"time"

	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/internal/jobqueue"
	"waybill/internal/position"
	"waybill/test/testdb"
)

func TestFetchesKeepTheirOrderBehindDeadJobs(t *testing.T) {
	t.Parallel()
	const dead, maxBuffers = 6000, 150
	url := testdb.URL(t)
	db := testdb.Pool(t, url)
	testdb.Exec(t, db, `ALTER TABLE river_job SET (autovacuum_enabled = off)`)
	testdb.HoldSnapshot(t, db)
	add := func(kind string, priority int, at time.Time, n int) {
		testdb.Exec(t, db, `
			INSERT INTO river_job (state, args, kind, max_attempts, queue, priority, scheduled_at)
			SELECT 'available', '{}', $1, 100, 'labels', $2, $3::timestamptz + random() * interval '1 second' FROM generate_series(1, $4)`,
			kind, priority, at, n)
	}
	ago := func(minutes int) time.Time { return time.Now().Add(-time.Duration(minutes) * time.Minute) }
	add("finished", 1, ago(60), dead)
	add("finished", 2, ago(60), dead)
	add("finished", 2, jobqueue.Front(ago(60)), dead)
	testdb.Exec(t, db, `DELETE FROM river_job`)

	add("low", 3, ago(50), 1)
	add("newer", 2, ago(10), 2000)
	add("older", 2, ago(20), 1)
	add("released by 0.7.0", 2, time.Unix(-1, 0), 1)
	add("released", 2, jobqueue.Front(ago(1)), 1)
	add("high", 1, ago(1), 1)
	add("not due", 1, ago(-60), 1)

	pool, plans := testdb.Explained(t, url)
	var skipped time.Duration
	driver := New(pool, []string{"labels", "webhooks"}, upTo(5000), func() time.Time { return time.Now().Add(skipped) })
	fetch := func(most int) (kinds []string) {
		fetched, err := driver.GetExecutor().JobGetAvailable(t.Context(),
			&riverdriver.JobGetAvailableParams{ClientID: "test", Queue: "labels", MaxAttemptedBy: 1, MaxToLock: most})
		require.NoError(t, err)
		slices.SortFunc(fetched.Jobs, func(a, b *rivertype.JobRow) int { return int(b.ID - a.ID) })
		for _, job := range fetched.Jobs {
			kinds = append(kinds, job.Kind)
		}
		return kinds
	}
	busy := func() []string {
		queues, err := busyQueues(t.Context(), pool, driver.watcher.queues, driver.watcher.tracker.Positions())
		require.NoError(t, err)
		return queues
	}
	costliest := func() int {
		return slices.MaxFunc(plans(), func(a, b testdb.Plan) int { return a.Buffers - b.Buffers }).Buffers
	}
	require.Equal(t, []string{"labels"}, busy())
	require.Greater(t, costliest(), dead/2, "without positions")

	require.NoError(t, driver.watcher.tracker.Advance(t.Context()))
	require.InEpsilon(t, 3*dead, driver.DeadRows(), 0.1)
	plans()
	require.Equal(t, []string{"labels"}, busy())
	require.Equal(t, []string{"high"}, fetch(1))
	require.Equal(t, []string{"released", "released by 0.7.0", "older"}, fetch(3))
	require.Equal(t, []string{"newer"}, fetch(1))
	require.LessOrEqual(t, costliest(), maxBuffers)
	require.Equal(t, 4+1, testdb.Value[int](t, db, `SELECT count(*) FROM river_job WHERE xmax <> 0 OR state = 'running'`), "nothing else was locked")

	require.Equal(t, []string{"newer", "low"}, slices.Compact(fetch(5000)))
	testdb.Exec(t, db, `DELETE FROM river_job`)
	require.NoError(t, driver.watcher.tracker.Advance(t.Context()))
	add("retried", 2, ago(30), 1)
	require.Empty(t, busy())
	skipped = time.Minute
	require.NoError(t, driver.watcher.tracker.Advance(t.Context()))
	require.Equal(t, []string{"labels"}, busy())
	require.Equal(t, []string{"retried"}, fetch(10))
}

// River takes a postponed job's time from the worker's clock, and may store it or act on it much later.
func TestPostponedJobsDoNotReturnBehindThePosition(t *testing.T) {
	t.Parallel()
	db := testdb.Pool(t, testdb.URL(t))
	testdb.HoldSnapshot(t, db)
	testdb.Exec(t, db, addUniqueJobs, "available", position.Cheap)
	testdb.Exec(t, db, `DELETE FROM river_job`)
	driver := newDriver(db, upTo(10))
	require.NoError(t, driver.watcher.tracker.Advance(t.Context()))
	require.NotNil(t, driver.watcher.tracker.Positions())
	e := driver.GetExecutor()
	fetch := func() int {
		fetched, err := e.JobGetAvailable(t.Context(), &riverdriver.JobGetAvailableParams{ClientID: "test", Queue: "labels", MaxAttemptedBy: 1, MaxToLock: 10})
		require.NoError(t, err)
		return len(fetched.Jobs)
	}

	id := testdb.Value[int64](t, db, addRunningJob)
	finish(t, e, id, rivertype.JobStateAvailable, new(time.Now().Add(-time.Minute)))
	require.Equal(t, 1, fetch(), "a snooze that was stored late")

	testdb.Exec(t, db, addUniqueJobs, "retryable", 1)
	require.Equal(t, 1, schedule(t, e))
	require.Equal(t, 1, fetch(), "a retry that was scheduled late")

	later := time.Now().Add(time.Hour).Truncate(time.Second)
	require.WithinDuration(t, later, finish(t, e, testdb.Value[int64](t, db, addRunningJob), rivertype.JobStateScheduled, &later).ScheduledAt, 0)
	tx, err := e.Begin(t.Context())
	require.NoError(t, err)
	defer func() { require.NoError(t, tx.Rollback(t.Context())) }()
	early, err := tx.JobSchedule(t.Context(), &riverdriver.JobScheduleParams{Max: 10, Now: &later})
	require.NoError(t, err)
	require.WithinDuration(t, later, early[0].Job.ScheduledAt, 0, "a job that is made available early keeps its time")
}
