package records

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/storage/audit"
)

// Decision is an entry of the audit log.
type Decision struct {
	At time.Time
	// Seq orders entries that have the same time.
	Seq int
	// Action is "topic.verb". The subject of the topics intent and finding is the record's id.
	Actor, Action, Subject, Reason string
	// Order is the order id, if the subject is an intent.
	Order string
}

// Topic is the kind of thing that was decided about.
func (d Decision) Topic() string {
	topic, _, _ := strings.Cut(d.Action, ".")
	return topic
}

// auditSources are the tables in which the console, the API and the commands record decisions.
var auditSources = []string{
	`SELECT recorded_at, entry_id * 5, actor, action, subject, reason FROM audit_log`,
	// A cancellation is in the timeline and, unless an older release made it, in audit_log. One transaction writes both.
	`SELECT recorded_at, call_id * 5 + 1, actor, 'intent.' || outcome, intent_id::text, carrier_message
		FROM carrier_calls AS c WHERE actor IS NOT NULL AND (outcome <> 'cancel_requested' OR NOT EXISTS (
			SELECT FROM audit_log AS a
			WHERE a.recorded_at = c.recorded_at AND a.action = 'intent.cancel' AND a.subject = c.intent_id::text OFFSET 0
		))`,
	`SELECT changed_at, change_id * 5 + 2, actor, 'finding.' || CASE WHEN written_off THEN 'write_off' WHEN action = 'dispute' THEN 'disputed'
		WHEN state = 'new' OR state = coalesce((
			SELECT state FROM finding_changes WHERE finding_id = c.finding_id AND change_id + 0 < c.change_id ORDER BY change_id + 0 DESC LIMIT 1
		), 'open') THEN 'note' ELSE state END, finding_id, why
		FROM ` + findingChanges + ` AS c
		WHERE actor <> 'reconcile'`,
	`SELECT began_at, recovery_id * 5 + 3, began_by, 'recovery.begin', 'Database', began_why FROM recoveries WHERE NOT witnessed`,
	`SELECT ended_at, recovery_id * 5 + 4, ended_by, 'recovery.end', 'Database', ended_why FROM recoveries WHERE NOT witnessed`,
}

// Decisions returns a page of the audit log, newest first, for the actors whose name contains actor.
func (s Store) Decisions(ctx context.Context, actor, cursor string) (Page[Decision], error) {
	at, seq, err := parseCursor(cursor, strconv.Atoi)
	if err != nil {
		return Page[Decision]{}, err
	}
	const newest = ` ORDER BY at DESC, seq DESC LIMIT $4`
	parts := make([]string, len(auditSources))
	for i, source := range auditSources {
		parts[i] = `(SELECT * FROM (` + source + `) AS d (at, seq, actor, action, subject, reason)
			WHERE (at, seq) < (coalesce($1::timestamptz, 'infinity'), $2) AND strpos(lower(actor), lower($3)) <> 0` + newest + `)`
	}
	items, err := list[Decision](ctx, s, `
		SELECT d.*, coalesce(CASE WHEN action LIKE 'intent.%' THEN (
			SELECT coalesce(order_text, order_id::text) FROM all_intents WHERE intent_id = d.subject::uuid
		) END, '')
		FROM (`+strings.Join(parts, " UNION ALL ")+`) AS d`+newest, at, seq, actor, PageSize+1)
	return paginate(items, func(d Decision) string { return formatCursor(d.At, strconv.Itoa(d.Seq)) }), err
}

// AuditExport records that orders are exported, because an export has their recipients.
func (s Store) AuditExport(ctx context.Context, orders int) error {
	return pgx.BeginFunc(ctx, s.DB, func(tx pgx.Tx) error {
		return audit.Record(ctx, tx, audit.ExportOrders, audit.Count(int64(orders), "order"), "")
	})
}
