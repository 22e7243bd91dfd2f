package reconcile

import (
	"slices"

	"waybill/reconcile/invoice"
)

// postCustoms posts the duty, brokerage and import tax of a live label. The first charge of each for a piece is
// approved, up to [Limits.Customs] for the whole label. A repeat is questioned.
func (a *audit) postCustoms(l *Label, entries []*entry) {
	var earlier []*Charge
	for i := range a.group.Charges {
		if c := &a.group.Charges[i]; a.levied[c] && a.labelOf[c] == l {
			earlier = append(earlier, c)
		}
	}
	approved := make(map[string]int64)
	for _, e := range entries {
		var first, credits []*Charge
		for _, c := range e.lines[classCustoms] {
			if c.Amount.Cents < 0 {
				credits = append(credits, c)
				continue
			}
			if f := a.aboutRepeat(c, e, earlier); f.ID != "" {
				a.question(l, []*Charge{c}, Taxes, f)
			} else {
				first = append(first, c)
			}
			earlier = append(earlier, c)
		}
		if amount := sum(first).Cents; amount > 0 && approved[e.key.Currency]+amount > a.Limits.customs() {
			a.question(l, first, Taxes, aboutLines(TaxOrDuty, Warning, AboveLimit, first).nothingExpected())
		} else {
			approved[e.key.Currency] += amount
			a.approve(l, first, Taxes)
		}
		for _, lines := range groupBy(credits, func(c *Charge) invoice.Kind { return c.Kind }) {
			// After a full refund, the same charge again is not a repeat.
			a.credit(l, lines, Taxes, Finding{}).anyDate = slices.ContainsFunc(earlier, func(c *Charge) bool {
				return !a.levied[c] && c.Kind == lines[0].Kind && c.Amount.Cents == -sum(lines).Cents
			})
		}
	}
}

// samePiece reports whether two matched lines are about the same parcel.
func (a *audit) samePiece(c, o *Charge) bool {
	return a.labelOf[c].pieceOf(c) == a.labelOf[o].pieceOf(o)
}

// aboutRepeat returns a finding if a line of entry e repeats an earlier one. Only an equal amount on
// another invoice is certain enough to claim without review.
func (a *audit) aboutRepeat(c *Charge, e *entry, earlier []*Charge) (f Finding) {
	onlyTax := !slices.ContainsFunc(e.lines[classCustoms], func(o *Charge) bool { return o.Kind != invoice.Tax })
	for _, o := range earlier {
		sameInvoice := o.invoiceKey() == e.key
		switch {
		case o.Kind != c.Kind && o.CostKind() != c.CostKind(), !a.samePiece(o, c), o.InvoiceDate > c.InvoiceDate, c.Amount.Cents == 0, o.Amount.Cents <= 0:
			continue
		case !sameInvoice && o.Amount == c.Amount:
			f = aboutLine(BilledTwice, Error, OnAnotherInvoice, *c).nothingExpected()
			f.OtherInvoiceNo = o.InvoiceNo
			return f
		case sameInvoice && sameCharge(o, c):
			f = aboutLine(PossibleDuplicateLine, Error, TwiceOnOneInvoice, *c).nothingExpected()
		case !sameInvoice && (a.levied[o] && onlyTax || !a.levied[o] && o.Text == c.Text):
			f = aboutLine(PossibleDuplicateLine, Error, OnAnotherInvoice, *c).nothingExpected()
		default:
			continue
		}
		f.OtherInvoiceNo = o.InvoiceNo
	}
	return f
}
