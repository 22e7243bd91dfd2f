// Package labelid handles carriers' reuse of label ids and tracking numbers.
package labelid

import (
	"context"
	"fmt"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/internal/query"
)

// UniqueFor is how long a carrier's id is trusted to identify one label. Some ids are tracking numbers,
// which USPS reportedly reuses after 120 days.
const UniqueFor = 90 * 24 * time.Hour

// LatestSale is SQL for the latest time at which label l may have been sold. It can be later than
// bought_at, because a settled label is dated at its intent's first call.
const LatestSale = `greatest(l.bought_at, (SELECT i.last_call_until FROM label_intents AS i WHERE i.intent_id = l.intent_id))`

// reusable is true if label l was sold before $4 and for another parcel than that of intent $5.
var reusable = `(` + LatestSale + ` < $4
	AND NOT EXISTS (SELECT FROM label_intents AS own WHERE own.intent_id = $5 AND ` + query.SameParcel("l", "own") + `))`

// Sale is a label that is about to be stored.
type Sale struct {
	IntentID         uuid.UUID
	Carrier, Account string
	Label            *carrier.Label
	At               time.Time
}

// Release frees the sale's id from an old label, and reports whether there was one. The old label's id
// gets a suffix; it is too old to be sent to the carrier again.
func (s Sale) Release(ctx context.Context, tx pgx.Tx) (bool, error) {
	tag, err := tx.Exec(ctx, `
		UPDATE labels AS l
		SET carrier_label_id = l.carrier_label_id || '~' || l.label_id
		WHERE l.carrier = $1 AND l.account = $2 AND l.carrier_label_id = $3 AND `+reusable,
		s.Carrier, s.Account, s.Label.ID, s.At.Add(-UniqueFor), s.IntentID)
	if err != nil {
		return false, fmt.Errorf("releasing a reused label id: %w", err)
	}
	return tag.RowsAffected() > 0, nil
}

// Taken reports whether a stored label has the sale's id, or has one of its tracking numbers and is not
// reusable. The tracking number catches a label whose account or id is spelled differently.
func (s Sale) Taken(ctx context.Context, tx pgx.Tx) (taken bool, err error) {
	err = tx.QueryRow(ctx, `
		SELECT EXISTS (SELECT FROM labels WHERE carrier = $1 AND account = $2 AND carrier_label_id = $3)
			OR EXISTS (SELECT FROM labels AS l WHERE l.carrier = $1 AND l.tracking_no = ANY ($6) AND NOT `+reusable+`)
			OR EXISTS (
				SELECT FROM label_pieces AS p JOIN labels AS l USING (label_id)
				WHERE l.carrier = $1 AND p.tracking_no = ANY ($6) AND NOT `+reusable+`
			)
			-- An archived label is old enough to be reusable, except for its own parcel.
			OR EXISTS (
				SELECT FROM archived_orders AS l JOIN label_intents AS own ON `+query.SameParcel("l", "own")+`
				WHERE own.intent_id = $5 AND l.carrier = $1 AND (l.tracking_no = ANY ($6) OR l.carrier_label_id = $3)
			)`,
		s.Carrier, s.Account, s.Label.ID, s.At.Add(-UniqueFor), s.IntentID,
		append(query.ListTracking(s.Label).Numbers(), s.Label.TrackingNo)).Scan(&taken)
	if err != nil {
		return false, fmt.Errorf("looking for the label: %w", err)
	}
	return taken, nil
}
