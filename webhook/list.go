package webhook

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
)

// Condition says whether an endpoint gets its events.
type Condition string

// The conditions of an endpoint.
const (
	Active        Condition = "active"
	PartlyFailing Condition = "partly_failing" // It is not failing as a whole, but some events have been failing for minutes.
	Failing       Condition = "failing"        // It accepts no events.
	Gone          Condition = "gone"           // A 410 response disabled it, and nobody has confirmed that.
	Disabled      Condition = "disabled"       // A person disabled it.
)

// NeedsAttention reports whether the endpoint misses events that it is meant to get.
func (e Endpoint) NeedsAttention() bool { return e.Condition != Active && e.Condition != Disabled }

const (
	// failingFor is how long a failed event must stay undelivered to make its endpoint [PartlyFailing], so that a stray failure
	// is not reported. Test events do not count, because a working receiver may refuse their type.
	failingFor = 3 * time.Minute

	// retrySample is how many retries of each lane are examined. Those that are due last have been failing longest.
	retrySample = 100
)

// List returns all endpoints, including disabled ones, ordered by caller and then oldest first.
func (s *Endpoints) List(ctx context.Context) ([]Endpoint, error) {
	const due = `SELECT count(*) FROM webhook_deliveries AS d WHERE d.endpoint_id = e.endpoint_id AND d.state = 'due' AND d.ended_at IS NULL`
	return s.list(ctx, `(`+due+` AND d.failures = 0) + (`+due+` AND d.failures > 0)`)
}

// ListWithoutDue is [Endpoints.List] without the cost of counting each backlog.
func (s *Endpoints) ListWithoutDue(ctx context.Context) ([]Endpoint, error) { return s.list(ctx, `0`) }

// list reads the endpoints, with an SQL expression for [Endpoint.Due].
func (s *Endpoints) list(ctx context.Context, due string) ([]Endpoint, error) {
	rows, _ := bykey.DB{Pool: s.db, Also: bykey.Replan}.Query(ctx, `
		SELECT e.endpoint_id, e.caller_id, e.url, e.types, e.created_at, e.disabled_at,
			CASE
				WHEN e.disabled_at IS NOT NULL THEN CASE WHEN e.gone THEN 'gone' ELSE 'disabled' END
				WHEN e.failures > 0 THEN 'failing'
				WHEN EXISTS (
					SELECT FROM unnest('{false,true}'::boolean[]) AS lane (timed_out), LATERAL (
						SELECT d.due_since, d.type FROM webhook_deliveries AS d
						WHERE d.endpoint_id = e.endpoint_id AND d.ended_at IS NULL AND d.failures > 0 AND d.timed_out = lane.timed_out
						ORDER BY d.next_at DESC
						LIMIT $1
					) AS d
					WHERE d.due_since < now() - $2::interval AND d.type <> $3
				) THEN 'partly_failing'
				ELSE 'active'
			END,
			e.failures, `+due+`
		FROM webhook_endpoints AS e
		ORDER BY e.caller_id, e.created_at, e.endpoint_id`, retrySample, failingFor, testType)
	found, err := pgx.CollectRows(rows, pgx.RowToStructByPos[Endpoint])
	if err != nil {
		return nil, fmt.Errorf("listing endpoints: %w", err)
	}
	return found, nil
}
