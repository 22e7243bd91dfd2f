package riverpatch

import (
	"slices"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/riverqueue/river/rivertype"
	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// A connection keeps its plans while the queue grows, until Postgres next analyses it. No plan may then read the queue.
func TestNoFetchReadsTheBacklog(t *testing.T) {
	t.Parallel()
	const maxBuffers = 50
	const addJobs = `
		INSERT INTO river_job (state, args, kind, max_attempts, queue, finalized_at)
		SELECT $1::river_job_state, '{}', 'buy_label', 100, 'labels', CASE WHEN $1 = 'completed' THEN now() END FROM generate_series(1, $2)`

	// costliest returns the plan that uses the most buffers, among those that were made before a backlog.
	costliest := func(t *testing.T, driver func(*pgxpool.Pool) riverdriver.Driver[pgx.Tx], finished int, statistics ...string) (worst testdb.Plan) {
		t.Helper()
		url := testdb.URL(t)
		db := testdb.Pool(t, url)
		testdb.Exec(t, db, `ALTER TABLE river_job SET (autovacuum_enabled = off)`)
		testdb.Exec(t, db, addJobs, "completed", finished)
		for _, sql := range statistics {
			testdb.Exec(t, db, sql)
		}
		pool, plans := testdb.Explained(t, url)
		e := driver(pool).GetExecutor()
		for _, jobs := range []int{1, 1, 1, 1, 1, 1, 1, 5000} {
			testdb.Exec(t, db, addJobs, "available", jobs)
			plans()
			queues, err := busyQueues(t.Context(), pool, []string{"labels", "webhooks"}, nil)
			require.NoError(t, err)
			require.Equal(t, []string{"labels"}, queues)
			fetched, err := e.JobGetAvailable(t.Context(), &riverdriver.JobGetAvailableParams{ClientID: "test", Queue: "labels", MaxAttemptedBy: 1, MaxToLock: 1})
			require.NoError(t, err)
			require.Len(t, fetched.Jobs, 1)
			require.Equal(t, rivertype.JobStateRetryable, finish(t, e, fetched.Jobs[0].ID, rivertype.JobStateRetryable, nil).State)
			require.Equal(t, rivertype.JobStateRetryable, finish(t, e, fetched.Jobs[0].ID, rivertype.JobStateAvailable, nil).State, "it no longer runs")
		}
		executed := plans()
		require.GreaterOrEqual(t, len(executed), 3)
		return slices.MaxFunc(executed, func(a, b testdb.Plan) int { return a.Buffers - b.Buffers })
	}
	patched := func(pool *pgxpool.Pool) riverdriver.Driver[pgx.Tx] { return newDriver(pool, upTo(1)) }

	for name, tc := range map[string]struct {
		finished   int
		statistics []string
	}{
		"NoStatistics": {},
		"Empty":        {0, []string{`VACUUM ANALYZE river_job`}},
		"Tiny":         {20, []string{`VACUUM ANALYZE river_job`}},
		"Large":        {5000, []string{`VACUUM ANALYZE river_job`}},
		"Emptied":      {5000, []string{`ANALYZE river_job`, `DELETE FROM river_job`, `VACUUM (ANALYZE, TRUNCATE false) river_job`}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			worst := costliest(t, patched, tc.finished, tc.statistics...)
			require.LessOrEqual(t, worst.Buffers, maxBuffers, worst.Text)
		})
	}
	t.Run("RiverStillNeedsThePatch", func(t *testing.T) {
		t.Parallel()
		plain := func(pool *pgxpool.Pool) riverdriver.Driver[pgx.Tx] { return riverpgxv5.New(pool) }
		require.Greater(t, costliest(t, plain, 0, `VACUUM ANALYZE river_job`).Buffers, maxBuffers)
	})
}
