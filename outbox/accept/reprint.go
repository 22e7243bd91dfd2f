package accept

import (
	"context"
	"errors"

	"waybill/internal/bykey"
	"waybill/outbox/internal/txn"
	"waybill/outbox/recovery"
)

// ErrVersionConflict means that the caller has not ordered the previous version of a label, or that this version
// may still deliver a label.
var ErrVersionConflict = errors.New("the previous label version is missing or unfinished")

// MayOrder returns ErrVersionConflict unless the caller may order this version of a parcel's label. It reads only the
// submission's CallerID, Parcel and FirstSentAt.
//
// The first version is always allowed. A later one must wait until the previous one has ended or is cancelled, because both
// could be delivered for one box. A cancellation is not enough if a restore concerns the order. After a restore, versions may
// be repeated in any order, and the workers keep them apart.
func (s *Service) MayOrder(ctx context.Context, sub Submission) error {
	p := sub.Parcel
	if p.LabelVersion <= 1 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	mayBeLost, args := sub.forRecovery().MayBeLostSQL(p.OrderID, p.ParcelNo, p.LabelVersion-1, sub.CallerID, p.OrderText, p.Shop)
	var allowed bool
	err := bykey.DB{Pool: s.cfg.Txn.DB, Also: bykey.Replan}.QueryRow(ctx, `
		SELECT coalesce(bool_or(label_version = $3 AND caller_id = $4 AND (finished OR `+recovery.AbandonedSQL+`)), false)
			OR `+mayBeLost+` AND coalesce(bool_and(caller_id = $4), true)
		FROM all_intents AS o
		WHERE (order_id = $1 OR order_text = $5 AND shop = $6) AND parcel_no <= $2 AND $2 - parcel_no < pieces`, args...).Scan(&allowed)
	if err == nil && !allowed {
		return ErrVersionConflict
	}
	return txn.ReadError("label version", err)
}
