package query

import (
	"context"
	"math"
)

// Versions returns all of the caller's intents and labels for the shop's order that a parcel belongs to, by parcel and version. It
// includes archived ones, and sets [Intent.Return]. The labels are read last, so they may be newer than the intents.
func (r *Reader) Versions(ctx context.Context, callerID string, p Parcel) ([]Intent, []Label, error) {
	all := Page{Limit: math.MaxInt32 - 1}
	l := listing{table: "label_intents AS i", callerID: &callerID}
	l.where("caller_id || '' = ?", callerID) // See OwnedBy.
	if err := l.ofOrder(ctx, r, orderFilter{shop: p.Shop, text: p.Order()}); err != nil {
		return nil, nil, err
	}
	intents, _, err := listed(ctx, r, l, all, intentColumns+`, is_return(i.intent_id) AS return`, scanIntent)
	if err != nil || len(intents) == 0 {
		return nil, nil, err
	}
	labels, _, err := r.Labels(ctx, callerID, LabelFilter{Shop: p.Shop, Order: p.Order()}, all)
	return intents, labels, err
}
