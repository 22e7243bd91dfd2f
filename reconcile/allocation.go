package reconcile

import (
	"slices"
	"strconv"

	"waybill/carrier/invoice"
)

// Credit is a credit that no label explains in full, so that a person may allocate it to any charge of its account.
type Credit struct {
	ID string
	// Line is the credit's largest line.
	Line *Charge
	// Cents is positive and includes Tax. Both are in minor units.
	Cents, Tax int64

	// parts divides Cents less Tax among the lines.
	parts Parts
}

// Allocation is a stored decision that a credit settles a finding's charge, up to an amount in minor units.
type Allocation struct {
	ID int64
	// CreditID is empty for a credit that has no invoice line. FindingID is empty for a rebate, which settles no charge.
	CreditID, FindingID string
	Net, Tax            int64
	// Fixed is true for an automatic allocation that a payment or a close relies on, and false for a person's.
	Fixed bool
	// ReplacedAt applies to a credit without a line. Once credit lines settle that much of the finding, they are taken
	// to include this credit, and it no longer counts.
	ReplacedAt int64

	// line is the largest line of the credit that a person has allocated. parts is this allocation's share of all its lines.
	line  *Charge
	parts Parts
	// isTaxed is true if the credit has tax of its own.
	isTaxed bool
}

// Allocations indexes a carrier's allocations for [Rules.Judge]. A nil value has none.
type Allocations struct {
	byFinding map[string][]Allocation
	// assigned is how much people have allocated of each credit.
	assigned map[string]int64
}

// NewAllocations takes allocations, oldest first, and the credits that count, by id. A person's allocation
// is reduced to what is left of its credit, because the credit's invoice may have been withdrawn or replaced.
func NewAllocations(all []Allocation, credits map[string]Credit) *Allocations {
	s := &Allocations{byFinding: make(map[string][]Allocation), assigned: make(map[string]int64)}
	fixed := make(map[[2]string]Allocation) // by credit and finding
	left := make(map[string]Parts)          // by credit
	for _, al := range all {
		if pair := [2]string{al.CreditID, al.FindingID}; al.Fixed {
			// Several payments and closes may rely on the same cents, which count once.
			earlier := fixed[pair]
			fixed[pair] = Allocation{Net: max(al.Net, earlier.Net), Tax: max(al.Tax, earlier.Tax)}
			al.Net, al.Tax = fixed[pair].Net-earlier.Net, fixed[pair].Tax-earlier.Tax
		}
		if !al.Fixed && al.CreditID != "" {
			credit := credits[al.CreditID]
			cents := min(al.Net+al.Tax, credit.Cents-s.assigned[al.CreditID])
			al.Tax = Prorate(al.Tax, cents, al.Net+al.Tax)
			al.Net, al.line = cents-al.Tax, credit.Line
			s.assigned[al.CreditID] += cents
			if left[al.CreditID] == nil {
				left[al.CreditID] = slices.Clone(credit.parts)
			}
			// The shares are proportional, because the other charges of this credit may be in other groups.
			al.parts, al.isTaxed = left[al.CreditID].settle(cents-Prorate(credit.Tax, cents, credit.Cents), nil), credit.Tax > 0
		}
		if al.FindingID != "" && al.Net+al.Tax > 0 {
			s.byFinding[al.FindingID] = append(s.byFinding[al.FindingID], al)
		}
	}
	return s
}

// creditID identifies a credit by its first line, whichever file that comes from.
func (p *posting) creditID() string {
	c := p.lines[0]
	return "C" + findingID("credit", c.invoiceKey().ID(), c.LineNo, bare(c.TrackingNo), strconv.Itoa(c.Copy))[1:]
}

// eachAllocation passes the stored allocations of the group's questioned charges to a function.
func (a *audit) eachAllocation(do func(Allocation, *posting)) {
	if a.Allocations == nil {
		return
	}
	for _, charge := range filter(a.postings, func(p *posting) bool { return p.questioned > 0 }) {
		for _, al := range a.Allocations.byFinding[charge.finding.ID] {
			do(al, charge)
		}
	}
}

// applyAllocations applies all credits. The stored allocations come before the automatic ones, so that they never move.
// A credit without an invoice line comes last: if the carrier prints the line after all, that line takes its place.
func (a *audit) applyAllocations() {
	a.listParts()
	credits := make(map[string]*posting)
	for _, p := range filter(a.postings, func(p *posting) bool { return p.isCredit && a.Allocations != nil }) {
		credits[p.creditID()] = p
		p.reserve(a.Allocations.assigned[p.creditID()])
	}
	a.eachAllocation(func(al Allocation, charge *posting) {
		switch credit := credits[al.CreditID]; {
		case al.line != nil:
			a.allocate(al, charge)
		case al.Fixed && credit != nil:
			a.applyFixed(al, credit, charge)
		}
	})
	a.applyCredits()
	a.flagCreditedTwice()
	printed := make(map[*posting]int64)
	a.eachAllocation(func(_ Allocation, charge *posting) { printed[charge] = charge.credited() })
	a.eachAllocation(func(al Allocation, charge *posting) {
		if al.CreditID == "" && printed[charge] < al.ReplacedAt {
			a.allocate(al, charge)
		}
	})
	a.cancelCredited()
}

// applyFixed repeats an automatic allocation, with the same amounts for the charge and for its tax.
func (a *audit) applyFixed(al Allocation, credit, charge *posting) {
	taxLeft := max(charge.openTax-al.Tax, 0)
	if credit.tax.cents < 0 {
		a.apply(credit, charge, al.Net)
	} else {
		net := min(al.Net, charge.open, credit.open)
		credit.open -= net
		a.settle(credit, charge, net, 0)
	}
	tax := max(min(charge.openTax-taxLeft, credit.open+credit.spareTax), 0)
	fromTax := min(tax, credit.spareTax)
	credit.spareTax, credit.open = credit.spareTax-fromTax, credit.open-(tax-fromTax)
	a.settle(credit, charge, 0, tax)
}

// CreditedTwice is the reason of a credit that equals what a person has already allocated to a charge of its label.
const CreditedTwice Reason = "charge_was_already_settled_by_another_credit"

// flagCreditedTwice raises a warning for a credit that is left over because a person's allocation took its place.
func (a *audit) flagCreditedTwice() {
	for _, credit := range filter(a.postings, func(p *posting) bool { return p.isCredit && p.label != nil && p.open > 0 && !p.refundsApproved }) {
		if !credit.finding.needsReview() && slices.ContainsFunc(a.postings, func(p *posting) bool {
			return p.label == credit.label && slices.Contains([]int64{p.allocated, p.allocated + p.allocatedTax}, credit.open)
		}) {
			credit.finding = a.identify(aboutLines(CreditUnexpected, Warning, CreditedTwice, credit.lines).nothingExpected(), credit.label)
		}
	}
}

// reserve takes an amount, including tax, out of a credit, because a person has allocated it.
func (p *posting) reserve(cents int64) {
	tax := Prorate(p.spareTax, cents, p.open+p.spareTax)
	p.parts.settle(cents-tax, nil)
	p.open, p.spareTax = max(p.open-(cents-tax), 0), max(p.spareTax-tax, 0)
}

// allocate applies a person's allocation, as far as its charge is still open.
func (a *audit) allocate(al Allocation, charge *posting) {
	net, tax := min(al.Net, charge.open), min(al.Tax, charge.openTax)
	if net+tax > 0 {
		charge.open, charge.openTax = charge.open-net, charge.openTax-tax
		charge.allocated, charge.allocatedTax = charge.allocated+net, charge.allocatedTax+tax
		a.Applications = append(a.Applications, charge.settledBy(slices.Clone(al.parts), al.isTaxed, Application{
			Credit: al.line, Charge: largest(charge.lines), Net: net, Tax: tax,
			CreditID: al.CreditID, FindingID: al.FindingID, AllocationID: al.ID, Reviewed: true,
		}))
	}
}

// listCredits lists the credits that a person can allocate.
func (a *audit) listCredits() {
	for _, p := range filter(a.postings, func(p *posting) bool {
		return p.isCredit && p.amount < 0 && !p.refundsApproved && (p.label == nil || a.mayBeLump(p))
	}) {
		if p.finding.Why == BeforeSince && p.lines[0].number() != "" && p.open == -p.amount {
			continue // It corrects a parcel whose charges are approved.
		}
		net := -p.amount - p.returnsRoutine
		tax := max(Prorate(p.tax.cents, net, p.amount), 0)
		parts := slices.Clone(p.parts)
		for i := range parts {
			parts[i].Credited = 0 // It counts the allocations that are made from these parts.
		}
		a.Credits = append(a.Credits, Credit{ID: p.creditID(), Line: largest(p.lines), Cents: net + tax, Tax: tax, parts: parts})
	}
}

// mayBeLump reports whether a credit that names a label may also be for other parcels. Carriers print a lump sum under the first
// of its tracking numbers.
func (a *audit) mayBeLump(p *posting) bool {
	if a.Allocations != nil {
		if _, allocated := a.Allocations.assigned[p.creditID()]; allocated {
			return true
		}
	}
	kind := largest(p.lines).Kind
	if p.open <= p.returnsRoutine || p.label.free() && kind == invoice.VoidCredit {
		return false
	}
	// A lower weight or surcharge explains itself, but a general credit beyond the parcel's own overcharge does not.
	return p.exceedsCharges || kind == invoice.Unknown || kind == invoice.Adjustment && (len(p.applications) > 0 || p.returnsRoutine > 0)
}
