// Package events publishes the results of intents and voids to webhook endpoints, in the transaction that
// produces them, and to waiting requests after its commit.
package events

import (
	"context"
	"fmt"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/bykey"
	"waybill/internal/eventqueue"
	"waybill/outbox/internal/txn"
	"waybill/outbox/internal/waiters"
	"waybill/outbox/jobs"
)

// Ended collects the intents of a batch that are final or need manual review.
type Ended struct {
	IDs     []uuid.UUID
	types   []Type
	callers []string // each once

	subscribed bool
}

// Add records that an intent has reached a state.
func (e *Ended) Add(id uuid.UUID, caller, state string) {
	e.IDs = append(e.IDs, id)
	e.types = append(e.types, Type("intent."+state))
	if !slices.Contains(e.callers, caller) {
		e.callers = append(e.callers, caller)
	}
}

// QueueCheck adds the check for endpoints to a batch that is sent anyway, so that callers without one pay no round trip for webhooks.
func (e *Ended) QueueCheck(batch *pgx.Batch) {
	if len(e.IDs) == 0 {
		return
	}
	batch.Queue(`SELECT EXISTS (SELECT 1 FROM webhook_endpoints WHERE caller_id = ANY ($1) AND disabled_at IS NULL)`, e.callers).
		QueryRow(func(row pgx.Row) error { return row.Scan(&e.subscribed) })
}

// Publish stores the webhook events, and wakes the waiting requests after the commit. The batch passed to QueueCheck
// must have been sent.
func (e *Ended) Publish(ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx]) error {
	for part := range slices.Chunk(e.IDs, waiters.IDsPerPayload) {
		txn.Notify(ctx, waiters.Channel, waiters.Payload(part))
	}
	if !e.subscribed {
		return nil
	}
	return Publish(ctx, tx, client, e.IDs, e.types)
}

// Publish stores one event per intent for each subscribed endpoint and enqueues the deliveries.
func Publish(
	ctx context.Context, tx pgx.Tx, client *river.Client[pgx.Tx], intentIDs []uuid.UUID, types []Type,
) error {
	events := make([]uuid.UUID, len(intentIDs))
	for i := range events {
		events[i] = uuid.NewV7()
	}
	rows, err := tx.Query(ctx, `
		INSERT INTO webhook_deliveries (event_id, endpoint_id, type, intent_id, revision)
		SELECT t.event_id, e.endpoint_id, t.type, t.intent_id, l.revision
		FROM unnest($1::uuid[], $2::uuid[], $3::text[]) AS t (event_id, intent_id, type)
		CROSS JOIN LATERAL (
			SELECT i.caller_id FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1
		) AS i
		JOIN webhook_endpoints AS e ON e.caller_id = i.caller_id AND e.disabled_at IS NULL
			AND (e.types = '{}' AND t.type <> '`+string(LabelScanned)+`' AND NOT starts_with(t.type, '`+TrackingPrefix+`') OR t.type = ANY (e.types))
		LEFT JOIN LATERAL (
			SELECT l.revision FROM labels AS l WHERE l.intent_id = t.intent_id AND l.lost_no = 0 LIMIT 1
		) AS l ON true
		RETURNING endpoint_id`, events, intentIDs, types)
	if err != nil {
		return fmt.Errorf("storing events: %w", err)
	}
	var sends []jobs.SendEvents
	var send jobs.SendEvents
	if _, err := pgx.ForEachRow(rows, []any{&send.EndpointID}, func() error {
		if !slices.Contains(sends, send) {
			sends = append(sends, send)
		}
		return nil
	}); err != nil {
		return fmt.Errorf("storing events: %w", err)
	}
	return jobs.Insert(ctx, tx, client, sends)
}

// Requeue enqueues a job for every endpoint with due deliveries.
func Requeue(ctx context.Context, runner txn.Runner, client *river.Client[pgx.Tx], from eventqueue.Positions) error {
	endpoints, args := eventqueue.Endpoints(from)
	err := runner.InTx(ctx, "ring_events", func(ctx context.Context, tx pgx.Tx) error {
		rows, err := bykey.QueryUnder(ctx, tx, bykey.Settings+bykey.NoBitmaps, `
			SELECT e.endpoint_id
			FROM `+endpoints+`
			WHERE CASE WHEN e.disabled_at IS NULL AND (e.rests_until IS NULL OR e.rests_until <= now()) THEN coalesce(
				(SELECT true`+eventqueue.Ready("e.endpoint_id", "start.fresh")+`LIMIT 1),
				`+eventqueue.FirstRetry()+` IS NOT NULL
			) END`, args...)
		if err != nil {
			return err
		}
		sends, err := pgx.CollectRows(rows, pgx.RowToStructByPos[jobs.SendEvents])
		if err != nil {
			return err
		}
		return jobs.Insert(ctx, tx, client, sends)
	})
	if err != nil {
		return fmt.Errorf("requeueing events: %w", err)
	}
	return nil
}
