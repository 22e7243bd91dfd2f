// Package eventqueue divides the undelivered events into the lanes of package [position].
//
// Each endpoint has two lanes with an index each. New events are in the order of due_since, and events that have failed are in the
// order of their next attempt. No query therefore reads an event that waits for a later retry.
package eventqueue

import (
	"strconv"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/internal/position"
)

// Lane holds an endpoint's events that have not failed yet, or its retries.
type Lane struct {
	Endpoint uuid.UUID
	Retries  bool
}

// Tracker keeps the positions in all endpoints' events.
type Tracker = position.Tracker[Lane]

// Positions are the positions in all endpoints' events.
type Positions = position.Positions[Lane]

// New returns the rest of a query for an endpoint's new events d that meet a condition, from a position on. It includes the
// events that a worker has leased, whose next_at lies ahead.
func New(endpoint, from, condition string) string {
	return ` FROM webhook_deliveries AS d
		WHERE d.endpoint_id = ` + endpoint + ` AND d.ended_at IS NULL AND d.failures = 0 AND d.due_since >= ` + from + ` AND ` + condition + `
		ORDER BY d.due_since `
}

// Ready is [New] without the leased events.
func Ready(endpoint, from string) string { return New(endpoint, from, `d.next_at <= now()`) }

// Retries returns the rest of a query for an endpoint's due retries d, from a position on. It selects either those that follow a
// webhook's timeout, or all others.
func Retries(endpoint, from string, timedOut bool) string {
	return ` FROM webhook_deliveries AS d
		WHERE d.endpoint_id = ` + endpoint + ` AND d.ended_at IS NULL AND d.failures > 0 AND d.timed_out = ` + strconv.FormatBool(timedOut) + `
			AND d.next_at BETWEEN ` + from + ` AND now()
		ORDER BY d.next_at `
}

// FirstRetry returns SQL for the time of the oldest due retry of a row of [Endpoints], or NULL.
func FirstRetry() string {
	first := func(timedOut bool) string {
		return `(SELECT d.next_at` + Retries("e.endpoint_id", "start.retries", timedOut) + `LIMIT 1)`
	}
	return `least(` + first(false) + `, ` + first(true) + `)`
}

// Starts returns the positions of an endpoint's new events, and of its retries.
func Starts(from Positions, endpoint uuid.UUID) (fresh, retries time.Time) {
	return from[Lane{Endpoint: endpoint}], from[Lane{Endpoint: endpoint, Retries: true}]
}

// Endpoints returns a FROM clause that has each endpoint e, with its [Starts] as start.fresh and start.retries.
func Endpoints(from Positions) (sql string, args []any) {
	var ids []uuid.UUID
	for lane := range from {
		if lane.Retries {
			ids = append(ids, lane.Endpoint)
		}
	}
	known := columns.Unnest(ids,
		columns.Of("endpoint_id", "uuid", func(id *uuid.UUID) uuid.UUID { return *id }),
		columns.Of("fresh", "timestamptz", func(id *uuid.UUID) time.Time { return from[Lane{Endpoint: *id}] }),
		columns.Of("retries", "timestamptz", func(id *uuid.UUID) time.Time { return from[Lane{Endpoint: *id, Retries: true}] }))
	return `webhook_endpoints AS e CROSS JOIN LATERAL (
		SELECT coalesce(min(fresh), '-infinity') AS fresh, coalesce(min(retries), '-infinity') AS retries
		FROM ` + known.As("known") + ` WHERE known.endpoint_id = e.endpoint_id
	) AS start`, known.Args()
}

// Queue describes the undelivered events.
var Queue = position.Queue[Lane]{
	Name: "events", Tables: []string{"webhook_deliveries"}, Indexes: []string{"webhook_deliveries_new", "webhook_deliveries_retries"},
	Heads: func(batch *pgx.Batch, from Positions, found func(Lane, *time.Time)) {
		endpoints, args := Endpoints(from)
		batch.Queue(`
			SELECT e.endpoint_id,
				(SELECT d.due_since`+New("e.endpoint_id", "start.fresh", "true")+`LIMIT 1),
				`+FirstRetry()+`
			FROM `+endpoints, args...,
		).Query(func(rows pgx.Rows) error {
			var id uuid.UUID
			var fresh, retry *time.Time
			_, err := pgx.ForEachRow(rows, []any{&id, &fresh, &retry}, func() error {
				found(Lane{Endpoint: id}, fresh)
				found(Lane{Endpoint: id, Retries: true}, retry)
				return nil
			})
			return err
		})
	},
}
