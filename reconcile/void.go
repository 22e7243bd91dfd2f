package reconcile

import (
	"cmp"
	"slices"
	"time"

	"waybill/carrier/invoice"
)

// postVoid posts the lines of a void label. Nothing is expected, so every credit counts against
// every charge, whatever their order.
func (a *audit) postVoid(l *Label, all []*Charge) func() LabelState {
	charges := filter(a.postings, func(p *posting) bool { return p.isRepeat && p.label == l })
	live, entries := a.postAsLive(l, all), a.checkedEntries(l, all)
	for _, e := range entries {
		for _, lines := range append([][]*Charge{
			slices.Concat(e.price(), e.lines[classCorrection], e.lines[classChargeback]), e.lines[classCustoms],
			e.lines[classRefund], e.lines[classServiceCredit],
		}, e.reversals...) {
			switch {
			case len(lines) == 0:
			case sum(lines).Cents > 0:
				charges = append(charges, a.postVoidCharge(l, lines, live)...)
			default:
				a.credit(l, lines, VoidCharged, Finding{}).anyDate = true
			}
		}
	}
	return func() LabelState {
		if slices.ContainsFunc(charges, func(p *posting) bool { return p.open+p.openTax > 0 }) {
			return VoidedBilled
		}
		return VoidedClean
	}
}

// postAsLive returns the postings that a label's lines would have without its void.
func (a *audit) postAsLive(l *Label, lines []*Charge) []*posting {
	live, b := *l, &audit{Rules: a.Rules, matching: a.matching, repeated: a.repeated, tax: a.tax, levied: a.levied, onGoods: a.onGoods}
	live.VoidedAt, live.NothingToRefund = time.Time{}, false
	b.postLabel(&live, lines, false)
	b.judgeParcels()
	b.postDisputes()
	return b.postings
}

// postVoidCharge questions a charge for a void label. A refund that is merely awaited must not release what the live label's rules
// would withhold, so that amount keeps its own finding.
func (a *audit) postVoidCharge(l *Label, lines []*Charge, live []*posting) (posted []*posting) {
	p := a.post(l, lines, VoidCharged, a.aboutVoidCharge(l, lines))
	live = filter(live, func(o *posting) bool {
		return p.finding.Kind == VoidCreditMissing && !o.isCredit && len(o.lines) > 0 && slices.Contains(lines, o.lines[0])
	})
	withheld := filter(live, func(o *posting) bool { return o.questioned > 0 })
	// An amount that finance has accepted must be refunded too, unless finance has also given up the refund of the rest.
	if waived, ok := a.Approvals[p.finding.ID]; !ok || waived.Amount() > p.amountBeside(withheld) {
		withheld = slices.DeleteFunc(withheld, func(o *posting) bool { return a.Accepted[o.finding.ID] >= o.questioned })
	}
	if a.Stored[p.finding.ID] > p.amountBeside(withheld) { // A person has decided about the whole charge.
		withheld = nil
	}
	rest := p.amountBeside(withheld)
	p.question(rest)
	left := p.amount - rest
	for _, o := range withheld {
		part := &posting{lines: o.lines, label: l, finding: o.finding, disputes: p, cause: o.cause, merged: o.itemise(), excess: o.excess, parts: a.questionedParts(o)}
		if part.finding.Kind == CurrencyMismatch {
			part.finding.Expected.Cents = 0 // A void label's price is not accrued.
		}
		part.questioned = min(o.questioned, left)
		part.questionedTax = Prorate(o.questionedTax, part.questioned, o.questioned)
		part.open, part.openTax, left = part.questioned, part.questionedTax, left-part.questioned
		p.excess -= part.excess
		posted = append(posted, part)
	}
	if len(posted) > 0 && rest > 0 {
		p.parts = a.partsBeside(p, posted)
	}
	if p.finding.Billed.Cents, p.finding.Difference.Cents = rest, rest; rest == 0 {
		p.finding = Finding{}
	}
	if p.finding.Severity == Info {
		p.ifLive = filter(live, func(o *posting) bool { return o.routine > 0 })
	}
	// The parts come first, so that a partial credit reduces what is withheld.
	a.postings = slices.Insert(a.postings, len(a.postings)-1, posted...)
	return append(posted, p)
}

// amountBeside returns the part of a posting that others do not question.
func (p *posting) amountBeside(others []*posting) int64 {
	rest := p.amount
	for _, o := range others {
		rest -= o.questioned
	}
	return max(rest, 0)
}

// routineOfVoid returns the routine differences in a void label's charge that no credit has returned. They count towards their
// invoice's limit while the refund is awaited. Afterwards the whole charge is withheld.
func (p *posting) routineOfVoid() (all []Difference) {
	credited := p.questioned - p.open
	for _, o := range p.ifLive {
		for _, d := range o.differences(o.itemise(), 0) {
			returned := min(credited, d.Routine)
			credited, d.Tax = credited-returned, Prorate(d.Tax, d.Routine-returned, d.Routine)
			if d.Routine -= returned; d.Routine > 0 {
				d.Line, d.Cents, d.RefundID = p.lines[0], d.Routine, p.finding.ID
				all = append(all, d)
			}
		}
	}
	return all
}

// aboutVoidCharge explains a charge for a void label. One that was made before the void is approved
// for the grace period, in which its credit should arrive.
func (a *audit) aboutVoidCharge(l *Label, lines []*Charge) Finding {
	if l.NothingToRefund { // This carrier bills only after a scan, so the parcel was probably shipped.
		return aboutLines(VoidedLabelScanned, Warning, billedWithNothingToRefund, lines).nothingExpected()
	}
	voided := invoice.DateOf(l.VoidedAt, a.Zone)
	if a.followsVoid(l, lines[0]) {
		return aboutLines(BilledVoided, Error, InvoicedAfterVoid, lines).nothingExpected()
	}
	f := aboutLines(VoidCreditMissing, Warning, InvoicedBeforeVoid, lines).nothingExpected()
	days := cmp.Or(a.RefundDays, a.GraceDays)
	if a.Decided[a.decidedID(f, *lines[0])] {
		days = a.GraceDays // A refund that a person has already claimed stays overdue.
	}
	if int(a.AsOf-voided) < days {
		f.Severity = Info
	}
	return f
}

// followsVoid reports whether the carrier made a charge after its label's void.
func (r Rules) followsVoid(l *Label, c *Charge) bool {
	voided := invoice.DateOf(l.VoidedAt, r.Zone)
	if c.prepaid() {
		// Postage is debited at purchase. The feed's day may be ahead of ours.
		return c.InvoiceDate > max(voided, invoice.DateOf(l.BoughtAt, r.Zone)+1)
	}
	return c.InvoiceDate >= voided
}

func (c *Charge) prepaid() bool { return c.Origin != "" || c.Invoice != nil && c.Invoice.Prepaid }
