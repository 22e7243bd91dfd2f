package riverpatch

import (
	"context"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"

	"waybill/internal/bykey"
	"waybill/internal/jobqueue"
)

// joinsByKey changes the joins in the statements that fetch jobs and store their results.
var joinsByKey = strings.NewReplacer(
	"river_job.id = locked_jobs.id", jobqueue.MatchJob("locked_jobs.id"),
	"river_job.id = job_input.id", jobqueue.MatchJob("job_input.id"),
	"river_job.id = not_updated.id", jobqueue.MatchJob("not_updated.id"),
)

// byKey returns an executor whose queries find their jobs by key. river_job is empty most of the time, so the plans that
// River would keep read all of it. The executor supports only the methods that send one query.
func byKey(pool *pgxpool.Pool, settings string) riverdriver.Executor {
	return riverpgxv5.New(pool).UnwrapExecutor(keyedQueries{db: bykey.DB{Pool: pool, Also: settings}, config: pool.Config()})
}

// keyedQueries poses as a transaction, because River's executor accepts nothing else in place of a pool.
type keyedQueries struct {
	pgx.Tx

	db     bykey.DB
	config *pgxpool.Config
}

// Config tells River how the pool encodes parameters.
func (q keyedQueries) Config() *pgxpool.Config { return q.config }

// Query implements [pgx.Tx].
func (q keyedQueries) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	if from := jobqueue.PositionsIn(ctx); from != nil {
		sql, args = fromPositions(sql, args, from)
	}
	return q.db.Query(ctx, joinsByKey.Replace(sql), args...)
}

// fromPositions makes River's fetch search each lane of its queue in turn, from the lane's position. Postgres reads
// and locks nothing more once it has enough jobs.
func fromPositions(fetch string, args []any, from jobqueue.Positions) (string, []any) {
	const queueParameter = 4
	queue, _ := args[queueParameter-1].(string)
	lanes := jobqueue.Ranges(jobqueue.Lanes(queue), from, args...)
	return strings.NewReplacer(
		"locked_jobs AS (", "locked_jobs AS (SELECT job.id FROM "+lanes.As("lane")+", LATERAL (",
		"AND queue = $4::text", "AND lane.queue = $4::text AND "+jobqueue.InLane,
		"SKIP LOCKED", "SKIP LOCKED) AS job LIMIT $6::integer",
	).Replace(fetch), lanes.Args()
}
