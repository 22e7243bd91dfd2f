// Package labelid handles carriers' reuse of label ids and tracking numbers.
package labelid

import (
	"context"
	"fmt"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/carrier"
	"waybill/outbox/query"
	"waybill/storage/archive"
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

// Taken reports whether a label that is not reusable has the sale's id or one of its tracking numbers. The tracking
// number catches a label whose account or id is spelled differently. Call Release first.
func (s Sale) Taken(ctx context.Context, tx pgx.Tx) (bool, error) {
	numbers := append(query.ListTracking(s.Label).Numbers(), s.Label.TrackingNo)
	// Postgres comes first, to find a label that is archived between the two reads.
	if taken, err := s.takenIn(ctx, tx, numbers); taken || err != nil {
		return taken, err
	}
	view, archived, err := archive.View(ctx, tx, `a.carrier = $1 AND (
		a.carrier_label_id = $2 OR a.tracking_no = ANY ($3) OR a.label_id = ANY (ARRAY(SELECT label_id FROM label_pieces WHERE tracking_no = ANY ($3)))
	)`, s.Carrier, s.Label.ID, numbers)
	if err != nil || !archived {
		return false, err
	}
	return s.takenIn(ctx, view, numbers)
}

func (s Sale) takenIn(ctx context.Context, db archive.Querier, numbers []string) (taken bool, err error) {
	err = db.QueryRow(ctx, `
		SELECT EXISTS (SELECT FROM labels AS l WHERE l.carrier = $1 AND l.account = $2 AND l.carrier_label_id = $3 AND NOT `+reusable+`)
			OR EXISTS (SELECT FROM labels AS l WHERE l.carrier = $1 AND l.tracking_no = ANY ($6) AND NOT `+reusable+`)
			OR EXISTS (
				SELECT FROM label_pieces AS p JOIN labels AS l USING (label_id)
				WHERE l.carrier = $1 AND p.tracking_no = ANY ($6) AND NOT `+reusable+`
			)`,
		s.Carrier, s.Account, s.Label.ID, s.At.Add(-UniqueFor), s.IntentID, numbers).Scan(&taken)
	if err != nil {
		return false, fmt.Errorf("looking for the label: %w", err)
	}
	return taken, nil
}
