package settlement

import (
	"cmp"
	"context"
	"strings"

	"waybill/outbox/machine"
	"waybill/outbox/settle"
)

// PlanSelection plans one verdict for the selected orders. "Bought" records the one label that an order's evidence
// shows. "Not bought" skips the orders whose evidence shows any. An item's attempts are checked unless they are 0.
func (s Settler) PlanSelection(ctx context.Context, items []Item, verdict settle.Verdict) (*Plan, error) {
	switch {
	case outcomeOf[verdict] == "":
		return nil, invalid("choose whether a label was bought")
	case len(items) > MaxOrders:
		return nil, errTooMany
	}
	p := new(Plan)
	for _, item := range items {
		o, err := s.load(ctx, item.IntentID)
		if err != nil {
			return nil, err
		}
		e, settleable := o.begin()
		switch {
		case !settleable:
		case item.Attempts != 0 && item.Attempts != o.Attempts:
			e = e.leave(Skipped, changed)
		case verdict == settle.Bought:
			e = s.boughtAsShown(o, e)
		default:
			e = notBought(o, e, verdict)
		}
		p.Entries = append(p.Entries, e)
	}
	return p, s.check(ctx, p)
}

// PlanAccount is PlanSelection for the oldest orders that need review at an account.
func (s Settler) PlanAccount(ctx context.Context, name string, verdict settle.Verdict) (*Plan, error) {
	account, err := s.Account(name)
	if err != nil {
		return nil, err
	}
	ids, err := s.Records.NeedingReview(ctx, account.ID)
	if err != nil {
		return nil, err
	}
	items := make([]Item, min(len(ids), MaxOrders))
	for i := range items {
		items[i].IntentID = ids[i]
	}
	p, err := s.PlanSelection(ctx, items, verdict)
	if err == nil {
		p.Remaining = len(ids) - len(items)
	}
	return p, err
}

// begin returns the order's entry, which is complete if the order cannot be settled now.
func (o order) begin() (e Entry, settleable bool) {
	switch e = o.entry(); {
	case o.State != machine.InDoubt:
		return e.leave(Finished, "The order is %s.", o.State), false
	case !o.Settleable:
		return e.leave(Skipped, "Waybill is still checking the carrier's records. No decision is needed yet."), false
	}
	return e, true
}

func notBought(o order, e Entry, verdict settle.Verdict) Entry {
	if len(o.evidence.Sighted) > 0 {
		return e.leave(Skipped, "The evidence shows label %s. Settle this order on its own.", strings.Join(o.evidence.Sighted, " and "))
	}
	return e.settle(o, settle.Settlement{Verdict: verdict})
}

func (s Settler) boughtAsShown(o order, e Entry) Entry {
	label := o.evidence.Label
	switch shown := len(o.evidence.Sighted); {
	case shown == 0:
		return e.leave(Skipped, "The evidence shows no label. Settle this order on its own, or from the shipping history.")
	case shown > 1:
		return e.leave(Ambiguous, "The evidence shows %d labels. Settle this order on its own.", shown)
	case label.Cost.Currency == "":
		label.CostUnknown, label.Cost.Currency = true, s.Carriers.Limits(o.Carrier).Currency
	}
	if namer := s.LabelNamer(o.Carrier); namer != nil {
		label.ID = namer.LabelID(o.Shipment, label.TrackingNo)
	}
	if label.ID == "" {
		label.ID = label.TrackingNo
		e.Warnings = append(e.Warnings, "The evidence has no label id, so the tracking number is used. If the carrier's id differs, "+
			"Waybill can neither fetch nor void this label. To enter the id, settle this order on its own.")
	}
	label.Service = cmp.Or(label.Service, o.Shipment.Service)
	return e.settle(o, settle.Settlement{Verdict: settle.Bought, Carrier: o.Carrier, Account: o.Account, Label: &label})
}
