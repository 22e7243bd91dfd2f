package settlement

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"uuid"

	"waybill/carrier"
	"waybill/order/settlement/history"
	"waybill/outbox/settle"
)

// Outcome is what a plan does with an order or a row.
type Outcome string

// The outcomes. Only the first three change anything.
const (
	Bought   Outcome = "bought"
	TryAgain Outcome = "not bought: try again"
	GiveUp   Outcome = "not bought: give up"

	Conflict  Outcome = "conflict"        // The order has finished, and the file shows a label that Waybill lacks.
	Ambiguous Outcome = "ambiguous"       // The file or the evidence does not say which label was bought.
	Voided    Outcome = "voided"          // The file shows only voided labels.
	Skipped   Outcome = "skipped"         // The order cannot be settled now, or not together with others.
	Absent    Outcome = "not in the file" // The order needs review, and the operator gave no verdict for such orders.
	Finished  Outcome = "already settled" // The order is not in doubt.
	Unmatched Outcome = "unmatched"       // The row belongs to no order.
)

var (
	// outcomes is the order of a preview.
	outcomes = []Outcome{Bought, TryAgain, GiveUp, Conflict, Ambiguous, Voided, Skipped, Absent, Finished, Unmatched}

	outcomeOf = map[settle.Verdict]Outcome{settle.Bought: Bought, settle.TryAgain: TryAgain, settle.GiveUp: GiveUp}
)

// Plan is what a run would do.
type Plan struct {
	Entries []Entry

	// File is nil for a selection.
	File *history.File

	// Remaining counts the orders that were not examined because the plan had reached MaxOrders.
	Remaining int
}

// Entry is an order, or a row that belongs to none.
type Entry struct {
	// IntentID is uuid.Nil if the outcome is Unmatched.
	IntentID         uuid.UUID
	Order, Reference string
	ParcelNo         int

	// Rows are the line numbers in the file.
	Rows []int

	Outcome Outcome

	// Note explains the outcome in whole sentences. It may be empty.
	Note string

	// Settlement is nil if nothing would change. It has no actor and no reason yet.
	Settlement *settle.Settlement

	// Warnings must be confirmed before the settlement is applied.
	Warnings []string
}

func (o order) entry() Entry {
	return Entry{IntentID: o.ID, Order: o.Parcel.Order(), ParcelNo: int(o.Parcel.ParcelNo), Reference: o.Reference}
}

// leave returns the entry with an outcome that changes nothing.
func (e Entry) leave(outcome Outcome, format string, args ...any) Entry {
	e.Outcome, e.Note, e.Settlement, e.Warnings = outcome, fmt.Sprintf(format, args...), nil, nil
	return e
}

// settle returns the entry with a settlement that is bound to the order's present attempts.
func (e Entry) settle(o order, s settle.Settlement) Entry {
	s.IntentID, s.Attempts = o.ID, o.Attempts
	e.Outcome, e.Settlement = outcomeOf[s.Verdict], &s
	if o.CancelRequested {
		e.Note = "This order was cancelled: nothing more is bought, and a recorded label is voided."
	}
	return e
}

// trackingNos returns the numbers of all pieces that the entry would record.
func (e Entry) trackingNos() []string {
	if e.Outcome != Bought {
		return nil
	}
	return append(strings.Fields(e.Settlement.OtherPieces), e.Settlement.Label.TrackingNo)
}

// check withdraws the settlements that would be refused, and adds the warnings of the others.
func (s Settler) check(ctx context.Context, p *Plan) error {
	claims := map[string]int{}
	for _, e := range p.Entries {
		for _, number := range e.trackingNos() {
			claims[number]++
		}
	}
	var entries []*Entry
	var settlements []settle.Settlement
	for i, e := range p.Entries {
		if slices.ContainsFunc(e.trackingNos(), func(number string) bool { return claims[number] > 1 }) {
			p.Entries[i] = e.leave(Ambiguous, "Another order has the same tracking number.")
		} else if e.Settlement != nil {
			trial := *e.Settlement
			trial.Actor, trial.Why = "preview", "preview"
			entries, settlements = append(entries, &p.Entries[i]), append(settlements, trial)
		}
	}
	previews, err := s.preview(ctx, settlements...)
	for i, preview := range previews {
		e := entries[i]
		if e.Warnings = append(e.Warnings, preview.Warnings...); preview.Refusal != nil {
			note, _ := explain(preview.Refusal)
			*e = e.leave(Skipped, "%s", note)
		}
	}
	return err
}

// Group is the entries of one outcome.
type Group struct {
	Outcome Outcome
	Entries []Entry
}

// Settles reports whether the group's entries have settlements.
func (g Group) Settles() bool { return g.Entries[0].Settlement != nil }

// Shown returns the entries that a preview lists. A day's history has thousands of rows that need no attention,
// so only the first few of those are listed.
func (g Group) Shown() []Entry {
	if g.Outcome == Finished || g.Outcome == Unmatched {
		return g.Entries[:min(len(g.Entries), 10)]
	}
	return g.Entries[:min(len(g.Entries), MaxOrders)]
}

// Groups returns the entries by outcome, without empty groups.
func (p *Plan) Groups() (groups []Group) {
	for _, outcome := range outcomes {
		if entries := p.where(func(e Entry) bool { return e.Outcome == outcome }); len(entries) > 0 {
			groups = append(groups, Group{outcome, entries})
		}
	}
	return groups
}

// Ready returns the entries that have a settlement and no warning.
func (p *Plan) Ready() []Entry {
	return p.where(func(e Entry) bool { return e.Settlement != nil && len(e.Warnings) == 0 })
}

// Flagged returns the entries whose settlement needs confirmation.
func (p *Plan) Flagged() []Entry { return p.where(func(e Entry) bool { return len(e.Warnings) > 0 }) }

func (p *Plan) where(keep func(Entry) bool) (entries []Entry) {
	for _, e := range p.Entries {
		if keep(e) {
			entries = append(entries, e)
		}
	}
	return entries
}

// Costs is the total of the labels that a plan would record.
type Costs struct {
	// Sums has one amount for each currency.
	Sums []carrier.Money

	// Unknown counts the labels without a price.
	Unknown int
}

// Costs includes the labels that need confirmation.
func (p *Plan) Costs() (c Costs) {
	cents := map[string]int64{}
	for _, e := range p.where(func(e Entry) bool { return e.Outcome == Bought }) {
		if l := e.Settlement.Label; l.CostUnknown {
			c.Unknown++
		} else {
			cents[l.Cost.Currency] += l.Cost.Cents
		}
	}
	for _, currency := range slices.Sorted(maps.Keys(cents)) {
		c.Sums = append(c.Sums, carrier.Money{Cents: cents[currency], Currency: currency})
	}
	return c
}
