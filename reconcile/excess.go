package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// postExcess posts lines of a live label that differ from its quote by f.Difference. They are approved unless
// [audit.judgeParcels] withholds them, with f as their finding.
func (a *audit) postExcess(l *Label, lines []*Charge, b Bucket, f Finding) *posting {
	p := a.post(l, lines, b, f)
	p.excess, p.quote = f.Difference.Cents, carrier.Money{Cents: max(l.Cost.Cents, f.Expected.Cents), Currency: l.Cost.Currency}
	p.judged, p.cause = true, f.CauseOrKind()
	return p
}

// parcels returns the postings of [audit.postExcess] by label and currency, oldest first. A day's fees come last.
func (a *audit) parcels() [][]*posting {
	type key struct {
		label    *Label
		currency string
	}
	all := filter(a.postings, func(p *posting) bool { return p.judged })
	slices.SortStableFunc(all, func(x, y *posting) int {
		return cmp.Or(cmp.Compare(x.date(), y.date()), trueFirst(x.cause != CauseParcelFee, y.cause != CauseParcelFee))
	})
	return groupBy(all, func(p *posting) key { return key{p.label, p.lines[0].Amount.Currency} })
}

// judgeParcels compares each parcel's total with its quote and one allowance. It takes the invoices in order, and
// withholds the excess of an invoice that would take the total beyond the allowance. A later invoice therefore never
// reopens an earlier one, which may have been paid.
func (a *audit) judgeParcels() {
	// Fees have a finding of their own, because they are booked and claimed apart from the freight.
	type key struct {
		InvoiceKey
		fees bool
	}
	for _, parcel := range a.parcels() {
		for _, parts := range groupBy(parcel, func(p *posting) key { return key{p.lines[0].invoiceKey(), p.cause == CauseParcelFee} }) {
			a.judgeInvoiceOf(parcel, parts)
		}
	}
}

// judgeInvoiceOf judges the parts of a parcel that are on one invoice.
func (a *audit) judgeInvoiceOf(parcel, parts []*posting) {
	decidedAsOne := a.decided(jointID(parts))
	var undecided []*posting
	for _, p := range parts {
		rest, exceeded := a.applyTolerances(p)
		switch {
		case a.decided(p.finding.ID), exceeded && !decidedAsOne:
			p.question(max(p.excess, 0))
			p.strict = true
		case rest > 0, exceeded && p.excess > 0:
			p.allowed, undecided = rest, append(undecided, p)
		default:
			p.allowed = rest
			a.approveExcess(p, parcel, rest == 0)
		}
	}
	if len(undecided) > 0 && (decidedAsOne || !a.allows(allowed(parcel), parcel[0])) {
		a.withholdAsOne(undecided, jointID(parts))
		return
	}
	for _, p := range undecided {
		a.approveExcess(p, parcel, p.bucket == Differs)
	}
}

// allowed returns how much of its allowance a parcel has used. Underbilling makes it negative.
func allowed(parcel []*posting) (cents int64) {
	for _, p := range parcel {
		cents += p.allowed
	}
	return cents
}

// approveExcess makes a posting's finding informational. A tolerated one is reported as [WithinTolerance].
func (a *audit) approveExcess(p *posting, parcel []*posting, tolerated bool) {
	// A charge that only makes up for underbilling is no difference.
	p.routine = max(p.excess-p.allowed+min(p.allowed, allowed(parcel)), 0)
	if p.finding.Severity = Info; tolerated {
		p.finding.ID = a.identify(aboutLines(WithinTolerance, Info, InsideTolerance, p.lines), nil).ID
		p.bucket, p.finding.Kind, p.finding.Why = Tolerated, WithinTolerance, InsideTolerance
	}
}

// jointID identifies the finding about several parts. It differs from each part's own id, so that a decision about one
// part never covers another.
func jointID(parts []*posting) string { return findingID(OverBilled, "total", parts[0].finding.ID) }

// withholdAsOne merges parts into the first and questions their excess. The largest excess describes the finding.
func (a *audit) withholdAsOne(parts []*posting, id string) {
	first := parts[0]
	f := slices.MaxFunc(parts, func(x, y *posting) int { return cmp.Compare(x.excess, y.excess) }).finding
	for _, p := range parts[1:] {
		first.merged = slices.Concat(first.itemise(), p.itemise())
		first.lines, first.amount, first.excess = slices.Concat(first.lines, p.lines), first.amount+p.amount, first.excess+p.excess
		first.tax = levy{first.tax.cents + p.tax.cents, first.tax.estimated || p.tax.estimated}
		f.ID, p.allowed = id, 0
	}
	f.Billed.Cents, f.Expected.Cents, f.Difference.Cents = first.amount, first.amount-first.excess, first.excess
	first.finding, first.cause, first.allowed = f, f.Cause, 0
	first.question(first.excess)
	a.postings = filter(a.postings, func(p *posting) bool { return !slices.Contains(parts[1:], p) })
}

// releaseCredited approves an undecided excess if credits have brought its parcel's total within the allowance.
func (a *audit) releaseCredited() {
	for _, parcel := range a.parcels() {
		var spare int64
		for _, credit := range a.spareCredits(parcel[0]) {
			if classOf(credit.lines[0].Line) == classCorrection {
				spare += credit.open
			}
		}
		for _, p := range filter(parcel, func(p *posting) bool { return p.open > 0 && !p.strict && p.credited()+spare > 0 }) {
			if !a.decided(p.finding.ID) && !a.isDisputed(p) && a.allows(allowed(parcel)+p.open-spare, parcel[0]) {
				p.finding.Severity, p.allowed, p.routine = Info, p.open, max(p.open-spare, 0)
			}
		}
	}
}

// spareCredits returns the credits of a posting's label and currency that have not been used up.
func (a *audit) spareCredits(of *posting) []*posting {
	return filter(a.postings, func(p *posting) bool {
		return p.isCredit && p.open > 0 && p.label == of.label && p.balanceKey() == of.balanceKey()
	})
}

// applyTolerances judges the part of an excess for which the rules set a tolerance, and returns the rest.
func (r Rules) applyTolerances(p *posting) (rest int64, exceeded bool) {
	byKind := make(map[invoice.Kind]int64)
	switch _, set := r.Tolerances[Price]; {
	case p.bucket != Differs:
		for _, c := range p.lines {
			byKind[c.Kind] += c.Amount.Cents
		}
	case set:
		return 0, !r.tolerates(Price, p.excess, p.quote)
	default:
		// A tolerance for a kind of surcharge also applies if the carrier prints that surcharge in the price.
		rest = min(p.excess, 0)
		for _, s := range p.shares {
			byKind[invoice.Kind(s.cause)] += s.cents
		}
	}
	for kind, cents := range byKind {
		if _, set := r.Tolerances[kind]; !set || p.inOtherCurrency() {
			rest += cents
		} else if cents > 0 && !r.tolerates(kind, cents, p.quote) {
			exceeded = true
		}
	}
	return rest, exceeded
}

func (p *posting) inOtherCurrency() bool {
	return !p.label.CostUnknown && p.lines[0].Amount.Currency != p.quote.Currency
}

// The default allowance is 25% of the quote, within these bounds in US cents.
const minAllowance, maxAllowance = 5 * dollar, 50 * dollar

func defaultAllowance(quote carrier.Money) int64 {
	return min(max(worth(minAllowance, quote.Currency), quote.Cents/4), worth(maxAllowance, quote.Currency))
}

// allows reports whether the parcel of a posting may cost so much more than its quote.
func (r Rules) allows(excess int64, p *posting) bool {
	switch t, set := r.Tolerances[Total]; {
	case p.inOtherCurrency():
		return false
	case set:
		return t.Over.covers(excess, p.quote.Cents)
	}
	return excess <= defaultAllowance(carrier.Money{Cents: p.quote.Cents, Currency: p.lines[0].Amount.Currency})
}

// decided reports whether a person has decided a finding, or allocated a credit to it.
func (r Rules) decided(id string) bool {
	if decided, known := r.Decided[id]; known {
		return decided
	}
	_, approved := r.Approvals[id]
	return approved || r.hasAllocation(id)
}

func (r Rules) hasAllocation(id string) bool {
	return r.Allocations != nil && slices.ContainsFunc(r.Allocations.byFinding[id], func(al Allocation) bool { return !al.Fixed })
}
