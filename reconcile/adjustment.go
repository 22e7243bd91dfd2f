package reconcile

import (
	"slices"

	"waybill/carrier/invoice"
)

// postAfterPrice posts all lines of a live label except its price. priced are the entries that have the price.
func (a *audit) postAfterPrice(l *Label, entries, priced []*entry) {
	for _, e := range entries {
		corrections, refunds := e.lines[classCorrection], e.lines[classRefund]
		switch price := e.price(); {
		case slices.ContainsFunc(priced, func(p *entry) bool { return p.key == e.key }):
		case sum(price).Cents < 0:
			refunds = slices.Concat(refunds, price)
		default:
			corrections = slices.Concat(corrections, price)
		}
		a.postCorrections(l, corrections, slices.ContainsFunc(priced, func(p *entry) bool { return p.key.InvoiceNo == e.key.InvoiceNo }))
		a.postReversals(l, e)
		if l.usedAfterVoid() && sum(refunds).Cents < 0 {
			a.credit(l, refunds, Adjusted, Finding{}).anyDate = true // The carrier may take this refund back.
		} else if p := a.postAdjustment(l, refunds, CreditUnexpected, Warning, CreditWithoutVoid); !slices.ContainsFunc(refunds, refundsFreight) && !a.decided(p.finding.ID) {
			p.finding.Severity = Info // A lower surcharge is underbilling.
		}
		a.postAdjustment(l, e.lines[classServiceCredit], CreditUnexpected, Info, CreditForService)
		a.postAdjustment(l, e.lines[classChargeback], Chargeback, Error, ChargedLater)
	}
	a.postCustoms(l, entries)
}

func refundsFreight(c *Charge) bool { return c.Kind == invoice.Freight || c.Kind == invoice.VoidCredit }

func (a *audit) postReversals(l *Label, e *entry) {
	for _, reversal := range e.reversals {
		a.postAdjustment(l, reversal, CreditUnexpected, Warning, CreditWithoutVoid).anyDate = true
	}
}

func (a *audit) postAdjustment(l *Label, lines []*Charge, kind Kind, severity Severity, why Reason) *posting {
	if len(lines) == 0 {
		return new(posting)
	}
	if sum(lines).Cents > 0 && severity == Info {
		severity = Warning // A credit with the wrong sign is a charge.
	}
	return a.questionOrCredit(l, lines, Adjusted, aboutLines(kind, severity, why, lines).nothingExpected())
}

// postCorrections posts the corrections of one invoice, net. withPrice is true if that invoice also has the price.
func (a *audit) postCorrections(l *Label, lines []*Charge, withPrice bool) {
	if len(lines) == 0 {
		return
	}
	if i := slices.IndexFunc(lines, func(c *Charge) bool { return a.settlesCharge(l, c, lines) }); i >= 0 && len(lines) > 1 {
		a.postCorrections(l, lines[i:i+1], withPrice)
		a.postCorrections(l, without(lines, lines[i]), withPrice)
		return
	}
	kind := LateAdjustment
	if withPrice {
		kind = Adjustment
	}
	if rest := without(lines, a.formerRepeats...); len(rest) < len(lines) && sum(rest).Cents > 0 &&
		a.Stored[aboutLines(kind, Info, CorrectedLater, rest).ID] == sum(rest).Cents {
		a.postCorrections(l, rest, withPrice) // A person has decided exactly these lines.
		lines = without(lines, rest...)
	}
	f := aboutLines(kind, Info, CorrectedLater, lines).nothingExpected()
	switch amount := sum(lines).Cents; {
	case amount > 0:
		f.Severity, f.Cause = Warning, causeOfLine(largest(lines))
		a.postExcess(l, lines, Adjusted, f).late = !withPrice
	case amount == 0:
		a.approve(l, lines, Adjusted)
	case a.toleratesAll(lines, l.Cost):
		a.credit(l, lines, Tolerated, aboutLines(WithinTolerance, Info, InsideTolerance, lines).nothingExpected())
	default:
		a.credit(l, lines, Adjusted, f)
	}
}

// settlesCharge reports whether one of an invoice's corrections is the exact credit for a questioned
// charge, as opposed to the first half of a recalculation.
func (a *audit) settlesCharge(l *Label, c *Charge, corrections []*Charge) bool {
	return c.Amount.Cents < 0 && !slices.ContainsFunc(corrections, func(o *Charge) bool { return o.Kind == c.Kind && o.Amount.Cents > 0 }) &&
		slices.ContainsFunc(a.postings, func(p *posting) bool {
			return p.label == l && (p.judged || p.questioned > 0) && p.excess == -c.Amount.Cents && (!p.isRepeat || p.date() <= c.InvoiceDate)
		})
}

func aboutUnknown(c *Charge) Finding {
	return aboutLine(UnknownCharge, Warning, ChargeUnknown, *c).nothingExpected()
}

// postUnknown keeps a decided [UnknownCharge] finding. Any other line without a known kind is a surcharge or an account fee.
func (a *audit) postUnknown(l *Label, c *Charge) {
	f := aboutUnknown(c)
	if c.Amount.Cents == 0 {
		a.post(l, []*Charge{c}, Unknown, f)
		return
	}
	a.questionOrCredit(l, []*Charge{c}, Unknown, f)
}
