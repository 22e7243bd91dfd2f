package settlement

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"uuid"

	"waybill/carrier"
	"waybill/order/settlement/history"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/settle"
	"waybill/storage/audit"
)

// maxErrors is how many unexpected errors end a run. Waiting for an unavailable database once for each order
// would take hours.
const maxErrors = 3

// Report is the result of applying a plan.
type Report struct {
	// Settled lists the orders that this run settled, and Finished those that were no longer in doubt.
	Settled, Finished []Entry

	// Failed lists the approved orders that were not settled. Each entry's note says why.
	Failed []Entry

	// Err joins the unexpected errors behind failures. It is meant for the log.
	Err error
}

// confirmed returns the reason for a settlement whose warnings the operator has confirmed, for the audit log.
// A long reason is shortened so that the note is stored.
func confirmed(why string) string {
	const note = " (warnings confirmed)"
	return strings.ToValidUTF8(why[:min(len(why), audit.MaxReason-len(note))], "") + note
}

// CheckWhy refuses a reason that would not fit into the timeline together with a file's id.
func CheckWhy(why string) error {
	if carrier.Sanitise(why) == "" || len(why) > MaxWhy {
		return invalid("give a reason of at most %d bytes", MaxWhy)
	}
	return nil
}

// source starts the reason of a settlement that was made from a file. It is also how a later plan recognises the file.
//
// Do not reword "Not in shipping history". Stored timelines contain that text, and only a match with it stops the same
// file from retrying those orders again, which could buy a second label.
func source(file *history.File, rows []int) string {
	switch {
	case file == nil:
		return ""
	case len(rows) == 0:
		return fmt.Sprintf("Not in shipping history %s: ", file.ID)
	}
	return fmt.Sprintf("Shipping history %s, row %d: ", file.ID, rows[0])
}

// Apply settles the entries that the items approve. Each settlement has its own transaction and its own entry in
// the audit log, so one failure does not affect the others.
func (s Settler) Apply(ctx context.Context, p *Plan, items []Item, actor, why string) (r Report) {
	entries := make(map[uuid.UUID]Entry, len(p.Entries))
	for _, e := range p.Entries {
		entries[e.IntentID] = e
	}
	var errs []error
	for _, item := range items {
		e, planned := entries[item.IntentID]
		if !planned {
			e = Entry{IntentID: item.IntentID, Order: item.IntentID.String()}.leave(Skipped, changed)
		}
		var err error
		if len(errs) >= maxErrors || ctx.Err() != nil {
			e = e.leave(Skipped, "The run stopped before this order. It is safe to run it again.")
		} else if e, err = s.apply(ctx, e, item, actor, source(p.File, e.Rows)+why); err != nil {
			errs, e = append(errs, err), e.leave(Skipped, "An error interrupted this order. It is safe to run it again.")
		}
		switch {
		case e.Settlement != nil:
			r.Settled = append(r.Settled, e)
		case e.Outcome == Finished:
			r.Finished = append(r.Finished, e)
		default:
			r.Failed = append(r.Failed, e)
		}
	}
	r.Err = errors.Join(errs...)
	return r
}

// apply returns the entry unchanged if it was settled.
func (s Settler) apply(ctx context.Context, e Entry, item Item, actor, why string) (Entry, error) {
	switch {
	case e.Outcome == Finished, e.Outcome == Conflict:
		return e, nil
	case e.Outcome == Absent:
		e = e.leave(Skipped, "The order is not in the file.")
	case e.Settlement == nil:
	case !item.approves(e):
		e = e.leave(Skipped, "The order or its settlement differs from the preview. Make a new preview.")
	default:
		settlement := *e.Settlement
		if settlement.Actor, settlement.Why = actor, why; len(e.Warnings) > 0 {
			settlement.Why = confirmed(why)
		}
		_, err := s.Outbox.Settlements.Settle(ctx, settle.Key{}, settlement, nil)
		note, refused := explain(err)
		if !refused {
			return e, err
		}
		e = e.leave(Skipped, "%s", note)
	}
	// An earlier or a concurrent run may have settled the order.
	intent, err := s.Outbox.AnyIntent(ctx, e.IntentID)
	if errors.Is(err, problem.ErrNotFound) {
		return e.leave(Skipped, "There is no such order."), nil
	} else if err != nil {
		return e, err
	}
	if e.Order, e.ParcelNo, e.Reference = intent.Parcel.Order(), int(intent.Parcel.ParcelNo), intent.Reference; intent.State != machine.InDoubt {
		e = e.leave(Finished, "The order is %s.", intent.State)
	}
	return e, nil
}
