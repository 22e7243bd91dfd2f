package books

import "slices"

// allowance is how much more than its cost a parcel may be billed without review, on all invoices together.
func allowance(cost int64) int64 { return min(max(cost/4, 5_00), 50_00) }

// isExcess reports whether the allowance applies to a fault.
func (f *fault) isExcess() bool {
	return slices.Contains([]string{"overcharge", "correction", "later address_correction", "later unknown"}, f.reason)
}

// isDecided reports whether the clerk has decided a fault, or has allocated a credit to it.
func (f *fault) isDecided(stored []*allocation) bool {
	return f.line.decided[f.reason] != nil ||
		slices.ContainsFunc(stored, func(a *allocation) bool { return a.claim == f.claim && a.fixedBy == nil })
}

// approveRoutine approves a parcel's undecided excesses, oldest first, while their sum is within the allowance. It
// returns the other faults. Tax on an excess that was credited in full stays withheld.
func (t *truth) approveRoutine(faults []*fault, stored []*allocation) (withheld []*fault) {
	for _, f := range faults {
		b := f.line.balance
		if f.isExcess() && f.net > 0 && !f.isDecided(stored) && t.approvedExcess(b)+f.net <= allowance(b.label.cost) {
			t.routine = append(t.routine, f)
		} else {
			withheld = append(withheld, f)
		}
	}
	return withheld
}

func (t *truth) approvedExcess(b *balance) (cents int64) {
	for _, f := range t.routine {
		if f.line.balance == b {
			cents += f.net
		}
	}
	return cents
}

// returnedExcess returns the part of a credit, with its tax, that gives back an excess which the allowance has approved.
// Only what the credit has left after it has settled faults can do that.
func (t *truth) returnedExcess(credit *line) (cents int64) {
	left := credit.credited()
	for _, s := range t.settlements {
		if s.credit == credit {
			left -= s.net + s.tax
		}
	}
	for _, f := range only(t.routine, func(f *fault) bool { return f.line.balance == credit.balance }) {
		cents += prorate(credit.credited(), min(f.net, -credit.net), -credit.net)
	}
	return min(cents, left)
}

// smallDifferences returns the fault of an invoice that overbills all of its parcels within their allowances. It is
// their sum, less the credits for single parcels, plus the tax on that rest.
func (t *truth) smallDifferences(b *bill) *fault {
	together := &fault{claim: claim{b.differences, "small differences"}}
	for _, f := range only(t.routine, func(f *fault) bool { return f.line.invoice == b }) {
		net := f.net + sumNet(only(t.lines, func(l *line) bool { return l.refunds == f.line }))
		together.net, together.tax = together.net+net, together.tax+f.tax*net/f.net
	}
	return together
}
