package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/riverqueue/river"

	"waybill/internal/jobqueue"
	"waybill/internal/position"
	"waybill/outbox/internal/txn"
	"waybill/outbox/problem"
)

// Requeuer restores jobs that are missing or abandoned. Any number may run at once.
type Requeuer struct {
	Txn    txn.Runner
	Client *river.Client[pgx.Tx]
	Leases Leases
}

// grace is the minimum age of work that is checked for a missing job.
const grace = "5 seconds"

const batchSize = 1000

// maxReplaced is the most missing jobs of one kind that a pass replaces. It is large, because passes are rare
// during a backlog.
const maxReplaced = 100 * batchSize

// jobIntent is the intent id in job j, or NULL if the arguments are malformed.
const jobIntent = `CASE
	WHEN j.args ->> 'intent_id' ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$'
	THEN (j.args ->> 'intent_id')::uuid
END`

// runSteps adds up the steps' counts. A failed step stops the others only if the database is unreachable.
func runSteps(ctx context.Context, steps ...func(context.Context) (int, error)) (total int, err error) {
	for _, step := range steps {
		n, failed := step(ctx)
		total, err = total+n, errors.Join(err, failed)
		if _, answered := errors.AsType[*pgconn.PgError](failed); errors.Is(failed, problem.ErrUnavailable) && !answered {
			break
		}
	}
	return total, err
}

// ReviveAbandoned releases running jobs whose lease has expired, sooner than River's rescuer would.
// The lease fences off the earlier attempt if it is only stalled.
func (r Requeuer) ReviveAbandoned(ctx context.Context) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, position.ScanTimeout)
	defer cancel()
	var n int
	err := r.Txn.ForScans().InTx(ctx, "revive", func(ctx context.Context, tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, `
			UPDATE river_job AS j
			SET `+makeDue+`
			WHERE ctid = ANY (ARRAY(
				SELECT j.ctid
				FROM river_job AS j
				CROSS JOIN LATERAL (
					SELECT * FROM label_intents AS i
					WHERE i.intent_id = `+jobIntent+` LIMIT 1
				) AS i
				CROSS JOIN LATERAL (
					SELECT * FROM idempotency_keys AS k
					WHERE k.caller_id = i.caller_id AND k.idem_key = i.idem_key LIMIT 1
				) AS k
				WHERE j.state = 'running' AND j.kind = $1
					-- What no lease can have ended of is not worth a look at its intent.
					AND j.attempted_at < now() - make_interval(secs => $5)
					AND j.attempted_at < now() - make_interval(
						secs => coalesce(($2::jsonb ->> i.carrier)::float8, $3))
					AND i.state IN ('pending', 'in_doubt')
					AND (k.locked_until IS NULL OR k.locked_until <= now())
				ORDER BY j.id
				LIMIT $4
				FOR UPDATE OF j SKIP LOCKED
			))`,
			BuyLabel{}.Kind(), r.Leases.JSON(), r.Leases.Default.Seconds(), batchSize, slices.Min(r.Leases.all()).Seconds())
		if err != nil {
			return err
		}
		ofLabels, err := r.reviveForLabels(ctx, tx)
		if err != nil {
			return err
		}
		stranded, err := freeStranded(ctx, tx)
		if err != nil {
			return err
		}
		misdated, err := freeMisdated(ctx, tx)
		n = int(tag.RowsAffected()) + ofLabels + stranded + misdated
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("reviving abandoned jobs: %w", err)
	}
	return n, nil
}

// reviveForLabels releases the jobs other than purchases, which time out after the longest lease.
func (r Requeuer) reviveForLabels(ctx context.Context, tx pgx.Tx) (int, error) {
	return wake(ctx, tx, makeDue, `
		state = 'running' AND kind = ANY ($1)
			AND attempted_at < now() - make_interval(secs => $2) - $3::interval`,
		slices.DeleteFunc(slices.Clone(Kinds), func(kind string) bool { return kind == BuyLabel{}.Kind() }),
		slices.Max(r.Leases.all()).Seconds(), grace)
}

// riverAhead exceeds the five seconds by which River makes scheduled jobs available early.
const riverAhead = "10 seconds"

// unserved is the time after which a queue is assumed to have no worker.
const unserved = "1 hour"

// freeStranded releases available jobs that no worker would fetch: those dated in the future after a
// clock change, and those in the queue of a carrier that is no longer configured.
func freeStranded(ctx context.Context, tx pgx.Tx) (int, error) {
	return wake(ctx, tx, makeDue+`, queue = CASE WHEN j.scheduled_at > now() THEN j.queue ELSE $3 END`, `
		state = 'available' AND (
			scheduled_at > now() + $1::interval
			OR scheduled_at < now() - $2::interval AND starts_with(queue, $3 || '-')
				-- A worker touches its queues every ten minutes.
				AND NOT EXISTS (SELECT FROM river_queue AS q WHERE q.name = queue AND q.updated_at > now() - $2::interval)
		)`, riverAhead, unserved, SharedQueue)
}

// freeMisdated runs postponed jobs at least hourly. River schedules them by the worker's clock, which
// may have been wrong.
func freeMisdated(ctx context.Context, tx pgx.Tx) (int, error) {
	return wake(ctx, tx, makeDue, `
		state IN ('retryable', 'scheduled') AND kind = ANY ($1)
			AND attempted_at < now() - $2::interval AND scheduled_at > now() + $3::interval`,
		Kinds, unserved, riverAhead)
}

const makeDue = `state = 'available', scheduled_at = ` + jobqueue.Now

// wake applies a change to unlocked jobs that match the condition. It uses no join, because Postgres would run the subquery
// once for each job while the statistics say that there are none.
func wake(ctx context.Context, tx pgx.Tx, change, condition string, args ...any) (int, error) {
	tag, err := tx.Exec(ctx, `
		UPDATE river_job AS j
		SET `+change+`
		WHERE ctid = ANY (ARRAY(
			SELECT ctid FROM river_job
			WHERE `+condition+`
			ORDER BY id + 0 -- The primary key would be read whole.
			LIMIT `+strconv.Itoa(batchSize)+`
			FOR UPDATE SKIP LOCKED
		))`, args...)
	return int(tag.RowsAffected()), err
}
