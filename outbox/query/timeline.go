package query

import (
	"context"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/txn"
	"waybill/storage/accountid"
	"waybill/storage/archive"
)

// MaxEntries bounds a timeline. Older entries are omitted.
const MaxEntries = 200

// TimelineEntry is the result of a carrier request, or a decision.
type TimelineEntry struct {
	At          time.Time
	Kind        string // buy, find, void, settle
	Outcome     string
	Reason      string
	CarrierCode string

	// Words is the carrier's message or the reason for a decision, and Actor made the decision. Both are
	// for operators only, except for the Words of a skipped choice.
	Words string
	Actor string

	// These describe the label that the carrier showed, if any. Currency is empty if the price is unknown.
	CarrierLabelID, TrackingNo string
	CostCents                  int64
	Currency                   string

	// Carrier and Service name the choice that was quoted, taken or skipped. CostCents is then its quote. An entry with a
	// label has only a Service, and only if that is not the one ordered.
	Carrier, Service string
}

// Timeline returns the history of one of the caller's intents, oldest first. A successful purchase has
// no row in carrier_calls, so its entry comes from the label.
func (r *Reader) Timeline(ctx context.Context, callerID string, id uuid.UUID) ([]TimelineEntry, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	db, _, err := archive.View(ctx, r.db, `a.intent_id = $2 AND `+OwnedBy("a"), callerID, id)
	if err != nil {
		return nil, txn.ReadError("timeline", err)
	}
	rows, _ := db.Query(ctx, `
		SELECT e.at, e.kind, e.outcome, e.reason, e.carrier_code, e.words, e.actor,
			e.carrier_label_id, e.tracking_no, e.cost_cents, e.currency, e.carrier, e.service
		FROM (
			(
				SELECT
					c.call_id, c.recorded_at AS at, c.kind, c.outcome, c.reason, c.carrier_code,
					c.carrier_message AS words, coalesce(c.actor, '') AS actor,
					coalesce(c.carrier_label_id, '') AS carrier_label_id, coalesce(c.tracking_no, '') AS tracking_no,
					coalesce(c.cost_cents, 0) AS cost_cents, CASE WHEN c.cost_cents IS NULL THEN '' ELSE c.currency END AS currency,
					coalesce(`+accountid.NameSQL("c.choice_carrier")+`, '') AS carrier, coalesce(c.choice_service, '') AS service
				FROM label_intents AS i
				JOIN carrier_calls AS c ON c.intent_id = i.intent_id
				WHERE `+OwnedBy("i")+` AND i.intent_id = $2
				ORDER BY c.call_id + 0 DESC -- Postgres might otherwise walk the calls of all intents.
				LIMIT $3 - 1
			)
			UNION ALL
			SELECT 0, l.bought_at, 'buy', 'bought', '', '', '', '', '', '', 0, '', '', ''
			FROM labels AS l
			WHERE `+OwnedBy("l")+` AND l.intent_id = $2 AND l.learned_by IN ('call', 'late_call')
		) AS e
		ORDER BY e.at, e.call_id`, callerID, id, MaxEntries)
	entries, err := pgx.CollectRows(rows, pgx.RowToStructByName[TimelineEntry])
	return entries, txn.ReadError("timeline", err)
}
