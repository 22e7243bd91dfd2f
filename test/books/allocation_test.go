package books

import (
	"fmt"
	"slices"
)

// allocation is a stored fact: the clerk has allocated or recorded a credit, or an automatic allocation is fixed.
type allocation struct {
	credit   *line // nil for a credit without a line
	claim          // empty for a rebate
	net, tax int64
	fixedBy  fixer // nil if the clerk made it

	// A credit without a line has its own date and reference.
	on        day
	reference string
	// replacedAt is how much credit lines must settle of the fault to take its place.
	replacedAt int64
}

func (a *allocation) String() string {
	text := fmt.Sprintf("%s and %s tax", decimal(a.net), decimal(a.tax))
	if a.credit == nil {
		text += " recorded for " + a.on.String()
	} else {
		text += " from " + a.credit.invoice.number()
	}
	if a.line != nil {
		text += fmt.Sprintf(" to %s [%s]", a.reason, a.line.tracking())
	}
	if a.fixedBy != nil {
		text += ", fixed by a " + a.fixedBy.kind()
	}
	return text
}

// settlement is what a credit settles of a charge, as of the truth's day.
type settlement struct {
	credit *line // nil for a credit without a line
	claim
	net, tax int64
	by       *allocation // the clerk's, or nil if the settlement is automatic
}

// remainder is what is left of a credit, as positive amounts.
type remainder struct{ net, tax int64 }

// prorate returns cents * part / whole, rounded to the nearest cent.
func prorate(cents, part, whole int64) int64 { return (2*cents*part + whole) / (2 * whole) }

func (w *world) storedAllocations(asOf day) []*allocation {
	return slices.DeleteFunc(slices.Clone(w.allocations), func(a *allocation) bool {
		return a.on > asOf || a.credit != nil && !a.credit.invoice.counts(asOf)
	})
}

// applyCredits settles the faults of one balance. Stored allocations come first, so that they do not move. Credits
// without a line come last, so that a line that arrives after all takes their place.
func (t *truth) applyCredits(faults []*fault, lines []*line, stored []*allocation) {
	left := map[*line]*remainder{}
	for _, l := range lines {
		if l.net < 0 {
			left[l] = notAllocatedByClerk(l, stored)
		}
	}
	each := func(do func(*allocation, *fault)) {
		for _, a := range stored {
			if i := slices.IndexFunc(faults, func(f *fault) bool { return f.claim == a.claim }); i >= 0 {
				do(a, faults[i])
			}
		}
	}
	each(func(a *allocation, f *fault) {
		if a.fixedBy != nil {
			t.applyFixed(a, left[a.credit], f)
		} else if a.credit != nil {
			t.settle(f, a.credit, min(a.net, f.net), min(a.tax, f.tax), a)
		}
	})
	for _, l := range lines {
		if l.net < 0 {
			t.applyAutomatically(l, left[l], t.targets(l, *left[l], faults, lines))
		}
	}
	each(func(a *allocation, f *fault) {
		if a.credit == nil && t.printed(f) < a.replacedAt {
			net, tax := min(a.net, f.net), min(a.tax, f.tax)
			f.recordedNet, f.recordedTax = f.recordedNet+net, f.recordedTax+tax
			t.settle(f, nil, net, tax, a)
		}
	})
}

// printed returns what credit lines settle of a fault.
func (t *truth) printed(f *fault) (cents int64) {
	for _, part := range only(t.routine, func(o *fault) bool { return f.line == o.line.invoice.differences }) {
		cents -= sumNet(only(t.lines, func(l *line) bool { return l.refunds == part.line }))
	}
	for _, s := range t.settlements {
		if s.claim == f.claim && s.credit != nil {
			cents += s.net + s.tax
		}
	}
	return cents
}

func notAllocatedByClerk(credit *line, stored []*allocation) *remainder {
	cents := credit.credited()
	for _, a := range stored {
		if a.credit == credit && a.fixedBy == nil {
			cents -= a.net + a.tax
		}
	}
	tax := prorate(-credit.tax, cents, credit.credited())
	return &remainder{cents - tax, tax}
}

// credited is a credit's amount, positive and with tax.
func (l *line) credited() int64 { return -l.net - l.tax }

func (t *truth) settle(f *fault, credit *line, net, tax int64, by *allocation) {
	if net+tax > 0 {
		f.net, f.tax, f.byClerk = f.net-net, f.tax-tax, f.byClerk || by != nil
		t.settlements = append(t.settlements, settlement{credit, f.claim, net, tax, by})
	}
}

// take settles as much of a net amount and a tax as the credit and the fault have left. The credit's net amount may pay for tax.
func (t *truth) take(credit *line, left *remainder, f *fault, net, tax int64) {
	net = min(net, f.net, left.net)
	tax = min(tax, f.tax, left.net-net+left.tax)
	fromTax := min(tax, left.tax)
	left.net, left.tax = left.net-net-(tax-fromTax), left.tax-fromTax
	t.settle(f, credit, net, tax, nil)
}

// applyFixed applies a fixed allocation. Several payments and closes may have fixed the same cents, which count once.
func (t *truth) applyFixed(a *allocation, left *remainder, f *fault) {
	net, tax := a.net, a.tax
	for _, s := range t.settlements {
		if s.by == nil && s.credit == a.credit && s.claim == a.claim {
			net, tax = net-s.net, tax-s.tax
		}
	}
	t.take(a.credit, left, f, max(net, 0), max(tax, 0))
}

// applyAutomatically applies a credit to faults, in order. What no charge needs goes to tax that earlier credits lacked.
func (t *truth) applyAutomatically(credit *line, left *remainder, faults []*fault) {
	for _, f := range faults {
		tax := f.tax
		if credit.tax != 0 {
			tax = prorate(-credit.tax, min(left.net, f.net), -credit.net)
		}
		t.take(credit, left, f, f.net, tax)
	}
	for _, f := range faults {
		t.take(credit, left, f, 0, f.tax)
	}
}

// targets returns the faults that a credit settles without the clerk, in order.
func (t *truth) targets(credit *line, left remainder, faults []*fault, lines []*line) []*fault {
	b := credit.balance
	void := b.label != nil && b.label.voided.by(t.asOf)
	open := only(faults, func(f *fault) bool { return f.amount() > 0 && (void || f.line.invoice.date <= credit.invoice.date) })
	exact := only(open, func(f *fault) bool {
		return left.net > 0 && slices.Contains([]int64{f.net, f.amount(), f.tax}, left.net)
	})
	sameKind := func(f *fault) bool { return f.line.kind == credit.kind }
	refundsFreight := credit.kind == "service_credit" && b.label != nil && !void &&
		slices.ContainsFunc(firstFreights(lines), func(l *line) bool { return l.piece == credit.piece && l.net == -credit.net })
	switch {
	case b.tracking == "":
		if exact = only(exact, sameKind); len(exact) != 1 {
			return nil
		}
		return exact
	case len(exact) > 0:
		return exact[len(exact)-1:]
	case refundsFreight:
		return only(open, func(f *fault) bool { return f.reason == "disputed charge" })
	}
	held := only(open, func(f *fault) bool { return f.held() > 0 })
	return slices.Concat(only(held, sameKind), held, open)
}

func only[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(item T) bool { return !keep(item) })
}

// settledBy returns how much one of the clerk's allocations settles.
func (t *truth) settledBy(a *allocation) (cents int64) {
	for _, s := range t.settlements {
		if s.by == a {
			cents += s.net + s.tax
		}
	}
	return cents
}

// allocatable returns the credits that belong to no label, oldest first.
func (t *truth) allocatable() []*line {
	credits := only(t.lines, func(l *line) bool { return l.net < 0 && l.balance.label == nil })
	slices.SortStableFunc(credits, func(a, b *line) int { return int(a.invoice.date - b.invoice.date) })
	return credits
}

// uses returns how much of a credit settles charges, automatically and through the clerk, and how much is a rebate.
func (w *world) uses(credit *line, t *truth) (automatic, byClerk, rebate int64) {
	automatic = t.returnedExcess(credit)
	for _, s := range t.settlements {
		if s.credit == credit && s.by == nil {
			automatic += s.net + s.tax
		} else if s.credit == credit {
			byClerk += s.net + s.tax
		}
	}
	for _, a := range w.allocations {
		if a.credit == credit && a.line == nil {
			rebate += a.net + a.tax
		}
	}
	return automatic, byClerk, rebate
}

func (w *world) unallocated(credit *line, t *truth) int64 {
	automatic, byClerk, rebate := w.uses(credit, t)
	return credit.credited() - automatic - byClerk - rebate
}
