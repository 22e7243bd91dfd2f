package jobs

import (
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
	waiting   string // which rows w have waited for longer than $2
}

var (
	// Unfinished intents are found by their keys: an index on the intent's state would prevent HOT
	// updates.
	purchases = Source{
		table: "label_intents", id: "intent_id",
		waiting: `idempotency_keys AS k
			CROSS JOIN LATERAL (
				SELECT * FROM label_intents AS w WHERE w.caller_id = k.caller_id AND w.idem_key = k.idem_key LIMIT 1
			) AS w
			WHERE k.expires_at IS NULL AND k.created_at < now() - $2::interval
				AND (k.locked_until IS NULL OR k.locked_until <= now())
				AND w.settled_by IS DISTINCT FROM 'person'`,
	}
	// Documents are the labels whose document must be fetched.
	Documents = Source{
		table: "labels", id: "label_id",
		waiting: "labels AS w WHERE w.document_state = 'due' AND w.bought_at < now() - $2::interval",
	}
	voids = Source{
		table: "labels", id: "label_id",
		waiting: "labels AS w WHERE w.void_state = 'requested' AND w.void_requested_at < now() - $2::interval",
	}
)

func (r Requeuer) requeueIntents(ctx context.Context) (int, error) {
	var jobs []BuyLabel
	err := r.Txn.InTx(ctx, "ring", func(ctx context.Context, tx pgx.Tx) (err error) {
		jobs, err = Orphans(ctx, tx, purchases, batchSize, func(id uuid.UUID, carrier string) BuyLabel {
			return BuyLabel{IntentID: id, Carrier: carrier}
		})
		if err != nil {
			return err
		}
		if err := fault.Point(ctx, "ring", "intents_found"); err != nil {
			return err
		}
		return Insert(ctx, tx, r.Client, jobs)
	})
	if err != nil {
		return 0, fmt.Errorf("inserting lost jobs for intents: %w", err)
	}
	return len(jobs), nil
}

func (r Requeuer) requeueDocuments(ctx context.Context) (int, error) {
	var jobs []FetchDocument
	err := r.Txn.InTx(ctx, "ring_documents", func(ctx context.Context, tx pgx.Tx) (err error) {
		jobs, err = Orphans(ctx, tx, Documents, batchSize, func(id uuid.UUID, carrier string) FetchDocument {
			return FetchDocument{LabelID: id, Carrier: carrier}
		})
		return errors.Join(err, Insert(ctx, tx, r.Client, jobs))
	})
	if err != nil {
		return 0, fmt.Errorf("inserting lost jobs for documents: %w", err)
	}
	return len(jobs), nil
}

func (r Requeuer) requeueVoids(ctx context.Context) (int, error) {
	var jobs []VoidLabel
	err := r.Txn.InTx(ctx, "ring_voids", func(ctx context.Context, tx pgx.Tx) (err error) {
		jobs, err = Orphans(ctx, tx, voids, batchSize, func(id uuid.UUID, carrier string) VoidLabel {
			return VoidLabel{LabelID: id, Carrier: carrier}
		})
		return errors.Join(err, Insert(ctx, tx, r.Client, jobs))
	})
	if err != nil {
		return 0, fmt.Errorf("inserting lost jobs for voids: %w", err)
	}
	return len(jobs), nil
}

// Orphans returns jobs for the oldest rows that have no live job.
func Orphans[T river.JobArgs](
	ctx context.Context, tx pgx.Tx, w Source, most int, job func(id uuid.UUID, carrier string) T,
) ([]T, error) {
	// Both sides are large during a backlog. EXCEPT reads each once, whatever the planner estimates.
	rows, err := tx.Query(ctx, `
		WITH orphaned AS MATERIALIZED (
			-- As text: what a job names may be no id at all.
			SELECT w.`+w.id+`::text AS id
			FROM `+w.waiting+`
			EXCEPT
			SELECT j.args ->> '`+w.id+`'
			FROM river_job AS j
			WHERE j.state IN ('available', 'pending', 'retryable', 'running', 'scheduled') AND j.kind = $1
		)
		SELECT w.`+w.id+`, w.carrier
		FROM orphaned
		CROSS JOIN LATERAL (
			SELECT * FROM `+w.table+` AS w WHERE w.`+w.id+` = orphaned.id::uuid LIMIT 1
		) AS w
		ORDER BY w.`+w.id+` -- The oldest first: ids grow with time.
		LIMIT $3`, job(uuid.Nil, "").Kind(), grace, most)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (T, error) {
		var id uuid.UUID
		var carrier string
		err := row.Scan(&id, &carrier)
		return job(id, carrier), err
	})
}
