package reconcile

import (
	"slices"

	"waybill/reconcile/invoice"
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
	// Credits lists the credits that belong to no label.
	Credits []Credit
	// Differences explain what is billed beyond the quotes.
	Differences []Difference
}

// Application is the part of a credit that settled a charge, in minor units. The credit and the charge
// are each represented by their largest line.
type Application struct {
	// With [Rules.Allocations], Credit may be a line of another group, or nil if the credit has no line.
	Credit, Charge *Charge
	Net, Tax       int64

	CreditID, FindingID string
	// AllocationID is that of the person's allocation, or 0 for an automatic one.
	AllocationID int64
	// Reviewed is false for the routine refund of a void label, which nobody needs to see or keep in place.
	Reviewed bool
}

// Judge computes the balances of one group, and the findings that explain them.
//
// It assigns each line to a label, posts it as approved, questioned or a credit, and then applies
// the credits to the questioned amounts. Findings take their amounts from what remains. Small differences are approved
// here, and [Rules.JudgeTogether] then judges their sums for each invoice.
func (r Rules) Judge(g Group) Verdict {
	a := &audit{Rules: r, group: g, labelOf: make(map[*Charge]*Label)}
	lines := make([]*Charge, len(g.Charges))
	for i := range g.Charges {
		lines[i] = &g.Charges[i]
	}
	a.allocateTax(lines)
	a.sumParcelFees(lines)
	owned, contested := make([][]*Charge, len(g.Labels)), make([]bool, len(g.Labels))
	var unmatched []unmatchedLine
	for _, c := range lines {
		var l *Label
		m := r.match(c, g.Labels)
		if len(m.labels) == 1 {
			l = &g.Labels[m.labels[0]]
			a.labelOf[c] = l
		}
		switch {
		case a.levied[c]:
			a.Placements = append(a.Placements, Placement{Charge: c, Bucket: Taxes, Label: l})
		case c.Kind == invoice.Unknown && r.decided(aboutUnknown(c).ID):
			a.postUnknown(l, c)
		case classOf(c.Line) == classFee && !g.isOnlyEvidence(c):
			a.postFee(l, c)
		case c.isResellerFee(l):
			a.post(l, []*Charge{c}, InvoiceLevel, aboutLine(InvoiceLevelCharge, Info, OfTheInvoice, *c).nothingExpected())
		case l != nil:
			owned[m.labels[0]] = append(owned[m.labels[0]], c)
		default:
			unmatched = append(unmatched, unmatchedLine{c, m})
			for _, i := range m.labels {
				contested[i] = true
			}
		}
	}
	a.postUnmatched(unmatched)
	if slices.Contains(contested, true) || !a.postShipment(g.Labels, owned) {
		for i := range g.Labels {
			a.postLabel(&g.Labels[i], owned[i], contested[i])
		}
	}
	a.judgeParcels()
	a.postDisputes()
	a.applyAllocations()
	a.releaseCredited()
	a.listDifferences()
	return a.close()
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
	if l.free() {
		a.stand(l, a.postVoid(l, a.checkedEntries(l, charges)))
		return
	}
	if l.usedAfterVoid() {
		a.report(aboutLabel(VoidedLabelScanned, Warning, ScannedAlthoughVoid, *l))
	}
	a.stand(l, a.postLive(l, a.checkedEntries(l, a.matchPieces(l, charges)), contested))
}

func (a *audit) checkedEntries(l *Label, charges []*Charge) []*entry {
	entries := entriesOf(charges)
	a.checkSources(l, entries)
	a.separateReversals(l, entries)
	for _, e := range filter(entries, func(e *entry) bool { return l.OtherPayer && !l.free() && e.billsAgain() }) {
		e.lines[classChargeback], e.lines[classPrice] = slices.Concat(e.lines[classChargeback], e.price()), nil
	}
	return entries
}
