package webhook

import (
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/internal/eventqueue"
)

// topicHead returns a subquery for a value of the event d that endpoint e publishes next, from the positions in start on. A failure of the
// topic does not count against its events, so an event is new unless the broker rejected the record itself.
func topicHead(value string) string {
	return `((SELECT ` + value + eventqueue.New("e.endpoint_id", "start.fresh", "true") + `LIMIT 1)
		UNION ALL (SELECT ` + value + eventqueue.Retries("e.endpoint_id", "start.retries", false) + `LIMIT 1) LIMIT 1)`
}

// oneByOne makes Postgres walk a queue in order and look up each event that it joins, whatever the statistics say.
const oneByOne = bykey.NoScans + bykey.NoBitmaps + bykey.Replan + `,
	set_config('enable_hashjoin', 'off', true), set_config('enable_mergejoin', 'off', true)`

// dueTopics returns the Kafka endpoints whose oldest event is not leased. It sets only ID, CallerID and URL.
func (s *Sender) dueTopics(ctx context.Context) ([]Endpoint, error) {
	if s.held() {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	endpoints, args := eventqueue.Endpoints(s.cfg.Tracker.Positions())
	rows, _ := bykey.QueryUnder(ctx, s.db, inIndexOrder, `
		SELECT e.endpoint_id, e.caller_id, e.url
		FROM `+endpoints+`
		WHERE e.disabled_at IS NULL
			AND CASE WHEN `+isTopic+` THEN `+topicHead(`d.next_at <= clock_timestamp()`)+` END`, args...)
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
		positions := s.cfg.Tracker.Current()
		var now time.Time
		err := tx.QueryRow(ctx, `
			SELECT clock_timestamp() FROM webhook_endpoints
			WHERE endpoint_id = $1 AND disabled_at IS NULL FOR NO KEY UPDATE SKIP LOCKED`, id).Scan(&now)
		if errors.Is(err, pgx.ErrNoRows) {
			return nil
		} else if err != nil {
			return err
		}
		from, _ := positions.Corrected(now)
		fresh, retries := eventqueue.Starts(from, id)
		rows, _ := bykey.QueryUnder(ctx, tx, oneByOne, `
			WITH oldest AS MATERIALIZED (
				(SELECT endpoint_id, event_id, next_at`+eventqueue.New("$1", "$5", "true")+`LIMIT $2)
				UNION ALL (SELECT endpoint_id, event_id, next_at`+eventqueue.Retries("$1", "$6", false)+`LIMIT $4)
			), taken AS (
				UPDATE webhook_deliveries AS d
				SET next_at = clock_timestamp() + make_interval(secs => $3)
				-- By key, because a row that changes meanwhile gets a new ctid and would be skipped. A constant
				-- endpoint, or a test of the state, would let the planner read all of the endpoint's events.
				FROM oldest AS o
				WHERE d.endpoint_id = o.endpoint_id AND d.event_id = o.event_id AND d.ended_at IS NULL
					AND NOT EXISTS (SELECT FROM oldest WHERE next_at > clock_timestamp())
				RETURNING d.*
			)`+selectTaken+` ORDER BY t.due_since, t.event_id`,
			id, most, topicLease.Seconds(), min(most, topicRetries), fresh, retries)
		due, err = pgx.CollectRows(rows, s.scanDelivery)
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
		fresh, retries := eventqueue.Starts(s.cfg.Tracker.Positions(), id)
		_, err = s.db.Exec(ctx, `
			UPDATE webhook_deliveries AS d SET tries = `+keptTries+` || $2::jsonb
			WHERE d.endpoint_id = $1 AND d.ended_at IS NULL AND d.event_id = (
				SELECT `+topicHead(`d.event_id`)+`
				FROM (SELECT $1::uuid AS endpoint_id) AS e, (SELECT $3::timestamptz AS fresh, $4::timestamptz AS retries) AS start
			)`, replan, id, line, fresh, retries)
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
