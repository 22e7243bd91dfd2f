// Package void owns the void state of labels: when a void may be requested, and the job that sends it.
// A void is idempotent at the carrier, so it needs no lease.
package void

import (
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/jobs"
	"waybill/outbox/query"
	"waybill/outbox/shippable"
	"waybill/storage/audit"
)

// The states of a label's void.
const (
	None      = "none"
	Requested = "requested"
	Voided    = "voided"
	Refused   = "refused"
	InDoubt   = "in_doubt" // The carrier gave no clear response to any attempt.
)

// Request moves l to Requested, unless its void is in progress or the carrier has decided it. A refusal is final unless
// again is true, because callers repeat their request to poll for its result.
func Request(l *query.Label, again bool) {
	if l.VoidState == None || l.VoidState == InDoubt || l.VoidState == Refused && (again || l.VoidCode == carrier.CodeVoidNotOffered) {
		l.VoidState, l.VoidCode, l.VoidMessage = Requested, "", ""
	}
}

// Reprints collects the new labels of a batch that may replace an earlier version.
type Reprints struct {
	Intents []uuid.UUID

	// Jobs is filled when the batch is sent. The same transaction must insert them.
	Jobs []jobs.VoidLabel
}

// Add records a new label.
func (r *Reprints) Add(l *query.Label) {
	if l.Parcel.LabelVersion > 1 {
		r.Intents = append(r.Intents, l.IntentID)
	}
}

// meant is SQL that is true if void_previous of an intent i may void its previous label l. With another label in between, the
// caller may have meant that one. The void then spares a parcel that has left, and an order whose void a restore may have lost.
var meant = `(
	NOT EXISTS (
		SELECT FROM labels AS o
		WHERE ` + query.SameParcel("o", "i") + ` AND o.label_version > l.label_version AND o.label_version < i.label_version AND o.discarded IS NULL OFFSET 0
	) OR NOT ` + shippable.Scanned("l") + ` AND (
		i.recovery_id IS NULL AND NOT EXISTS (SELECT FROM recovery_intents WHERE intent_id = i.intent_id OFFSET 0) OR cardinality(` + shippable.Previous("i") + `) = 1
	))`

// Queue marks each order's [shippable.Previous] labels as replaced. If the order has void_previous, it also
// requests their void, by the rule of [Request]. The batch must be the one that stores the new labels, so
// that a crash cannot leave both live.
//
// After a restore, a version in between may be missing or unfinished, and be the one that was meant. The
// void then waits until the recovery has ruled that out and calls Queue again.
func (r *Reprints) Queue(batch *pgx.Batch) {
	if len(r.Intents) == 0 {
		return
	}
	batch.Queue(`
		WITH replaced AS (
			UPDATE labels AS l
			SET replaced_at = CASE WHEN before.asked OR l.void_state IN ('none', 'refused') THEN now() ELSE coalesce(l.replaced_at, now()) END,
				revision = l.revision + before.asked::integer,
				void_state = CASE WHEN before.asked THEN 'requested' ELSE l.void_state END,
				void_requested_at = CASE WHEN before.asked THEN now() ELSE l.void_requested_at END,
				void_code = CASE WHEN before.asked THEN '' ELSE l.void_code END,
				void_message = CASE WHEN before.asked THEN '' ELSE l.void_message END
			FROM (
				SELECT l.label_id, i.label_version AS version, i.void_previous AND `+requestable+` AND `+meant+` AND NOT EXISTS (
					-- In a select list, the series ends with its first match.
					SELECT FROM (SELECT generate_series(l.label_version + 1, i.label_version - 1) AS version) AS gap
					WHERE NOT coalesce(
						(
							SELECT o.finished_at IS NOT NULL OR o.cancelled_by IS NOT NULL FROM label_intents AS o
							WHERE `+query.SameParcel("o", "i")+` AND o.label_version = gap.version
						),
						(
							SELECT bool_and(c.result IS NOT DISTINCT FROM 'none') FROM recovery_checks AS c
							WHERE c.intent_id = i.intent_id AND c.label_version = gap.version
						), false)
				) AS asked
				FROM unnest($1::uuid[]) AS t (intent_id)
				CROSS JOIN LATERAL (
					SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1
				) AS i
				CROSS JOIN LATERAL unnest(`+shippable.Previous("i")+`) AS previous (label_id)
				CROSS JOIN LATERAL (
					SELECT l.label_id, l.intent_id, l.void_state, l.void_code, l.void_requested_at, l.label_version FROM labels AS l
					WHERE l.label_id = previous.label_id AND l.caller_id || '' = i.caller_id
					LIMIT 1
					-- Its caller may be changing it.
					FOR NO KEY UPDATE
				) AS l
			) AS before
			WHERE l.label_id = before.label_id
			RETURNING l.label_id, l.intent_id, l.caller_id, l.carrier, before.asked, before.version
		), audited AS (
			`+audit.Insert+`SELECT caller_id, $2, intent_id::text, 'void_previous of version ' || version FROM replaced WHERE asked
		)
		SELECT label_id, carrier, asked FROM replaced`, r.Intents, string(audit.Void),
	).Query(func(rows pgx.Rows) error {
		var job jobs.VoidLabel
		var asked bool
		_, err := pgx.ForEachRow(rows, []any{&job.LabelID, &job.Carrier, &asked}, func() error {
			if asked {
				r.Jobs = append(r.Jobs, job)
			}
			return nil
		})
		return err
	})
}
