package jobs

import (
	"cmp"
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/fault"
)

// Source describes the rows of a table that need a job.
type Source struct {
	table, id string
	waiting   string // which rows w need a job
	priority  string // the priority of a row's job, if it differs between rows
}

var (
	// Unfinished intents are found by their keys: an index on the intent's state would prevent HOT
	// updates.
	purchases = Source{
		table: "label_intents", id: "intent_id", priority: "w.priority",
		waiting: `(
				SELECT caller_id, idem_key FROM idempotency_keys
				WHERE expires_at IS NULL AND created_at < now() - interval '` + grace + `'
					AND (locked_until IS NULL OR locked_until <= now())
				-- Skipping parked orders here saves reading their intents.
				EXCEPT
				SELECT caller_id, idem_key FROM dispatch_tickets
			) AS k
			CROSS JOIN LATERAL (
				SELECT * FROM label_intents AS w WHERE w.caller_id = k.caller_id AND w.idem_key = k.idem_key LIMIT 1
			) AS w
			WHERE w.settled_by IS DISTINCT FROM 'person'
				AND (w.settled_by IS NULL OR NOT EXISTS (
					SELECT FROM intent_searches AS s WHERE s.intent_id = w.intent_id AND s.calls = w.calls AND s.next_at IS NOT NULL
				))`,
	}
	// Documents are the labels whose document must be fetched.
	Documents = Source{
		table: "labels", id: "label_id",
		waiting: "labels AS w WHERE w.document_state = 'due' AND w.bought_at < now() - interval '" + grace + "'",
	}
	voids = Source{
		table: "labels", id: "label_id",
		waiting: "labels AS w WHERE w.void_state = 'requested' AND w.void_requested_at < now() - interval '" + grace + "'",
	}
	manifests = Source{
		table: "manifest_batches", id: "batch_id",
		waiting: "manifest_batches AS w WHERE w.next_at < now() - interval '" + grace + "'",
	}
	searches = Source{
		table: "(SELECT intent_id, carrier FROM intent_searches UNION ALL SELECT intent_id, carrier FROM risked_calls)", id: "intent_id",
		waiting: `(
			SELECT intent_id FROM intent_searches WHERE next_at <= now() UNION SELECT intent_id FROM risked_calls WHERE next_at <= now()
		) AS w`,
	}

	// Checks are the lookups of a recovery that are due.
	Checks = Source{table: "recovery_checks", id: "check_id", waiting: "recovery_checks AS w WHERE w.result IS NULL AND w.due_at <= now()"}
)

// ReplaceLost inserts a job for unfinished work whose job is missing, and returns how many. It reads the whole backlog.
func (r Requeuer) ReplaceLost(ctx context.Context) (int, error) {
	var steps []func(context.Context) (int, error)
	for _, k := range kinds {
		if k.replaced {
			steps = append(steps, func(ctx context.Context) (int, error) { return r.insertMissing(ctx, k, maxReplaced) })
		}
	}
	return runSteps(ctx, steps...)
}

// EnqueueSearches gives a job to each search whose next step is due.
func (r Requeuer) EnqueueSearches(ctx context.Context) error {
	_, err := r.insertMissing(ctx, kindNamed(SearchLabel{}.Kind()), batchSize)
	return err
}

// insertMissing inserts jobs for up to limit orphans of a kind, and returns how many.
func (r Requeuer) insertMissing(ctx context.Context, k kind, limit int) (int, error) {
	var jobs []river.InsertManyParams
	err := k.inTx(ctx, r.Txn, func(ctx context.Context, tx pgx.Tx) (err error) {
		jobs, err = Orphans(ctx, tx, k.source, limit, func(id uuid.UUID, carrier string) river.JobArgs { return k.job(id, carrier, Resumed{}) })
		if err != nil {
			return err
		}
		if k.source == purchases {
			if err := fault.Point(ctx, "ring", "intents_found"); err != nil {
				return err
			}
		}
		return InsertParams(ctx, tx, r.Client, jobs)
	})
	if err != nil {
		return 0, fmt.Errorf("inserting missing %s jobs: %w", k.name, err)
	}
	return len(jobs), nil
}

// Orphans returns jobs for the oldest rows that have no live job and are not parked.
func Orphans[T river.JobArgs](
	ctx context.Context, tx pgx.Tx, w Source, most int, job func(id uuid.UUID, carrier string) T,
) ([]river.InsertManyParams, error) {
	// Both sides are large during a backlog. EXCEPT reads each once, whatever the planner estimates.
	rows, err := tx.Query(ctx, `
		WITH waiting AS MATERIALIZED (
			-- As text: what a job names may be no id at all.
			SELECT w.`+w.id+`::text AS id
			FROM `+w.waiting+`
		), jobless AS MATERIALIZED (
			SELECT id FROM waiting
			EXCEPT
			SELECT j.args ->> '`+w.id+`'
			FROM river_job AS j
			WHERE j.state IN ('available', 'pending', 'retryable', 'running', 'scheduled') AND j.kind = $1
				AND EXISTS (SELECT FROM waiting) -- No index has the kind, so this saves reading every job.
		)
		SELECT w.`+w.id+`, w.carrier, `+cmp.Or(w.priority, "0")+`
		FROM jobless
		CROSS JOIN LATERAL (
			SELECT * FROM `+w.table+` AS w WHERE w.`+w.id+` = jobless.id::uuid LIMIT 1
		) AS w
		WHERE (SELECT true FROM dispatch_tickets AS t WHERE t.work_id = jobless.id::uuid AND t.kind = $1) IS NULL
		ORDER BY w.`+w.id+` -- The oldest first: ids grow with time.
		LIMIT $2`, job(uuid.Nil(), "").Kind(), most)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (river.InsertManyParams, error) {
		var id uuid.UUID
		var carrier string
		var opts river.InsertOpts // River takes each zero option from the job's kind.
		err := row.Scan(&id, &carrier, &opts.Priority)
		return river.InsertManyParams{Args: job(id, carrier), InsertOpts: &opts}, err
	})
}
