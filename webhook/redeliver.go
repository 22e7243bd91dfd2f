package webhook

import (
	"context"
	"errors"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/storage/audit"
)

// Redeliver sends an event again to one endpoint, even if it was delivered. It is recorded in the audit log;
// see [audit.WithActor]. Repeating it before the event is sent changes nothing.
func (s *Endpoints) Redeliver(ctx context.Context, id, eventID uuid.UUID) error {
	n, err := s.redeliver(ctx, id, `event_id = $3`, eventID, func(int64) string { return "Event " + eventID.String() })
	if err == nil && n == 0 {
		return fmt.Errorf("event %s was not for endpoint %s, or is too long ago", eventID, id)
	}
	return err
}

// RedeliverSince is [Endpoints.Redeliver] for all undelivered events since a time. It returns their number.
func (s *Endpoints) RedeliverSince(ctx context.Context, id uuid.UUID, since time.Time) (int64, error) {
	return s.redeliver(ctx, id, `state <> 'delivered' AND occurred_at >= $3`, since,
		func(n int64) string { return audit.Count(n, "undelivered event") })
}

// RedeliverAllSince is [Endpoints.RedeliverSince] including the delivered events, for a receiver or a topic that
// has lost them.
func (s *Endpoints) RedeliverAllSince(ctx context.Context, id uuid.UUID, since time.Time) (int64, error) {
	return s.redeliver(ctx, id, `occurred_at >= $3`, since, func(n int64) string { return audit.Count(n, "event") })
}

// redeliver makes the events that meet a condition due, and returns their number. An event that already waits
// only for a worker is left as it is.
func (s *Endpoints) redeliver(
	ctx context.Context, id uuid.UUID, condition string, arg any, detail func(changed int64) string,
) (matched int64, err error) {
	err = pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		suspended, err := wake(ctx, tx, id)
		if err != nil {
			return err
		}
		var changed int64
		err = tx.QueryRow(ctx, `
			WITH matched AS (
				SELECT event_id AS id, row_number() OVER (ORDER BY occurred_at, event_id) AS n
				FROM webhook_deliveries WHERE endpoint_id = $1 AND `+condition+`
					-- An event is built from its intent.
					AND NOT EXISTS (SELECT FROM archived_orders AS a WHERE a.intent_id = webhook_deliveries.intent_id OFFSET 0)
			), changed AS (
				UPDATE webhook_deliveries
				-- Distinct times keep the events in their order.
				SET state = 'due', ended_at = NULL, due_since = (SELECT clock_timestamp()) + (n - 1) * interval '1 microsecond',
					failures = 0, endpoint_failures = NULL,
					-- An event whose request is open must not be sent twice at once.
					next_at = CASE WHEN leased AND state = 'due' THEN least(next_at, clock_timestamp() + $4::interval) ELSE now() END
				FROM matched
				WHERE endpoint_id = $1 AND event_id = matched.id AND `+condition+` AND (state <> 'due' OR failures > 0
					-- An event that waits for Kafka keeps its place and its lease.
					OR ($2 OR next_at > clock_timestamp()) AND NOT (SELECT `+isTopic+` FROM webhook_endpoints WHERE endpoint_id = $1))
				RETURNING 1
			)
			SELECT count(*), (SELECT count(*) FROM changed) FROM matched`,
			id, suspended, arg, lease).Scan(&matched, &changed)
		if err != nil {
			return fmt.Errorf("making events due to endpoint %s: %w", id, err)
		}
		if changed == 0 {
			return nil
		}
		return audit.Record(ctx, tx, audit.Redeliver, id.String(), detail(changed))
	})
	if err != nil {
		return 0, err
	}
	return matched, nil
}

// wake locks an endpoint, ends its suspension, and reports whether it had one. It fails for a disabled endpoint.
func wake(ctx context.Context, tx pgx.Tx, id uuid.UUID) (suspended bool, err error) {
	var disabled bool
	err = tx.QueryRow(ctx, `
		SELECT disabled_at IS NOT NULL, failures > 0 OR (rests_until > now()) IS TRUE
		FROM webhook_endpoints WHERE endpoint_id = $1 FOR NO KEY UPDATE`, id).Scan(&disabled, &suspended)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		err = ErrUnknownEndpoint
	case err == nil && disabled:
		err = ErrDisabled
	case err == nil:
		_, err = tx.Exec(ctx, `UPDATE webhook_endpoints SET failures = 0, rests_until = `+awake+` WHERE endpoint_id = $1`, id)
	}
	if err != nil {
		return false, fmt.Errorf("sending to endpoint %s: %w", id, err)
	}
	return suspended, nil
}
