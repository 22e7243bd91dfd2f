package reconcile

import (
	"slices"

	"waybill/reconcile/invoice"
)

// postAfterPrice posts all lines of a live label except its price. priced are the entries that have the price.
func (a *audit) postAfterPrice(l *Label, entries, priced []*entry) {
	for _, e := range entries {
		corrections, refunds := e.lines[classCorrection], e.lines[classRefund]
		switch price := e.price(); {
		case slices.ContainsFunc(priced, func(p *entry) bool { return p.key == e.key }):
		case sum(price).Cents < 0:
			refunds = slices.Concat(refunds, price)
		case e.billsAgain():
			a.postBilledTwice(l, price, priced[0].key.InvoiceNo)
		default:
			corrections = slices.Concat(corrections, price)
		}
		a.postCorrections(l, corrections, slices.ContainsFunc(priced, func(p *entry) bool { return p.key.InvoiceNo == e.key.InvoiceNo }))
		a.postReversals(l, e)
		if l.usedAfterVoid() && sum(refunds).Cents < 0 {
			a.credit(l, refunds, Adjusted, Finding{}).anyDate = true // The carrier may take this refund back.
		} else {
			a.postAdjustment(l, refunds, CreditUnexpected, Warning, CreditWithoutVoid)
		}
		a.postAdjustment(l, e.lines[classServiceCredit], CreditUnexpected, Info, CreditForService)
		a.postAdjustment(l, e.lines[classChargeback], Chargeback, Error, ChargedLater)
	}
	a.postCustoms(l, entries)
}

// postBilledTwice questions a further charge for a parcel whose first charge is on the invoice firstOn.
func (a *audit) postBilledTwice(l *Label, lines []*Charge, firstOn string) {
	f := aboutLines(BilledTwice, Error, OnAnotherInvoice, lines).nothingExpected()
	if f.OtherInvoiceNo = firstOn; firstOn == f.InvoiceNo {
		f.Why = TwiceOnOneInvoice
	}
	a.question(l, lines, Duplicate, f, 0)
}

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
	kind, bucket, why := LateAdjustment, Adjusted, CorrectedLater
	if withPrice {
		kind = Adjustment
	}
	tolerated := a.toleratesAll(lines, l.Cost)
	if tolerated {
		kind, bucket, why = WithinTolerance, Tolerated, InsideTolerance
	}
	f := aboutLines(kind, Info, why, lines).nothingExpected()
	switch amount := sum(lines).Cents; {
	case amount < 0:
		a.credit(l, lines, bucket, f)
	case amount == 0 && !tolerated:
		a.approve(l, lines, bucket)
	case tolerated, withPrice && !a.needsReview(lines, l.Cost):
		a.post(l, lines, bucket, f)
	default:
		f.Severity = Warning
		a.question(l, lines, bucket, f, 0)
	}
}

// settlesCharge reports whether one of an invoice's corrections is the exact credit for a questioned
// charge, as opposed to the first half of a recalculation.
func (a *audit) settlesCharge(l *Label, c *Charge, corrections []*Charge) bool {
	return c.Amount.Cents < 0 && !slices.ContainsFunc(corrections, func(o *Charge) bool { return o.Kind == c.Kind && o.Amount.Cents > 0 }) &&
		slices.ContainsFunc(a.postings, func(p *posting) bool { return p.label == l && p.questioned == -c.Amount.Cents })
}

// postUnknown posts a line that has no known kind.
func (a *audit) postUnknown(l *Label, c *Charge) {
	f := aboutLine(UnknownCharge, Warning, ChargeUnknown, *c).nothingExpected()
	if c.Amount.Cents == 0 {
		a.post(l, []*Charge{c}, Unknown, f)
		return
	}
	a.questionOrCredit(l, []*Charge{c}, Unknown, f)
}

// checkSources warns of an adjustment that an undated report and another source both list. They
// share no transaction id, so only a person can tell whether it is one charge.
func (a *audit) checkSources(l *Label, entries []*entry) {
	for _, e := range entries {
		corrections := e.lines[classCorrection]
		if sum(corrections).Cents == 0 || corrections[0].Origin != invoice.UndatedFeed {
			continue
		}
		if i := slices.IndexFunc(entries, func(o *entry) bool { return o != e && sum(o.lines[classCorrection]) == sum(corrections) }); i >= 0 {
			f := aboutLines(MixedSources, Warning, InTwoFeeds, corrections).naming(*l)
			f.OtherInvoiceNo = entries[i].key.InvoiceNo
			a.report(f)
		}
	}
}
