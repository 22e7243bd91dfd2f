package webhook

import (
	"context"
	"fmt"
)

// A failing endpoint gets only a probe after each rest. If its events arrive faster than that, most of them never get
// an attempt of their own, and the backlog would grow without bound. Each failed probe therefore also counts for the
// events that wait behind it, and an event is given up once it has waited through all of probeRetries in a row.
//
// Counting on every row would rewrite the backlog after each probe. Instead, the sweeper marks the newest event with
// the endpoint's number of failures. That event and all older ones have waited through every failure since. A mark
// from an earlier outage only makes them wait longer, because the endpoint's count has started again from 0.

// failing is true for a webhook endpoint e that is being probed.
const failing = `e.failures > 0 AND e.disabled_at IS NULL AND NOT ` + isTopic

// markBacklogs marks the newest event of each failing endpoint.
func (s *Sender) markBacklogs(ctx context.Context) error {
	_, err := s.db.Exec(ctx, `
		UPDATE webhook_deliveries AS d
		SET endpoint_failures = (SELECT e.failures FROM webhook_endpoints AS e WHERE e.endpoint_id = d.endpoint_id)
		WHERE ctid = ANY (ARRAY(
			SELECT newest.ctid
			FROM webhook_endpoints AS e
			CROSS JOIN LATERAL (
				SELECT d.ctid, d.endpoint_failures
				FROM webhook_deliveries AS d
				WHERE d.endpoint_id = e.endpoint_id AND d.state = 'due'
				ORDER BY d.due_since DESC
				LIMIT 1
			) AS newest
			WHERE `+failing+` AND newest.endpoint_failures IS NULL
		))`, replan)
	if err != nil {
		return fmt.Errorf("marking the events of failing endpoints: %w", err)
	}
	return nil
}

// giveUpBacklogs gives up the events that have waited through all of their endpoint's probes.
func (s *Sender) giveUpBacklogs(ctx context.Context) error {
	for ctx.Err() == nil {
		tag, err := s.db.Exec(ctx, `
			UPDATE webhook_deliveries
			SET state = 'given_up', ended_at = clock_timestamp()
			WHERE ctid = ANY (ARRAY(
				SELECT d.ctid
				FROM webhook_endpoints AS e
				CROSS JOIN LATERAL (
					SELECT d.due_since, d.endpoint_failures
					FROM webhook_deliveries AS d
					WHERE d.endpoint_id = e.endpoint_id AND d.state = 'due' AND d.endpoint_failures IS NOT NULL
					ORDER BY d.due_since
					LIMIT 1
				) AS mark
				CROSS JOIN LATERAL (
					SELECT d.ctid
					FROM webhook_deliveries AS d
					WHERE d.endpoint_id = e.endpoint_id AND d.state = 'due' AND d.due_since <= mark.due_since
						AND e.failures - mark.endpoint_failures >= $1
					ORDER BY d.due_since, d.endpoint_failures NULLS FIRST -- The mark must be the last to go.
					LIMIT $2
					FOR UPDATE SKIP LOCKED
				) AS d
				WHERE `+failing+` AND e.failures >= $1
				LIMIT $2
			))`, replan, probeRetries.Attempts, sweepBatch)
		if err != nil {
			return fmt.Errorf("giving up the events of failing endpoints: %w", err)
		}
		if tag.RowsAffected() == 0 {
			break
		}
	}
	return nil
}
