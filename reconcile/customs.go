package reconcile

import "waybill/carrier/invoice"

// postCustoms posts the duty, brokerage and import tax of a live label. They are approved up to [Limits.Customs] for the
// whole label.
func (a *audit) postCustoms(l *Label, entries []*entry) {
	approved := make(map[string]int64)
	for _, e := range entries {
		credits := filter(e.lines[classCustoms], func(c *Charge) bool { return c.Amount.Cents < 0 })
		charges, currency := without(e.lines[classCustoms], credits...), e.key.Currency
		// A refund makes room for a rebill, unless it may be for a withheld charge.
		if len(credits) > 0 && count(a.postings, func(p *posting) bool { return p.label == l && p.bucket == Taxes && p.questioned > 0 }) == 0 {
			approved[currency] = max(approved[currency]+sum(credits).Cents, 0)
		}
		if amount := sum(charges).Cents; amount > 0 && approved[currency]+amount > a.Limits.customs() {
			a.question(l, charges, Taxes, aboutLines(TaxOrDuty, Warning, AboveLimit, charges).nothingExpected())
		} else {
			approved[currency] += amount
			a.approve(l, charges, Taxes)
		}
		for _, lines := range groupBy(credits, func(c *Charge) invoice.Kind { return c.Kind }) {
			a.credit(l, lines, Taxes, Finding{})
		}
	}
}
