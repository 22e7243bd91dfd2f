package riverpatch

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"
	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// addUniqueJobs inserts $2 jobs in the state $1 that are an hour overdue.
const addUniqueJobs = `
	INSERT INTO river_job (state, args, kind, max_attempts, queue, scheduled_at, unique_key, unique_states)
	SELECT $1::river_job_state, '{}', 'buy_label', 100, 'labels', now() - interval '1 hour', uuid_send(gen_random_uuid()), B'11110101'
	FROM generate_series(1, $2)`

// schedule does what one batch of River's scheduler does, and returns the number of jobs.
func schedule(t *testing.T, e riverdriver.Executor) int {
	t.Helper()
	tx, err := e.Begin(t.Context())
	require.NoError(t, err)
	defer func() { _ = tx.Rollback(t.Context()) }()
	scheduled, err := tx.JobSchedule(t.Context(), &riverdriver.JobScheduleParams{Max: 10_000})
	require.NoError(t, err)
	require.NoError(t, tx.Commit(t.Context()))
	return len(scheduled)
}

// planFigure matches the rows and loops of a node, or the rows that it has discarded in each loop.
var planFigure = regexp.MustCompile(`actual rows=([\d.]+) loops=(\d+)|Rows Removed by [^:]+: (\d+)`)

// rowsHandled adds up the rows that the nodes of a plan have returned or discarded. Unlike buffers, this includes
// the comparisons of a join in memory.
func rowsHandled(plan testdb.Plan) int {
	var total, loops float64
	for _, figure := range planFigure.FindAllStringSubmatch(plan.Text, -1) {
		if figure[2] != "" {
			loops, _ = strconv.ParseFloat(figure[2], 64)
		}
		perLoop, _ := strconv.ParseFloat(figure[1]+figure[3], 64)
		total += perLoop * loops
	}
	return int(total)
}

// An outage makes many jobs due together. The scheduler's plan may date from a time when there were none.
func TestSchedulingIsLinear(t *testing.T) {
	t.Parallel()
	const maxPerJob = 60

	// workPerJob returns the rows and buffers that it takes to schedule each job of a backlog.
	workPerJob := func(t *testing.T, driver func(*pgxpool.Pool) riverdriver.Driver[pgx.Tx], backlog, earlier int, statistics string) int {
		t.Helper()
		url := testdb.URL(t)
		db := testdb.Pool(t, url)
		testdb.Exec(t, db, `ALTER TABLE river_job SET (autovacuum_enabled = off)`)
		testdb.Exec(t, db, addUniqueJobs, "available", earlier)
		for sql := range strings.SplitSeq(statistics, ";") {
			testdb.Exec(t, db, sql)
		}
		pool, plans := testdb.Explained(t, url)
		e := driver(pool).GetExecutor()
		for range 7 { // Postgres may keep the plan after five runs.
			require.Zero(t, schedule(t, e))
		}
		testdb.Exec(t, db, addUniqueJobs, "scheduled", backlog)
		plans()
		for left := backlog; left > 0; {
			n := schedule(t, e)
			require.Positive(t, n)
			left -= n
		}
		var work int
		for _, plan := range plans() {
			work += rowsHandled(plan) + plan.Buffers
		}
		require.Greater(t, work, backlog)
		return work / backlog
	}
	patched := func(pool *pgxpool.Pool) riverdriver.Driver[pgx.Tx] { return newDriver(pool, upTo(1)) }
	const analysedEmpty = `DELETE FROM river_job; ANALYZE river_job`

	for name, tc := range map[string]struct {
		backlog, earlier int
		statistics       string
	}{
		"NoStatistics":  {1000, 0, `SELECT`},
		"VacuumedEmpty": {1000, 0, `VACUUM river_job`},
		"AnalysedEmpty": {1000, 3000, analysedEmpty},
		"Tiny":          {1000, 20, `VACUUM ANALYZE river_job`},
		"NoneScheduled": {1000, 3000, `ANALYZE river_job`},
		"TwoBatches":    {15_000, 3000, analysedEmpty},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			require.LessOrEqual(t, workPerJob(t, patched, tc.backlog, tc.earlier, tc.statistics), maxPerJob)
		})
	}
	t.Run("RiverStillNeedsThePatch", func(t *testing.T) {
		t.Parallel()
		plain := func(pool *pgxpool.Pool) riverdriver.Driver[pgx.Tx] { return riverpgxv5.New(pool) }
		require.Greater(t, workPerJob(t, plain, 1000, 0, `VACUUM river_job`), 5*maxPerJob)
	})
}
