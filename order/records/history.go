package records

import (
	"context"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
)

// Change is an event of a parcel that the outbox's timeline lacks, or has without its reason.
type Change struct {
	At time.Time
	// Kind is cancel, void, replace, hold, release, print, fetch, pull, departure or manifest.
	// A void without an actor was requested by Waybill or the next version.
	Kind          string
	Actor, Reason string
}

// Changes returns an intent's cancellation, and its label's holds, replacement, latest void request and handover, oldest first.
// The audit log indexes only holds by their subject, but every entry has the time of the change that it records.
func (s Store) Changes(ctx context.Context, id uuid.UUID) ([]Change, error) {
	db, err := s.withArchived(ctx, id)
	if err != nil {
		return nil, err
	}
	rows, _ := db.Query(ctx, `
		SELECT c.at, c.kind, coalesce(a.actor, ''), coalesce(a.reason, '')
		FROM (
			SELECT recorded_at, 'cancel' FROM carrier_calls WHERE intent_id = $1 AND outcome = 'cancel_requested'
			UNION ALL SELECT replaced_at, 'replace' FROM labels WHERE intent_id = $1 AND replaced_at IS NOT NULL
			UNION ALL SELECT void_requested_at, 'void' FROM labels WHERE intent_id = $1 AND void_requested_at IS NOT NULL
			UNION ALL SELECT acknowledged_at, 'departure' FROM label_prints
				WHERE label_id = ANY (ARRAY(SELECT label_id FROM labels WHERE intent_id = $1)) AND acknowledged_at IS NOT NULL
			UNION ALL SELECT recorded_at, split_part(action, '.', 2) FROM audit_log
				WHERE subject = $1::uuid::text AND action IN ('intent.hold', 'intent.release')
		) AS c (at, kind)
		LEFT JOIN LATERAL (
			SELECT actor, reason FROM audit_log WHERE recorded_at = c.at AND action = 'intent.' || c.kind AND subject = $1::uuid::text LIMIT 1
		) AS a ON true
		UNION ALL
		SELECT h.at, h.kind, coalesce(h.actor, ''), ''
		FROM labels AS l
		LEFT JOIN LATERAL (SELECT * FROM label_prints WHERE label_id = l.label_id LIMIT 1) AS p ON true
		LEFT JOIN LATERAL (SELECT * FROM manifest_labels WHERE label_id = l.label_id AND left_off IS NULL LIMIT 1) AS m ON true
		LEFT JOIN LATERAL (SELECT created_at FROM manifest_forms WHERE manifest_id = m.manifest_id AND form_no = m.form_no LIMIT 1) AS f ON true,
			LATERAL (VALUES
				(p.printed_at, 'print', p.printed_by), ((SELECT min(fetched_at) FROM piece_fetches WHERE label_id = l.label_id), 'fetch', ''),
				(p.pulled_at, 'pull', ''), (f.created_at, 'manifest', '')
			) AS h (at, kind, actor)
		WHERE l.intent_id = $1 AND h.at IS NOT NULL
		ORDER BY 1, 2`, id)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Change])
}
