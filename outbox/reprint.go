package outbox

import (
	"context"
	"errors"

	"waybill/outbox/internal/query"
	"waybill/outbox/internal/recovery"
	"waybill/outbox/internal/txn"
)

// ErrVersionConflict means that a label cannot be ordered yet in the version that is asked for: the one
// before it was not ordered by the caller, or what became of it is not known.
var ErrVersionConflict = errors.New("the previous label version is missing or unfinished")

// MayOrder tells whether the caller may order a parcel's label in this version. The first one is always
// free; a later one is a reprint, and two versions under way, or in doubt, could both be bought for one box.
// After a restore, lost orders may be repeated in any order, and the workers keep the versions apart.
// The errors are ErrVersionConflict and ErrUnavailable.
func (o *Outbox) MayOrder(ctx context.Context, callerID string, p Parcel) error {
	if p.LabelVersion <= 1 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	var allowed bool
	err := o.db.QueryRow(ctx, `
		SELECT coalesce(bool_or(label_version = $3 AND caller_id = $4 AND finished), false)
			OR `+recovery.MayBeLostSQL("$7")+` AND coalesce(bool_and(caller_id = $4), true)
		FROM all_intents
		WHERE (order_id = $1 OR order_text = $5 AND shop = $6) AND parcel_no <= $2 AND $2 - parcel_no < pieces`,
		p.OrderID, p.ParcelNo, p.LabelVersion-1, callerID, p.OrderText, p.Shop, query.Reference(p)).Scan(&allowed)
	if err == nil && !allowed {
		return ErrVersionConflict
	}
	return txn.ReadError("label version", err)
}
