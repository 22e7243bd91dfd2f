package evaluate

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"waybill/reconcile"
	"waybill/reconcile/books/caveat"
	"waybill/reconcile/books/moot"
)

// refundsPrefix precedes an invoice's id in the outcome that sums what another invoice's credits settle of it.
const refundsPrefix = "refunds "

// listRefunds sets [reconcile.Payable.Refunds] for each invoice.
func (e *evaluation) listRefunds() {
	refunds := make(map[int64]reconcile.FixedOffsets)
	for k, sum := range e.tally.sums {
		if to, ok := strings.CutPrefix(k.Outcome, refundsPrefix); ok && sum.Cents > 0 {
			refunds[k.Bill] = append(refunds[k.Bill], reconcile.FixedOffset{To: to, Cents: sum.Cents})
		}
	}
	for _, b := range e.bills {
		if own := refunds[b.id]; own != nil {
			slices.SortFunc(own, func(x, y reconcile.FixedOffset) int { return cmp.Compare(x.To, y.To) })
			b.refunds = &own
		}
	}
}

// countUnallocated adds a verdict's credits to [Outcome.unallocated], less what they settle.
func (e *evaluation) countUnallocated(v reconcile.Verdict) {
	for _, c := range v.Credits {
		if c.Line.Carrier == e.Carrier {
			e.unallocated[c.ID] = caveat.Credit{InvoiceKey: e.billOf(c.Line).InvoiceKey, Date: c.Line.InvoiceDate, Cents: e.unallocated[c.ID].Cents + c.Cents}
		}
	}
	for _, a := range v.Applications {
		if _, listed := e.unallocated[a.CreditID]; listed || a.AllocationID != 0 {
			e.useCredit(a.CreditID, a.Net+a.Tax)
		}
	}
}

func (e *evaluation) useCredit(id string, cents int64) {
	c := e.unallocated[id]
	c.Cents -= cents
	e.unallocated[id] = c
}

// caveatFacts returns what the report's warnings depend on. An evaluation that was not saved has its own credits.
func (s *Session) caveatFacts(ctx context.Context, r Request, o Outcome) (facts caveat.Facts, err error) {
	if s.mode == Isolated {
		facts.Unread, err = s.UnreadRows(ctx, r.Carrier)
	} else {
		facts, err = s.CaveatFacts(ctx, r.Carrier)
	}
	if o.LookBack {
		facts.Opening = nil // Their payments may be dated after that day.
	}
	if s.mode != Keep || o.LookBack {
		facts.Credits = slices.Collect(maps.Values(o.unallocated))
	} else if err == nil {
		facts.MootClaims, err = moot.CountChanged(ctx, s.conn, r.Carrier, r.AsOf.String())
	}
	return facts, err
}
