package reconcile

import (
	"cmp"
	"fmt"
	"slices"

	"waybill/carrier/invoice"
)

// repeat is lines of one invoice that charge for something again.
type repeat struct {
	lines []*Charge
	// first is the charge that counts.
	first *Charge
	label *Label
	// kind is BilledTwice if the records prove the error, and otherwise PossibleDuplicateLine.
	kind Kind
	// renumbered is true for freight under a new tracking number, which may be a return to sender.
	renumbered bool
}

// subject is the lines among which repeats are sought: those of a label, of an unknown tracking number or of an account.
type subject struct {
	Rules
	// label has no number and an unknown cost unless labelled is true.
	label    *Label
	labelled bool
	entries  []*entry
	// prices has the entry that counts as the price of each piece.
	prices     []*entry
	directions map[*Charge]direction

	repeats  []*repeat
	repeatOf map[*Charge]*repeat
}

// maxUnknownLines is far more than a parcel has. A number on more lines is a placeholder, whose lines are unrelated.
const maxUnknownLines = 1000

// findRepeats is the only search for repeated charges. It precedes every allowance and limit.
//
// A charge is a repeat if the same parcel, in the same direction, has an earlier charge of that name and amount that was not
// credited. Freight and each customs charge are due once in each direction, so a second one is a repeat at any amount above zero.
func (r Rules) findRepeats(m *matching) (repeats []*repeat) {
	if m.whole != nil {
		repeats = r.repeatsOfParcel(m, m.whole, slices.Concat(m.byLabel...))
		for _, found := range filter(repeats, func(*repeat) bool { return m.pooled != nil }) {
			found.label = m.labelOf[found.lines[0]] // Only the price is shared.
		}
	} else {
		for i, lines := range m.byLabel {
			repeats = append(repeats, r.repeatsOfParcel(m, &m.group.Labels[i], lines)...)
		}
	}
	unknown := filter(m.lines, func(c *Charge) bool { return m.labelOf[c] == nil && len(m.misses[c].labels) == 0 })
	for _, lines := range groupBy(unknown, func(c *Charge) string { return bare(c.number()) }) {
		if lines[0].number() == "" {
			repeats = append(repeats, repeatsOfAccount(lines)...)
		} else if len(lines) <= maxUnknownLines {
			repeats = append(repeats, r.repeatsOfParcel(m, nil, lines)...)
		}
	}
	return repeats
}

// repeatsOfParcel looks for freight on further invoices, then for equal charges, and then for further freight in a price.
// l is nil for an unknown tracking number.
func (r Rules) repeatsOfParcel(m *matching, l *Label, lines []*Charge) []*repeat {
	if len(lines) < 2 {
		return nil
	}
	s := &subject{Rules: r, label: cmp.Or(l, &Label{CostUnknown: true}), labelled: l != nil, repeatOf: make(map[*Charge]*repeat)}
	fees := filter(lines, func(c *Charge) bool { return c.isResellerFee(l) && c.Amount.Cents > 0 })
	lines = without(lines, fees...)
	s.directions = s.directionsOf(lines)
	for _, piece := range groupBy(lines, s.label.pieceOf) {
		entries := entriesOf(piece)
		lines = without(lines, slices.Concat(separateReversals(entries)...)...)
		s.findFreightOnOtherInvoices(entries)
	}
	s.entries = entriesOf(lines)
	certain := len(s.repeats)
	s.findEqualCharges(isReturnFreight)
	s.findEqualCharges(func(c *Charge) bool { return !isLevy(c) })
	s.findEqualCharges(func(c *Charge) bool { return c.Kind == invoice.Fuel })
	s.findFreightInPrices()
	s.keepPartsOfPrice(s.repeats[certain:])
	m.formerRepeats = append(m.formerRepeats, s.keepDecisions()...)
	s.findEqualCharges(isTax)
	m.taxOnRepeats = append(m.taxOnRepeats, s.leaveTaxWithRepeats()...)
	for i := 1; i < len(fees); i++ {
		s.add(PossibleDuplicateLine, fees[0], fees[i])
	}
	for _, found := range s.repeats {
		found.label = l
		// The first line identifies the finding.
		slices.SortStableFunc(found.lines, func(x, y *Charge) int { return cmp.Compare(slices.Index(lines, x), slices.Index(lines, y)) })
	}
	return filter(s.repeats, func(found *repeat) bool { return sum(found.lines).Cents > 0 && !s.isClaimedAsVoid(found.lines[0]) })
}

// isClaimedAsVoid reports whether a charge is a billing error anyway, because it follows its label's void.
func (s *subject) isClaimedAsVoid(c *Charge) bool {
	return s.label.refundable() && classOf(c.Line) != classFee && !c.isResellerFee(s.label) && s.followsVoid(s.label, c)
}

func (s *subject) add(kind Kind, first *Charge, lines ...*Charge) *repeat {
	found := &repeat{kind: kind, first: first}
	s.repeats = append(s.repeats, found)
	s.extend(found, lines...)
	return found
}

func (s *subject) extend(found *repeat, lines ...*Charge) {
	found.lines = append(found.lines, lines...)
	for _, c := range lines {
		s.repeatOf[c] = found
	}
}

// withdraw makes the lines of a suspected repeat count again.
func (s *subject) withdraw(found *repeat) {
	for _, c := range found.lines {
		delete(s.repeatOf, c)
	}
	found.lines = nil
}

// counts reports whether a line has not been found to be a repeat.
func (s *subject) counts(c *Charge) bool { return s.repeatOf[c] == nil }

// parcelOf returns the canonical number of the parcel that a line bills.
func (s *subject) parcelOf(c *Charge) string {
	if c.OriginalTrackingNo != "" && !s.label.hasNumber(c.TrackingNo) && s.label.hasNumber(c.OriginalTrackingNo) {
		return bare(c.OriginalTrackingNo)
	}
	return bare(c.number())
}

func (r *repeat) finding() Finding {
	f := aboutLines(r.kind, Error, OnAnotherInvoice, r.lines).nothingExpected()
	if f.OtherInvoiceNo = r.first.InvoiceNo; f.OtherInvoiceNo == f.InvoiceNo {
		f.Why = TwiceOnOneInvoice
	}
	if r.renumbered {
		f.Why, f.Cause = UnderAnotherNumber, CauseReturn
		return f
	}
	action := "Dispute this one, unless both are owed."
	if r.kind == BilledTwice {
		action = "Claim this one."
	}
	f.Advice = fmt.Sprintf("The first charge is %q for %s on invoice %s. %s",
		cmp.Or(r.first.Text, string(r.first.Kind)), r.first.Amount.Decimal(), r.first.InvoiceNo, action)
	return f
}

// accountSum names the tax or the fees in [InvoiceSums].
type accountSum struct {
	InvoiceKey
	class class
}

func (a *audit) markRepeats(repeats []*repeat) {
	if len(repeats) == 0 {
		return
	}
	a.repeats, a.repeated, a.repeatedOnAccount = repeats, make(map[*Charge]bool), make(map[accountSum]int64)
	for _, r := range repeats {
		for _, c := range r.lines {
			a.repeated[c] = true
			if c.number() == "" && (c.Kind == invoice.Tax || c.Amount.Cents <= a.Limits.FeeLimit(c.Amount.Currency)) {
				a.repeatedOnAccount[accountSum{c.invoiceKey(), classOf(c.Line)}] += c.Amount.Cents
			}
		}
	}
}

// counts reports whether a line is no repeat.
func (a *audit) counts(c *Charge) bool { return !a.repeated[c] }

func (a *audit) postRepeat(r *repeat) {
	bucket := Duplicate
	if classOf(r.lines[0].Line) == classCustoms {
		bucket = Taxes
	}
	a.question(r.label, r.lines, bucket, r.finding()).isRepeat = true
}

// decidedOtherwise reports whether a person has decided a repeated charge as part of another finding, which it must then stay
// in. That is so if the decision covers more than this audit, which has all the repeats, leaves of that finding.
func (a *audit) decidedOtherwise(r *repeat, all []*repeat) bool {
	if len(a.Stored) == 0 && a.Allocations == nil || a.decided(r.finding().ID) {
		return false
	}
	m, others := a.matching, filter(all, func(o *repeat) bool { return o != r })
	if r.lines[0].number() == "" { // An account's lines are many, and each is judged by itself.
		m.lines, others = r.lines, nil
	}
	return slices.ContainsFunc(a.postAll(m, others).postings, func(p *posting) bool {
		decided, stored := a.Stored[p.finding.ID]
		if !stored && !a.hasAllocation(p.finding.ID) || !slices.Contains(p.lines, r.lines[0]) {
			return false
		}
		var left int64
		for _, o := range filter(a.postings, func(o *posting) bool { return o.finding.ID == p.finding.ID }) {
			left += o.questioned
		}
		return p.questioned > left && (left == 0 || decided > left)
	})
}
