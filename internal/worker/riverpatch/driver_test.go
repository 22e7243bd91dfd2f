package riverpatch

import (
	"testing"

	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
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

	cancelled, err = New(db, upTo(1)).GetExecutor().JobGetCancelRequested(t.Context(), asked)
	require.NoError(t, err)
	require.Empty(t, cancelled)
}

// TestABacklogIsScheduledInOneGo: the jobs of a long outage become available together, however few there were to
// schedule when Postgres last looked.
func TestABacklogIsScheduledInOneGo(t *testing.T) {
	t.Parallel()
	const backlog = 300
	url := testdb.URL(t)
	db := testdb.Pool(t, url)
	testdb.Exec(t, db, `
		INSERT INTO river_job (state, args, kind, max_attempts, queue, unique_key, unique_states)
		SELECT 'available', '{}', 'buy_label', 100, 'labels', int4send(n), B'11110101'
		FROM generate_series(1, $1::integer) AS n;`, backlog)
	testdb.Exec(t, db, `ANALYZE river_job`)
	testdb.Exec(t, db, `UPDATE river_job SET state = 'scheduled'`)

	// schedule makes them available, for a moment, and returns how often River's table was searched for that.
	schedule := func(e riverdriver.Executor) int {
		tx, err := e.Begin(t.Context())
		require.NoError(t, err)
		defer func() { require.NoError(t, tx.Rollback(t.Context())) }()
		searches := func() (n int) {
			require.NoError(t, tx.QueryRow(t.Context(), `
				SELECT idx_scan + seq_scan FROM pg_stat_xact_user_tables WHERE relname = 'river_job'`).Scan(&n))
			return n
		}
		before := searches() // Of the session's last transaction, which may not be counted elsewhere yet.
		made, err := tx.JobSchedule(t.Context(), &riverdriver.JobScheduleParams{Max: 10 * backlog})
		require.NoError(t, err)
		require.Len(t, made, backlog)
		return searches() - before
	}
	require.Greater(t, schedule(riverpgxv5.New(db).GetExecutor()), backlog*backlog, "River compares each with every other")
	require.Less(t, schedule(New(testdb.Pool(t, url), upTo(1)).GetExecutor()), 3*backlog)
}
