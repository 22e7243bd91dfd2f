// Package eventqueue divides the undelivered events into the lanes of package [position].
package eventqueue

import (
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/internal/position"
)

// Lane holds an endpoint's events that have not failed yet, by due_since. With Retries, it also holds those whose retry
// is due. An event that waits for its retry is in no lane, so it holds no position back.
type Lane struct {
	Endpoint uuid.UUID
	Retries  bool
}

// Positions are the positions in all endpoints' events.
type Positions = position.Positions[Lane]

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
	Name: "events", Tables: []string{"webhook_deliveries"}, Indexes: []string{"webhook_deliveries_due"},
	Heads: func(batch *pgx.Batch, from Positions, found func(Lane, *time.Time)) {
		const undelivered = `SELECT d.due_since FROM webhook_deliveries AS d WHERE d.endpoint_id = e.endpoint_id AND d.state = 'due'`
		endpoints, args := Endpoints(from)
		// The second search begins where the first has ended, so that no dead row is read twice.
		batch.Queue(`
			SELECT e.endpoint_id, first.due_since, CASE WHEN first.due_since IS NOT NULL THEN (
				`+undelivered+` AND d.due_since >= greatest(first.due_since, start.fresh) AND d.failures = 0 ORDER BY d.due_since LIMIT 1
			) END
			FROM `+endpoints+`
			LEFT JOIN LATERAL (
				`+undelivered+` AND d.due_since >= start.retries AND (d.failures = 0 OR d.next_at <= now()) ORDER BY d.due_since LIMIT 1
			) AS first ON true`, args...,
		).Query(func(rows pgx.Rows) error {
			var id uuid.UUID
			var first, fresh *time.Time
			_, err := pgx.ForEachRow(rows, []any{&id, &first, &fresh}, func() error {
				found(Lane{Endpoint: id, Retries: true}, first)
				found(Lane{Endpoint: id}, fresh)
				return nil
			})
			return err
		})
	},
}
