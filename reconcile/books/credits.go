package books

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"waybill/carrier/invoice"
	"waybill/reconcile/books/caveat"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/store"
)

// Allocated is the outcome of a change to a credit's allocations.
type Allocated struct {
	// Credit is the credit after the change.
	Credit  store.AccountCredit
	Changed bool
	// Stale says why the findings and invoices could not be updated at once, or is nil. The next run updates them.
	Stale error
}

// Allocate allocates a credit to findings, or keeps it as a rebate.
func (b Books) Allocate(ctx context.Context, n store.NewAllocation) (out Allocated, err error) {
	added, err := store.New(b.DB).Allocate(ctx, n)
	if err != nil {
		return out, err
	}
	out.Credit, err = store.New(b.DB).Credit(ctx, n.CreditID)
	if err != nil {
		return out, err
	}
	out.Changed, out.Stale = len(added) > 0, b.refresh(ctx, out.Credit.Carrier)
	return out, nil
}

// RecordCredit records a credit that has no invoice line.
func (b Books) RecordCredit(ctx context.Context, n store.NewCredit) (out Allocated, err error) {
	if n.Date > invoice.DateOf(b.Now(), time.UTC)+1 { // It is already tomorrow in some time zones.
		return out, invalid("the credit's date %s is in the future: record a credit once the carrier has given it", n.Date)
	}
	if out.Credit, out.Changed, err = store.New(b.DB).RecordCredit(ctx, n); err != nil {
		return out, err
	}
	// The credit counts only in an evaluation that includes its day. A future day would keep tonight's run from saving.
	noon := n.Date.Start(time.UTC).Add(12 * time.Hour)
	out.Stale = b.refreshToday(ctx, out.Credit.Carrier, slices.MinFunc([]time.Time{noon, b.Now()}, time.Time.Compare), evaluate.Settings{})
	return out, nil
}

// UndoCredit undoes what people have allocated of a credit, or deletes a recorded one.
func (b Books) UndoCredit(ctx context.Context, id string, by Signature) (out Allocated, err error) {
	if out.Credit, out.Changed, err = store.New(b.DB).UndoCredit(ctx, id, by.Actor, by.Why); err != nil {
		return out, err
	}
	if out.Stale = b.refresh(ctx, out.Credit.Carrier); out.Credit.Recorded {
		return out, nil
	}
	after, err := store.New(b.DB).Credit(ctx, id)
	if errors.Is(err, store.ErrNotFound) {
		// A credit is no longer listed once its own parcel's charges explain all of it.
		out.Credit.AllocatedCents, out.Credit.RebateCents = out.Credit.Cents, 0
		return out, nil
	}
	out.Credit = after
	return out, err
}

func (b Books) refresh(ctx context.Context, names ...string) (stale error) {
	for _, name := range names {
		if err := b.Turns.evaluate(ctx, func() error { return b.Evaluator.Refresh(ctx, name) }); err != nil {
			stale = errors.Join(stale, fmt.Errorf("%s: %w", name, err))
		}
	}
	return stale
}

// checkCredits lists the unallocated credits. Those of closed months were listed when those months were closed.
func (c *closing) checkCredits(ctx context.Context) (warnings []Warning, err error) {
	for _, carrier := range c.carriers {
		credits, err := store.New(c.db).Credits(ctx, store.CreditFilter{Carrier: carrier.name, Unallocated: true})
		if err != nil {
			return nil, err
		}
		count, cents := make(map[string]int), make(map[string]int64)
		for _, credit := range credits {
			if credit.Date <= c.month.LastDay() && (c.first || credit.Date >= c.month.FirstDay()) {
				count[credit.Currency]++
				cents[credit.Currency] += credit.Unallocated()
			}
		}
		for _, currency := range slices.Sorted(maps.Keys(count)) {
			warnings = append(warnings, Warning{
				Code: caveat.UnallocatedCredits,
				Problem: fmt.Sprintf("%s has %s with %s that is not allocated. An unallocated amount settles no dispute and belongs to no shop.",
					carrier.name, counted(count[currency], "credit", "credits"), amount(cents[currency], currency)),
				Advice: "Allocate each credit to the findings that it refunds, or keep it as a rebate.",
			})
		}
	}
	return warnings, nil
}
