package reconcile

import (
	"fmt"
	"slices"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// clearanceCharges is what a parcel's customs clearance may cost besides its duty and import tax, in US cents. The minimum fees for
// advancing duty are 11.00 at FedEx and 17.00 at DHL (help.airhouse.io/international-surcharges), and UPS adds 15.00 if the
// shipper pays (support.zonos.com/article/127).
const clearanceCharges = 50 * dollar

// postCustoms posts a live label's duty, brokerage, and tax that was not levied on a charge of the same invoice. Each invoice's
// charges are approved or withheld as a whole.
func (a *audit) postCustoms(l *Label, entries []*entry) {
	// Duty is often billed in another currency than the freight, so the parcel's total is kept in US cents.
	var approved int64
	lateTax := a.taxStillDue(l, entries)
	for _, e := range entries {
		credits := filter(e.lines[classCustoms], func(c *Charge) bool { return c.Amount.Cents < 0 })
		charges, currency := without(e.lines[classCustoms], credits...), e.key.Currency
		// A refund makes room for a rebill, unless it may be for a withheld charge.
		if len(credits) > 0 && count(a.postings, func(p *posting) bool { return p.label == l && p.bucket == Taxes && p.questioned > 0 }) == 0 {
			approved = max(approved+inUSCents(sum(credits).Cents, currency), 0)
		}
		amount := sum(charges).Cents
		switch {
		case len(charges) == 0:
		case amount == 0:
			a.approve(l, charges, Taxes)
		case count(charges, isTax) == len(charges) && amount <= lateTax[currency]:
			lateTax[currency] -= amount
			a.approve(l, charges, Taxes)
		case a.postOnGoods(l, charges, worth(approved, currency)).questioned == 0:
			approved += inUSCents(amount, currency)
		}
		for _, lines := range groupBy(credits, func(c *Charge) invoice.Kind { return c.Kind }) {
			a.credit(l, lines, Taxes, Finding{})
		}
	}
}

// postOnGoods posts the customs charges of one invoice, given the amount that earlier ones have approved. A declaration is their
// ground if they cost at most the goods, the clearance and the tax on the freight.
func (a *audit) postOnGoods(l *Label, charges []*Charge, earlier int64) *posting {
	currency, total := charges[0].Amount.Currency, earlier+sum(charges).Cents
	value, declared := l.declared()
	plausible := worth(inUSCents(value.Cents, value.Currency)+clearanceCharges+lawfulTax("", inUSCents(l.Cost.Cents, l.Cost.Currency)), currency)
	var why Reason
	var advice string
	switch {
	case l.Country != "" && !l.clearsCustoms():
		why = NotDeclared
	case declared && total > plausible:
		most := carrier.Money{Cents: plausible, Currency: currency}
		why, advice = AboveDeclaredValue, fmt.Sprintf(aboveDeclaredValue, value.Decimal(), value.Currency, most.Decimal(), most.Currency)
	case total > a.Limits.customs(currency):
		why = AboveLimit
	case !declared, l.CustomerPaysDuty:
		return a.leaveCustomsToInvoice(a.approve(l, charges, Taxes))
	default:
		p := a.approve(l, charges, Taxes)
		p.cause = CauseDeclared
		return p
	}
	f := aboutLines(TaxOrDuty, Warning, why, charges).nothingExpected()
	f.Advice = advice
	return a.question(l, charges, Taxes, f)
}

const aboveDeclaredValue = "The order declares goods of %s %s, which explains customs charges of up to %s %s on all invoices. " +
	"Ask the carrier for the customs entry. Acknowledge the finding if the entry is right. Otherwise dispute it."

// leaveCustomsToInvoice is [posting.leaveToInvoice] with a cause for each kind of charge, because each has its own ledger account.
func (a *audit) leaveCustomsToInvoice(p *posting) *posting {
	for _, c := range filter(p.lines, func(c *Charge) bool { return c.Amount.Cents != 0 }) {
		p.cause = Cause(a.costKind(c))
		p.shares = append(p.shares, causeShare{p.cause, c.Amount.Cents, c})
	}
	return p.leaveToInvoice()
}

// taxStillDue returns, by currency, how much more tax a label's charges can lawfully have. A carrier may bill its tax late.
func (a *audit) taxStillDue(l *Label, entries []*entry) map[string]int64 {
	if !slices.ContainsFunc(entries, func(e *entry) bool { return slices.ContainsFunc(e.lines[classCustoms], isTax) }) {
		return nil
	}
	due := make(map[string]int64)
	for _, same := range groupBy(entries, func(e *entry) string { return e.key.Currency }) {
		var lines []*Charge
		for _, e := range same {
			lines = append(lines, e.taxable()...)
		}
		// Tax on an overcharge has no ground, even if the overcharge is credited later.
		currency, base := same[0].key.Currency, chargedBase(lines)
		if l.CostUnknown || l.Cost.Currency != currency {
			base = min(base, a.Limits.unpriced(currency))
		} else {
			base = min(max(base, l.Cost.Cents), l.Cost.Cents+defaultAllowance(l.Cost))
		}
		due[currency] = lawfulTax(l.Country, base) + taxRounding
		for _, c := range lines {
			due[currency] -= a.tax[c].cents
		}
	}
	return due
}
