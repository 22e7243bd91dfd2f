package webhook

import (
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
)

// Delivery is one event for one endpoint, with up to 50 of its attempts.
type Delivery struct {
	EventID    uuid.UUID
	Type       string
	IntentID   *uuid.UUID // nil for a test event
	OccurredAt time.Time
	State      string // due, delivered or given_up
	Tries      []Try
}

// Log returns up to most of an endpoint's events, newest first. With undelivered, it omits the delivered ones, and begins with
// those that wait for a retry, because new events would otherwise hide every error.
func (s *Endpoints) Log(ctx context.Context, id uuid.UUID, undelivered bool, most int) ([]Delivery, error) {
	const events = `SELECT event_id, type, intent_id, occurred_at, state, tries FROM webhook_deliveries WHERE endpoint_id = $1 AND `
	const retrying = `($2 AND ended_at IS NULL AND failures > 0)`
	rows, _ := s.db.Query(ctx, `
		(SELECT * FROM (`+events+retrying+` OFFSET 0) AS d ORDER BY event_id DESC LIMIT $3)
		UNION ALL (`+events+`(state <> 'delivered' OR NOT $2) AND NOT `+retrying+` ORDER BY event_id DESC LIMIT $3)
		LIMIT $3`, id, undelivered, most)
	found, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Delivery])
	if err != nil {
		return nil, fmt.Errorf("reading the log of endpoint %s: %w", id, err)
	}
	return found, nil
}

// Test queues a test event, and returns the first attempt to deliver it. It waits for a worker until ctx ends.
func (s *Endpoints) Test(ctx context.Context, id uuid.UUID) (Try, error) {
	eventID := uuid.NewV7()
	if err := pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		if _, err := wake(ctx, tx, id); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, `INSERT INTO webhook_deliveries (event_id, endpoint_id, type) VALUES ($1, $2, $3)`, eventID, id, testType)
		return err
	}); err != nil {
		return Try{}, err
	}
	tick := time.NewTicker(testPoll)
	defer tick.Stop()
	var topic bool
	for {
		// A topic's test waits behind earlier events, so a failure of the oldest is its result too.
		var tries []Try
		if err := s.db.QueryRow(ctx, `
			SELECT `+isTopic+`, CASE WHEN t.tries = '[]' AND e.failures > 0 AND `+isTopic+`
				THEN `+topicHead(`jsonb_path_query_array(d.tries, '$[last] ? (@.outcome != "accepted")')`)+`
				ELSE t.tries END
			FROM webhook_deliveries AS t
			JOIN webhook_endpoints AS e USING (endpoint_id), (VALUES ('-infinity'::timestamptz, '-infinity'::timestamptz)) AS start (fresh, retries)
			WHERE t.event_id = $1 AND t.endpoint_id = $2`, eventID, id,
		).Scan(&topic, &tries); err != nil && ctx.Err() == nil {
			return Try{}, fmt.Errorf("looking after test %s: %w", eventID, err)
		}
		if len(tries) > 0 {
			return tries[0], nil
		}
		select {
		case <-ctx.Done():
			if topic {
				return Try{}, errUnpublished
			}
			return Try{}, errUntested
		case <-tick.C:
		}
	}
}

// testPoll is how often Test checks for a result.
const testPoll = 100 * time.Millisecond

var (
	errUntested    = errors.New("nothing was sent yet: is a worker up?")
	errUnpublished = errors.New("no worker has published the test event: check that a worker runs with WAYBILL_KAFKA_BROKERS set, " +
		`and whether "waybill webhooks list" shows earlier events waiting`)
)
