package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/platform/fault"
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
	searches = Source{table: "intent_searches", id: "intent_id", waiting: "intent_searches AS w WHERE w.next_at <= now()"}

	// Checks are the lookups of a recovery that are due.
	Checks = Source{table: "recovery_checks", id: "check_id", waiting: "recovery_checks AS w WHERE w.result IS NULL AND w.due_at <= now()"}
)

func (r Requeuer) requeueIntents(ctx context.Context) (int, error) {
	var jobs []river.InsertManyParams
	err := r.Txn.ForScans().InTx(ctx, "ring", func(ctx context.Context, tx pgx.Tx) (err error) {
		jobs, err = Orphans(ctx, tx, purchases, maxReplaced, func(id uuid.UUID, carrier string) BuyLabel {
			return BuyLabel{IntentID: id, Carrier: carrier}
		})
		if err != nil {
			return err
		}
		if err := fault.Point(ctx, "ring", "intents_found"); err != nil {
			return err
		}
		return InsertParams(ctx, tx, r.Client, jobs)
	})
	if err != nil {
		return 0, fmt.Errorf("inserting lost jobs for intents: %w", err)
	}
	return len(jobs), nil
}

func (r Requeuer) requeueDocuments(ctx context.Context) (n int, err error) {
	err = r.Txn.ForScans().InTx(ctx, "ring_documents", insertMissing(r.Client, Documents, maxReplaced, &n, func(id uuid.UUID, carrier string) FetchDocument {
		return FetchDocument{LabelID: id, Carrier: carrier}
	}))
	if err != nil {
		return 0, fmt.Errorf("inserting lost jobs for documents: %w", err)
	}
	return n, nil
}

func (r Requeuer) requeueVoids(ctx context.Context) (n int, err error) {
	err = r.Txn.InTx(ctx, "ring_voids", insertMissing(r.Client, voids, maxReplaced, &n, func(id uuid.UUID, carrier string) VoidLabel {
		return VoidLabel{LabelID: id, Carrier: carrier}
	}))
	if err != nil {
		return 0, fmt.Errorf("inserting lost jobs for voids: %w", err)
	}
	return n, nil
}

func (r Requeuer) requeueManifests(ctx context.Context) (n int, err error) {
	err = r.Txn.InPlainTx(ctx, insertMissing(r.Client, manifests, maxReplaced, &n, func(id uuid.UUID, carrier string) SendManifest {
		return SendManifest{BatchID: id, Carrier: carrier}
	}))
	if err != nil {
		return 0, fmt.Errorf("inserting lost jobs for manifests: %w", err)
	}
	return n, nil
}

// EnqueueSearches gives a job to each search whose next step is due.
func (r Requeuer) EnqueueSearches(ctx context.Context) error {
	job := func(id uuid.UUID, carrier string) SearchLabel { return SearchLabel{IntentID: id, Carrier: carrier} }
	err := r.Txn.InTx(ctx, "enqueue_searches", insertMissing(r.Client, searches, batchSize, new(int), job))
	if err != nil {
		return fmt.Errorf("inserting jobs for searches: %w", err)
	}
	return nil
}

// insertMissing returns a transaction that inserts the jobs that a source lacks, and counts them in n.
func insertMissing[T river.JobArgs](
	client *river.Client[pgx.Tx], w Source, most int, n *int, job func(id uuid.UUID, carrier string) T,
) func(context.Context, pgx.Tx) error {
	return func(ctx context.Context, tx pgx.Tx) error {
		jobs, err := Orphans(ctx, tx, w, most, job)
		*n = len(jobs)
		return errors.Join(err, InsertParams(ctx, tx, client, jobs))
	}
}

// Orphans returns jobs for the oldest rows that have no live job and are not parked.
func Orphans[T river.JobArgs](
	ctx context.Context, tx pgx.Tx, w Source, most int, job func(id uuid.UUID, carrier string) T,
) ([]river.InsertManyParams, error) {
	// Both sides are large during a backlog. EXCEPT reads each once, whatever the planner estimates.
	rows, err := tx.Query(ctx, `
		WITH jobless AS MATERIALIZED (
			-- As text: what a job names may be no id at all.
			SELECT w.`+w.id+`::text AS id
			FROM `+w.waiting+`
			EXCEPT
			SELECT j.args ->> '`+w.id+`'
			FROM river_job AS j
			WHERE j.state IN ('available', 'pending', 'retryable', 'running', 'scheduled') AND j.kind = $1
		)
		SELECT w.`+w.id+`, w.carrier, `+cmp.Or(w.priority, "0")+`
		FROM jobless
		CROSS JOIN LATERAL (
			SELECT * FROM `+w.table+` AS w WHERE w.`+w.id+` = jobless.id::uuid LIMIT 1
		) AS w
		WHERE (SELECT true FROM dispatch_tickets AS t WHERE t.work_id = jobless.id::uuid AND t.kind = $1) IS NULL
		ORDER BY w.`+w.id+` -- The oldest first: ids grow with time.
		LIMIT $2`, job(uuid.Nil, "").Kind(), most)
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
