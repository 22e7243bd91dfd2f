package outbox

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/maintenance"
	"waybill/outbox/internal/query"
)

// numberKept is for how long a carrier's id of a label surely names that label alone. Where it is the tracking number,
// the carrier gives it to another parcel later: after 120 days, it is said of USPS.
const numberKept = maintenance.NumberKept

// soldBy is the last moment at which label l may have been bought: one that was settled bears the date of its intent's
// first call.
const soldBy = `greatest(l.bought_at, (SELECT i.last_call_until FROM label_intents AS i WHERE i.intent_id = l.intent_id))`

// ofSameParcel is true if label l belongs to the same parcel as intent $5.
var ofSameParcel = `EXISTS (SELECT FROM label_intents AS own WHERE own.intent_id = $5 AND ` + query.SameParcel("l", "own") + `)`

// releaseReusedID lets a new label have the carrier's id of an old one, whose number has come round again. The old one is
// told apart by our own id, and the carrier is asked nothing about it any more. It returns whether there was one.
func releaseReusedID(ctx context.Context, tx pgx.Tx, it completeItem) (bool, error) {
	tag, err := tx.Exec(ctx, `
		UPDATE labels AS l
		SET carrier_label_id = l.carrier_label_id || '~' || l.label_id
		WHERE l.carrier = $1 AND l.account = $2 AND l.carrier_label_id = $3
			AND `+soldBy+` < $4
			-- What the same parcel had before is no new label.
			AND NOT `+ofSameParcel,
		it.order.carrier, it.account, it.conclusion.Label.ID, it.boughtAt.Add(-numberKept),
		it.lease.intentID)
	if err != nil {
		return false, fmt.Errorf("passing a label's number on: %w", err)
	}
	return tag.RowsAffected() > 0, nil
}
