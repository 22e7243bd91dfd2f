package webhook

import (
	"context"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/internal/platform/columns"
)

// topicQueue selects the events that endpoint e publishes next, in order. A failure of the topic does not count
// against its events, so failures is 0 unless the broker rejected the record itself. Such an event leaves the
// queue until its retry is due. An event in the queue whose next_at lies ahead is leased.
const topicQueue = `
	FROM webhook_deliveries AS d
	WHERE d.endpoint_id = e.endpoint_id AND d.state = 'due' AND (d.failures = 0 OR d.next_at <= now())
	ORDER BY d.due_since`

// dueTopics returns the Kafka endpoints whose oldest event is not leased. It sets only ID, CallerID and URL.
func (s *Sender) dueTopics(ctx context.Context) ([]Endpoint, error) {
	if s.held() {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	rows, _ := s.db.Query(ctx, `
		SELECT e.endpoint_id, e.caller_id, e.url
		FROM webhook_endpoints AS e
		WHERE e.disabled_at IS NULL
			AND CASE WHEN `+isTopic+` THEN (SELECT d.next_at <= clock_timestamp() `+topicQueue+` LIMIT 1) END`, replan)
	due, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (e Endpoint, err error) {
		return e, row.Scan(&e.ID, &e.CallerID, &e.URL)
	})
	if err != nil {
		return nil, fmt.Errorf("looking for topics with due events: %w", err)
	}
	return due, nil
}

// takeInOrder leases the oldest new events of a topic and a few retries, or nothing while another worker has a batch.
// The endpoint's row lock serialises the workers; the transactions that write events do not take it.
func (s *Sender) takeInOrder(ctx context.Context, id uuid.UUID, most int) (due []delivery, err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	err = pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		locked, err := tx.Exec(ctx, `
			SELECT FROM webhook_endpoints WHERE endpoint_id = $1 AND disabled_at IS NULL FOR NO KEY UPDATE SKIP LOCKED`, id)
		if err != nil || locked.RowsAffected() == 0 {
			return err
		}
		rows, _ := tx.Query(ctx, `
			WITH fresh AS MATERIALIZED (
				SELECT event_id, next_at, due_since
				FROM webhook_deliveries
				WHERE endpoint_id = $1 AND state = 'due' AND failures = 0
				ORDER BY due_since
				LIMIT $2
			), oldest AS MATERIALIZED (
				SELECT * FROM fresh
				UNION ALL (
					SELECT event_id, next_at, due_since
					FROM webhook_deliveries
					WHERE endpoint_id = $1 AND state = 'due' AND failures > 0 AND next_at <= now()
						AND due_since <= coalesce((SELECT max(due_since) FROM fresh), 'infinity') -- The backlog has no later retry.
					ORDER BY due_since
					LIMIT $4
				)
			), taken AS (
				UPDATE webhook_deliveries
				SET next_at = clock_timestamp() + make_interval(secs => $3)
				-- By key, because a row that changes meanwhile gets a new ctid and would be skipped. Testing
				-- ended_at, not state, keeps the planner from reading the whole backlog's index.
				WHERE endpoint_id = $1 AND event_id = ANY (ARRAY(SELECT event_id FROM oldest)) AND ended_at IS NULL
					AND NOT EXISTS (SELECT FROM oldest WHERE next_at > clock_timestamp())
				RETURNING *
			)`+selectTaken+` ORDER BY t.due_since, t.event_id`, replan, id, most, topicLease.Seconds(), min(most, topicRetries))
		due, err = pgx.CollectRows(rows, scanDelivery)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("taking the events of endpoint %s: %w", id, err)
	}
	return due, nil
}

// renew extends the lease of a batch.
func (s *Sender) renew(ctx context.Context, id uuid.UUID, batch []delivery) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	events := columns.Values(batch, func(d *delivery) uuid.UUID { return d.eventID })
	_, err := s.db.Exec(ctx, `
		UPDATE webhook_deliveries SET next_at = clock_timestamp() + make_interval(secs => $3)
		WHERE endpoint_id = $1 AND event_id = ANY ($2) AND ended_at IS NULL`, replan, id, events, topicLease.Seconds())
	if err != nil {
		return fmt.Errorf("renewing the lease of endpoint %s: %w", id, err)
	}
	return nil
}

// logWithOldest adds a try to the log of the event that a topic publishes next, and leaves its lease alone.
func (s *Sender) logWithOldest(ctx context.Context, id uuid.UUID, t try) error {
	line, err := t.line()
	if err == nil {
		_, err = s.db.Exec(ctx, `
			UPDATE webhook_deliveries AS d SET tries = `+keptTries+` || $2::jsonb
			WHERE d.endpoint_id = $1 AND d.ended_at IS NULL AND d.event_id = (
				SELECT (SELECT d.event_id `+topicQueue+` LIMIT 1) FROM (SELECT $1::uuid AS endpoint_id) AS e
			)`, replan, id, line)
	}
	if err != nil {
		return fmt.Errorf("logging a failure of endpoint %s: %w", id, err)
	}
	return nil
}

// countFailure updates a topic's count of failures in a row.
func (s *Sender) countFailure(ctx context.Context, id uuid.UUID, failed bool) error {
	_, err := s.db.Exec(ctx, `
		UPDATE webhook_endpoints SET failures = CASE WHEN $2 THEN failures + 1 ELSE 0 END
		WHERE endpoint_id = $1 AND ($2 OR failures > 0)`, id, failed)
	if err != nil {
		return fmt.Errorf("storing the state of endpoint %s: %w", id, err)
	}
	return nil
}
