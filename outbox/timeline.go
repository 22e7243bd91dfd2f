package outbox

import (
	"context"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/txn"
)

// maxEntries bounds a timeline; an intent that has more entries shows its last ones.
const maxEntries = 200

// TimelineEntry is something that became known of an intent: what a call or a look-up came to, or what somebody
// decided.
type TimelineEntry struct {
	At          time.Time
	Kind        string // buy, find, void, settle
	Outcome     string
	Reason      string
	CarrierCode string

	// Words are the carrier's, or why somebody decided, and Actor is who that was. They are for operators, not for callers.
	Words string
	Actor string
}

// Timeline returns what became known of one of the caller's intents, oldest first; none of another caller's. The call
// that bought leaves no row of its own: the label says when it did.
func (o *Outbox) Timeline(ctx context.Context, callerID string, id uuid.UUID) ([]TimelineEntry, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, err := o.db.Query(ctx, `
		SELECT e.at, e.kind, e.outcome, e.reason, e.carrier_code, e.words, e.actor
		FROM (
			(
				SELECT
					c.call_id, c.recorded_at AS at, c.kind, c.outcome, c.reason, c.carrier_code,
					c.carrier_message AS words, coalesce(c.actor, '') AS actor
				FROM label_intents AS i
				JOIN carrier_calls AS c ON c.intent_id = i.intent_id
				WHERE i.caller_id = $1 AND i.intent_id = $2
				ORDER BY c.call_id DESC
				LIMIT $3 - 1
			)
			UNION ALL
			SELECT 0, l.bought_at, 'buy', 'bought', '', '', '', ''
			FROM labels AS l
			WHERE l.caller_id = $1 AND l.intent_id = $2 AND l.learned_by IN ('call', 'late_call')
		) AS e
		ORDER BY e.at, e.call_id`, callerID, id, maxEntries)
	if err != nil {
		return nil, txn.ReadError("timeline", err)
	}
	entries, err := pgx.CollectRows(rows, pgx.RowToStructByPos[TimelineEntry])
	return entries, txn.ReadError("timeline", err)
}
