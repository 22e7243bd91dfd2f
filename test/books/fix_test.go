package books

import "slices"

// fixer is a payment or a closed month. The automatic allocations and deductions that it relied on stay where they
// are for as long as it stands, whatever becomes of the other payments and closes that relied on them too.
type fixer interface{ kind() string }

func (*payment) kind() string { return "payment" }

func (month) kind() string { return "close" }

// fix stores the automatic allocations and the deductions between two invoices, for each payment or close that relies
// on them. Refunds of void labels are not fixed.
func (w *world) fix(t *truth, relying func(from, to *bill) []fixer) {
	var automatic []settlement // one for each credit and claim
	for _, s := range t.settlements {
		if label := s.line.balance.label; s.by != nil || label != nil && label.voided != 0 {
			continue
		}
		if i := slices.IndexFunc(automatic, func(o settlement) bool { return o.credit == s.credit && o.claim == s.claim }); i >= 0 {
			automatic[i].net, automatic[i].tax = automatic[i].net+s.net, automatic[i].tax+s.tax
		} else {
			automatic = append(automatic, s)
		}
	}
	for _, s := range automatic {
		for _, by := range relying(s.credit.invoice, s.line.invoice) {
			w.allocations = append(w.allocations, &allocation{credit: s.credit, claim: s.claim, net: s.net, tax: s.tax, fixedBy: by})
		}
	}
	for _, d := range t.deductions {
		for _, by := range relying(d.from, d.to) {
			w.deductions = append(w.deductions, &deduction{d.from, d.to, d.cents, by})
		}
	}
}

// release undoes fix, for a payment that is reversed or a month that is reopened.
func (w *world) release(by fixer) {
	w.allocations = slices.DeleteFunc(w.allocations, func(a *allocation) bool { return a.fixedBy == by })
	w.deductions = slices.DeleteFunc(w.deductions, func(d *deduction) bool { return d.fixedBy == by })
}
