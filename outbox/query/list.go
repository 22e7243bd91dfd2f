package query

import (
	"cmp"
	"context"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/internal/bykey"
	"waybill/outbox/machine"
	"waybill/outbox/shippable"
)

// LabelFilter selects labels. Zero values match all.
type LabelFilter struct {
	// OrderID or Order selects one order of Shop. Shop alone selects all of its orders.
	OrderID     int64
	Order, Shop string

	// AnyShop widens a filter that has an order and no Shop to all shops, unless there is such an order without a shop.
	AnyShop bool

	VoidState  string
	Carrier    string
	TrackingNo string

	// DeliveryStatus selects among the labels that have one.
	DeliveryStatus carrier.DeliveryStatus

	// From (inclusive) and To (exclusive) bound the purchase time.
	From, To time.Time

	// Status is "active", "voiding", "voided" or "discarded".
	Status string

	// NewestFirst sorts by descending purchase time, also within one order.
	NewestFirst bool

	// ChangedFrom selects the labels that were stored or changed at or after a time, and sorts them by their latest change.
	ChangedFrom time.Time
}

// IntentFilter selects intents. Zero values match all.
type IntentFilter struct {
	// OrderID or Order selects one order of Shop. Shop alone selects all of its orders.
	OrderID     int64
	Order, Shop string

	// AnyShop widens a filter that has an order and no Shop to all shops, unless there is such an order without a shop.
	AnyShop bool

	// InDoubt is the same as a State of in_doubt.
	InDoubt bool
	State   machine.State
	Carrier string

	// From (inclusive) and To (exclusive) bound the acceptance time.
	From, To time.Time
}

// Labels returns a page of the caller's labels and whether more follow. Only the status "discarded" selects discarded
// labels. By default, lists are sorted oldest first, or by parcel and version within one order. Only the list of an
// order or a tracking number includes archived labels.
func (r *Reader) Labels(ctx context.Context, callerID string, f LabelFilter, page Page) ([]Label, bool, error) {
	withPiece, err := r.labelsWithPiece(ctx, f.TrackingNo)
	if err != nil {
		return nil, false, err
	}
	l, err := r.labelListing(ctx, &callerID, f, withPiece)
	if err != nil {
		return nil, false, err
	}
	l.where("caller_id || '' = ?", callerID) // See OwnedBy.
	if f.Status != "discarded" {
		// Without statistics, Postgres expects IS NULL to match almost nothing and would not use the index's order.
		l.where("num_nulls(discarded) <> 0")
	}
	return r.listLabels(ctx, l, f.ChangedFrom, page)
}

// AllDiscardedLabels returns a page of the labels that were charged but not delivered.
func (r *Reader) AllDiscardedLabels(ctx context.Context, f LabelFilter, page Page) ([]Label, bool, error) {
	l, err := r.labelListing(ctx, nil, f, nil)
	if err != nil {
		return nil, false, err
	}
	l.where("discarded IS NOT NULL")
	return r.listLabels(ctx, l, f.ChangedFrom, page)
}

// labelListing lists the labels of a filter. withPiece are those that have its tracking number on a later piece.
func (r *Reader) labelListing(ctx context.Context, callerID *string, f LabelFilter, withPiece []uuid.UUID) (listing, error) {
	l := listing{table: "labels AS l", all: "all_labels", id: "label_id", at: "bought_at", callerID: callerID}
	if err := l.ofOrder(ctx, r, orderFilter{f.Shop, f.OrderID, f.Order, f.AnyShop}); err != nil {
		return l, err
	}
	l.broad = !l.byParcel && f.TrackingNo == ""
	l.where(cmp.Or(shippable.StatusConditions[f.Status], "false"))
	l.equal("void_state", f.VoidState)
	l.equal("carrier || ''", f.Carrier) // Only a source may use an index on the carrier.
	if f.DeliveryStatus != "" {
		l.where(`(SELECT status FROM label_tracking WHERE label_id = l.label_id) = ?`, string(f.DeliveryStatus))
	}
	// The few labels that are being voided have an index of their own, and are sorted.
	if l.broad && callerID != nil && f.ChangedFrom.IsZero() && f.Status != "voiding" {
		l.addLabelSources(*callerID, f)
	}
	if !l.broad && !l.byParcel {
		l.archived, l.archivedArgs = `a.tracking_no = $1 OR a.label_id = ANY ($2)`, []any{f.TrackingNo, withPiece}
	}
	if len(withPiece) == 0 {
		l.equal("tracking_no", f.TrackingNo)
	} else {
		l.where(`label_id = ANY (?::uuid[] || ARRAY(SELECT label_id FROM labels WHERE tracking_no = ?))`, withPiece, f.TrackingNo)
	}
	l.between(f.From, f.To)
	if f.NewestFirst {
		l.descending, l.byParcel, l.byShop = true, false, false
	}
	return l, nil
}

// addLabelSources adds the index of each field that the filter sets, or else the index of all the caller's labels.
func (l *listing) addLabelSources(callerID string, f LabelFilter) {
	const rowsOf = `SELECT 0, bought_at, label_id FROM `
	own := l.bind(` AND `+bykey.Listed("caller_id")+` = ?`, callerID)
	l.through("labels", "shop", f.Shop, own)
	l.through("labels", "carrier", f.Carrier, own)
	if f.VoidState != "none" {
		l.through("labels", "void_state", f.VoidState, own)
	}
	switch f.Status {
	case "voided":
		l.through("labels", "void_state", f.Status, own)
	case "discarded":
		l.sources = append(l.sources, rowsOf+`labels WHERE discarded IS NOT NULL`)
	}
	if f.DeliveryStatus != "" {
		l.sources = append(l.sources, l.bind(rowsOf+`label_tracking WHERE caller_id = ? AND status = ?`, callerID, string(f.DeliveryStatus)))
	}
	if len(l.sources) == 0 || f.Status == "discarded" { // The index of discarded labels has those of all callers.
		l.sources = append(l.sources, l.bind(rowsOf+`labels WHERE caller_id = ?`, callerID))
	}
}

// Intents returns a page of the caller's intents and whether more follow.
func (r *Reader) Intents(ctx context.Context, callerID string, f IntentFilter, page Page) ([]Intent, bool, error) {
	return r.intents(ctx, &callerID, f, page)
}

// AnyIntents returns a page of the intents of all callers, in any state.
func (r *Reader) AnyIntents(ctx context.Context, f IntentFilter, page Page) ([]Intent, bool, error) {
	return r.intents(ctx, nil, f, page)
}

func (r *Reader) intents(ctx context.Context, callerID *string, f IntentFilter, page Page) ([]Intent, bool, error) {
	l := listing{table: "label_intents AS i", all: "all_intents", id: "intent_id", at: "created_at", callerID: callerID}
	if callerID != nil {
		l.where("caller_id = ?", *callerID)
	}
	if err := l.ofOrder(ctx, r, orderFilter{f.Shop, f.OrderID, f.Order, f.AnyShop}); err != nil {
		return nil, false, err
	}
	l.broad = !l.byParcel

	// The state has no index, which would prevent HOT updates on every purchase. Each rare state is
	// found through a column or table that purchases leave alone.
	switch {
	case f.InDoubt || f.State == machine.InDoubt:
		l.where("settled_by IS NOT NULL")
		l.byCaller, l.broad = callerID == nil, false
	case f.State == machine.Pending && l.broad:
		l.joinedAt, l.join = "k.at", `
			JOIN (SELECT caller_id, idem_key, created_at FROM idempotency_keys WHERE expires_at IS NULL)
				AS k (caller, key, at) ON k.caller = i.caller_id AND k.key = i.idem_key`
	case l.broad:
		if f.State == machine.Rejected || f.State == machine.Failed {
			l.through("unsuccessful_intents", "state", string(f.State), "")
		}
		l.through("label_intents", "shop", f.Shop, "")
		l.through("label_intents", "carrier", f.Carrier, "")
		if callerID != nil {
			l.through("label_intents", "caller_id", *callerID, "")
		}
		if len(l.sources) == 0 {
			l.sources = []string{`SELECT 0, created_at, intent_id FROM label_intents`}
		}
	}
	l.equal("state", string(f.State))
	l.equal("carrier", f.Carrier)
	l.between(f.From, f.To)
	return listed(ctx, r, l, page, intentColumns, scanIntent)
}
