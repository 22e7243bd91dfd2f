package reconcile

import (
	"context"
	"iter"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
)

// isUnseen tells of a finding "f" that this run did not find it; isWaiting also that it waits for a person.
const (
	isUnseen = `
		f.carrier = $1
		AND f.first_seen <= $2
		AND NOT EXISTS (SELECT FROM staged_findings s WHERE s.finding_id = f.finding_id)`
	isWaiting = isUnseen + `
		AND f.state IN ('new', 'open')`
)

// labelOf is the label that a finding "f" names; NULL for none, and for what a saved answer may say in its place.
const labelOf = `CASE WHEN f.label_id ~ '^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$' THEN f.label_id::uuid END`

// purgedQuery reads the findings about keys that are purged by now. That a caller was told of a label which does not
// exist is mended by the label alone; the others can be looked for as long as there is the key. One that was missing too
// early for a retention that has been corrected since was never missing.
const purgedQuery = `
	SELECT ` + storedFinding + `
	FROM findings f
	LEFT JOIN labels l ON l.label_id = ` + labelOf + `
	LEFT JOIN idempotency_keys k ON k.caller_id = l.caller_id AND k.idem_key = l.created_by_key
	WHERE ` + isWaiting + `
		AND f.kind IN ('key_without_label', 'label_without_key', 'key_label_mismatch')
		AND CASE f.kind
			WHEN 'key_without_label' THEN l.label_id IS NULL
			WHEN 'label_without_key' THEN k.caller_id IS NULL AND (
				f.why <> 'no_key_record_inside_the_retention'
				OR l.bought_at + $3::interval > (
					SELECT r.first_run_at FROM reconcile_runs r WHERE r.carrier = f.carrier AND r.as_of = f.first_seen
				)
			)
			ELSE k.caller_id IS NULL
		END
	ORDER BY f.finding_id`

// findWaiting finds again what no run can look for any more: that it is out of sight does not mean that it is
// mended. A person's decision ends it.
func (r *reconciliation) findWaiting(ctx context.Context, snap *snapshot, _ reconcile.Rules) error {
	if r.state == nil {
		return nil
	}
	if err := r.state.flush(); err != nil {
		return err
	}
	for _, waiting := range []iter.Seq2[reconcile.Finding, error]{
		rows(ctx, snap, "purged_keys", scanPurged, purgedQuery, r.settings.carrier, dayOf(r.state.asOf), r.settings.keyTTL),
		rows(ctx, snap, "unjudged", scanUnjudged, unjudgedQuery, r.unjudgedArgs()...),
	} {
		for f, err := range waiting {
			if err != nil {
				return err
			}
			if err := r.find(f); err != nil {
				return err
			}
		}
	}
	return nil
}

func scanPurged(row pgx.CollectableRow) (reconcile.Finding, error) {
	f, err := scanFinding(row)
	f.Advice = "The key is purged, so no run can tell whether this is mended: when it is, acknowledge the finding."
	return f, err
}
