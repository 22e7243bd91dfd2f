package records

import (
	"cmp"
	"context"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/webhook"
)

// Delivery is a webhook delivery. DueSince changes with every redelivery.
type Delivery struct {
	webhook.Delivery
	DueSince time.Time
}

// Failure returns the last attempt of an undelivered event, or nil if that attempt did not fail.
func (d Delivery) Failure() *webhook.Try {
	if n := len(d.Tries); n > 0 && d.State != "delivered" && !d.Tries[n-1].Delivered() {
		return &d.Tries[n-1]
	}
	return nil
}

// Deliveries returns a page of an endpoint's deliveries, newest first. An empty state matches all, and the state
// "failed" matches the due events that have failed.
func (s Store) Deliveries(ctx context.Context, endpoint uuid.UUID, state, cursor string) (Page[Delivery], error) {
	before, err := uuid.Parse(cmp.Or(cursor, uuid.Max().String()))
	if err != nil {
		return Page[Delivery]{}, ErrCursor
	}
	source := `webhook_deliveries`
	if state == "failed" {
		// OFFSET keeps Postgres from searching all of the endpoint's events in the order of their ids.
		source, state = `(SELECT * FROM webhook_deliveries WHERE endpoint_id = $1 AND state = 'due' AND ended_at IS NULL AND failures > 0 OFFSET 0) AS d`, ""
	}
	rows, _ := s.indexed().Query(ctx, `
		SELECT event_id, type, intent_id, occurred_at, state, tries, due_since FROM `+source+`
		WHERE endpoint_id = $1 AND event_id < $2 AND ($3 = '' OR state = $3)
		ORDER BY event_id DESC LIMIT $4`, endpoint, before, state, PageSize+1)
	items, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Delivery])
	return paginate(items, func(d Delivery) string { return d.EventID.String() }), err
}

// DeliveryUnchanged reports whether a delivery exists and has not been redelivered since it was read.
func (s Store) DeliveryUnchanged(ctx context.Context, endpoint, event uuid.UUID, dueSince time.Time) (same bool, err error) {
	err = s.DB.QueryRow(ctx, `
		SELECT EXISTS (SELECT FROM webhook_deliveries WHERE endpoint_id = $1 AND event_id = $2 AND due_since = $3)`,
		endpoint, event, dueSince).Scan(&same)
	return same, err
}
