package riverpatch

import (
	"context"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/riverdriver/riverpgxv5"

	"waybill/internal/bykey"
	"waybill/internal/jobqueue"
)

// patch changes one of River's statements, so that it finds its jobs by key. river_job is empty most of the time, so the
// plans that River would keep read all of it, or compare every job with every other.
type patch struct {
	settings string // in addition to [bykey.Settings]
	edits    []jobqueue.Edit

	// lanes is true if the statement reads from the positions in its context.
	lanes bool
}

var (
	fetchPatch = patch{settings: bykey.NoBitmaps, lanes: true, edits: []jobqueue.Edit{joinByKey("locked_jobs.id")}}

	// finishPatch has each batch of results planned anew, because the best plan depends on the number of its jobs.
	finishPatch = patch{settings: bykey.Replan, edits: []jobqueue.Edit{
		joinByKey("job_input.id"),
		joinByKey("not_updated.id"),
		{Old: "THEN job_input.scheduled_at", New: "THEN " + jobqueue.Key("job_input.scheduled_at")},
	}}

	schedulePatch = patch{edits: []jobqueue.Edit{
		joinByKey("job_updates.id"),
		{Old: "\nSET\n", New: "\nSET scheduled_at = " + jobqueue.Key("river_job.scheduled_at") + ",\n"},
	}}
)

func joinByKey(id string) jobqueue.Edit {
	return jobqueue.Edit{Old: "river_job.id = " + id, New: jobqueue.MatchJob(id)}
}

// executor returns an executor that runs the patched statement on db, which is pool or one of its transactions.
// It supports only the method that sends that statement.
func (p patch) executor(pool *pgxpool.Pool, db bykey.Batcher) riverdriver.Executor {
	return riverpgxv5.New(pool).UnwrapExecutor(patchedQueries{patch: p, db: db, config: pool.Config()})
}

// patchedQueries poses as a transaction, because River's executor accepts nothing else in place of a pool.
type patchedQueries struct {
	pgx.Tx

	patch  patch
	db     bykey.Batcher
	config *pgxpool.Config
}

// Config tells River how the pool encodes parameters.
func (q patchedQueries) Config() *pgxpool.Config { return q.config }

// Query implements [pgx.Tx].
func (q patchedQueries) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	sql, err := jobqueue.Edited(sql, q.patch.edits...)
	if from := jobqueue.PositionsIn(ctx); err == nil && q.patch.lanes && from != nil {
		sql, args, err = fromPositions(sql, args, from)
	}
	if err != nil {
		return nil, err
	}
	return bykey.QueryUnder(ctx, q.db, bykey.Settings+q.patch.settings, sql, args...)
}

// fromPositions makes River's fetch search each lane of its queue in turn, from the lane's position. Postgres reads
// and locks nothing more once it has enough jobs.
func fromPositions(fetch string, args []any, from jobqueue.Positions) (string, []any, error) {
	const queueParameter = 4
	queue, _ := args[queueParameter-1].(string)
	lanes := jobqueue.Ranges(jobqueue.Lanes(queue), from, args...)
	fetch, err := jobqueue.Edited(fetch,
		jobqueue.Edit{Old: "locked_jobs AS (", New: "locked_jobs AS (SELECT job.id FROM " + lanes.As("lane") + ", LATERAL ("},
		jobqueue.Edit{Old: "AND queue = $4::text", New: "AND lane.queue = $4::text AND " + jobqueue.InLane},
		jobqueue.Edit{Old: "SKIP LOCKED", New: "SKIP LOCKED) AS job LIMIT $6::integer"})
	return fetch, lanes.Args(), err
}
