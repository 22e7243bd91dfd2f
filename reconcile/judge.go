package reconcile

import (
	"slices"

	"waybill/carrier/invoice"
)

// LabelState is how a label stands towards the invoices.
type LabelState string

// The states of labels. Each label is in one.
const (
	// Billed: charged once that counts.
	Billed LabelState = "billed"

	// BilledBefore: an [Label.Exempt] label that has corrections or credits, but no stored freight.
	BilledBefore LabelState = "billed_before"

	// Refunded: charged and given back in full, although it is not void.
	Refunded LabelState = "refunded"

	// Contested: a charge may be this label's or another's.
	Contested LabelState = "contested"

	// Waiting: not billed yet, inside the grace days.
	Waiting LabelState = "pending"

	// Unbilled: not billed, the grace days are over.
	Unbilled LabelState = "never_billed"

	// VoidedClean: void, and nothing is owed for it.
	VoidedClean LabelState = "voided"

	// VoidedBilled: void, and charged without a credit.
	VoidedBilled LabelState = "voided_but_billed"
)

// Placement says where a charge went.
type Placement struct {
	Charge *Charge
	Bucket Bucket
	// Label is nil if the charge belongs to no label.
	Label *Label

	onGoods bool
}

// Standing says how a label stands.
type Standing struct {
	Label *Label
	State LabelState
}

// Verdict is what judging a group ends in: every charge is placed once, every label stands once.
type Verdict struct {
	Placements []Placement
	Standings  []Standing
	Findings   []Finding

	// Balances has one balance for each account and currency of the group.
	Balances []Balance
	// Settled has the findings that credits have removed in full, with their original amounts.
	Settled []Finding
	// Applications lists the credits that reduced questioned charges.
	Applications []Application
	// Credits lists the credits that a person can allocate.
	Credits []Credit
	// Differences explain what is billed beyond the quotes.
	Differences []Difference
	// Shortfalls has the parts of the quotes that a surcharge on the whole invoice bills.
	Shortfalls []Difference
}

// Application is the part of a credit that settled a charge, in minor units. The credit and the charge
// are each represented by their largest line.
type Application struct {
	// With [Rules.Allocations], Credit may be a line of another group, or nil if the credit has no line.
	Credit, Charge *Charge
	Net, Tax       int64
	// Settles divides Net among the kinds of the charge's lines. Uses divides what it takes from the credit's lines, which includes
	// Tax if the credit has no tax of its own.
	Settles, Uses Parts

	CreditID, FindingID string
	// AllocationID is that of the person's allocation, or 0 for an automatic one.
	AllocationID int64
	// Reviewed is false for the routine refund of a void label, which nobody needs to see or keep in place.
	Reviewed bool
}

// Judge computes the balances of one group, and the findings that explain them.
//
// It assigns each line to a label, finds the repeats, posts the other lines as approved, questioned or a credit, and then
// applies the credits to the questioned amounts. Findings take their amounts from what remains. Small differences are approved
// here, and [Rules.JudgeTogether] then judges their sums for each invoice.
func (r Rules) Judge(g Group) Verdict {
	m := r.matchGroup(g)
	repeats := r.findRepeats(&m)
	a := r.postAll(m, repeats)
	if undecided := filter(repeats, func(found *repeat) bool { return !a.decidedOtherwise(found, repeats) }); len(undecided) < len(repeats) {
		a = r.postAll(m, undecided)
	}
	a.applyAllocations()
	a.releaseCredited()
	a.listDifferences()
	return a.close()
}

// postAll posts every line of a group, and applies no credit yet.
func (r Rules) postAll(m matching, repeats []*repeat) *audit {
	a := &audit{Rules: r, matching: m}
	a.markRepeats(repeats)
	a.allocateTax(m.lines)
	a.findImportTax()
	for _, found := range repeats {
		a.postRepeat(found)
	}
	ofLabel := make(map[*Label][]*Charge)
	var unmatched []unmatchedLine
	for _, c := range m.lines {
		switch l := m.labelOf[c]; {
		case a.repeated[c]:
			ofLabel[l] = append(ofLabel[l], c) // A reversal may mirror it.
		case a.postByItself(l, c):
		case l != nil:
			ofLabel[l] = append(ofLabel[l], c)
		default:
			unmatched = append(unmatched, unmatchedLine{c, m.misses[c]})
		}
	}
	a.postUnmatched(unmatched)
	owned := make([][]*Charge, len(m.group.Labels))
	for i := range owned {
		if owned[i] = ofLabel[&m.group.Labels[i]]; m.whole == nil {
			a.postLabel(&m.group.Labels[i], owned[i], m.contested[i])
		}
	}
	if m.whole != nil {
		a.postShipment(m.group.Labels, owned)
	}
	a.judgeParcels()
	a.postDisputes()
	return a
}

// postByItself posts a line that is not compared with a label's price, and reports whether it is one. l may be nil.
func (a *audit) postByItself(l *Label, c *Charge) bool {
	switch {
	case a.levied[c]:
		a.Placements = append(a.Placements, Placement{Charge: c, Bucket: Taxes, Label: l})
	case c.Kind == invoice.Unknown && a.decided(aboutUnknown(c).ID):
		a.postUnknown(l, c)
	case classOf(c.Line) == classFee && !a.group.isOnlyEvidence(c), c.isResellerFee(l):
		a.postFee(l, c)
	default:
		return false
	}
	return true
}

// isOnlyEvidence reports whether a fee is all that shows a purchase or a parcel
// that Waybill has no label for. Some formats print a price without a tracking number as a fee.
func (g Group) isOnlyEvidence(c *Charge) bool {
	if len(g.Labels) > 0 || c.number() != "" && slices.ContainsFunc(g.Charges, func(o Charge) bool { return classOf(o.Line) < classCustoms }) {
		return false
	}
	return c.Hint != nil && !c.Hint.Labelled || c.isParcelFee() && c.Amount.Cents > 0
}

// postLabel posts the lines of one label.
func (a *audit) postLabel(l *Label, charges []*Charge, contested bool) {
	// A charge for a label with nothing to refund needs review, even if the label was scanned.
	if l.free() || l.NothingToRefund && slices.ContainsFunc(charges, func(c *Charge) bool { return c.Amount.Cents > 0 }) {
		a.stand(l, a.postVoid(l, charges))
		return
	}
	if l.usedAfterVoid() {
		a.report(aboutLabel(VoidedLabelScanned, Warning, ScannedAlthoughVoid, *l))
	}
	a.stand(l, a.postLive(l, a.checkedEntries(l, a.postPieceReversals(l, charges)), contested))
}

func (a *audit) checkedEntries(l *Label, charges []*Charge) []*entry {
	entries := entriesOf(charges)
	a.postCancelled(l, entries)
	for _, e := range entries {
		for class, lines := range e.lines {
			e.lines[class] = slices.DeleteFunc(lines, func(c *Charge) bool { return a.repeated[c] })
		}
	}
	a.checkSources(l, entries)
	for _, e := range filter(entries, func(e *entry) bool { return l.OtherPayer && !l.free() && e.billsAgain() }) {
		e.lines[classChargeback], e.lines[classPrice] = slices.Concat(e.lines[classChargeback], e.price()), nil
	}
	return entries
}
