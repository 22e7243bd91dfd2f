package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier/invoice"
)

// applyCredits applies each credit, oldest first, to the questioned charges of its account and currency.
func (a *audit) applyCredits() {
	all := filter(a.postings, func(p *posting) bool { return p.open+p.openTax > 0 }) // An allocation may have left only tax.
	slices.SortStableFunc(all, func(x, y *posting) int { return cmp.Compare(x.date(), y.date()) })
	for _, postings := range groupBy(all, (*posting).balanceKey) {
		charges := filter(postings, func(p *posting) bool { return !p.isCredit })
		for _, credit := range filter(postings, func(p *posting) bool { return p.isCredit }) {
			// A later charge is a new claim. It must not hide behind a credit for something else.
			open := filter(charges, func(p *posting) bool { return p.open+p.openTax > 0 && credit.reaches(p) })
			if credit.lines[0].number() == "" {
				a.applyToAccount(credit, open)
				continue
			}
			for _, charges := range ownPieceFirst(credit, open) {
				if !credit.refundsApproved {
					a.applyToShipment(credit, charges)
				}
			}
		}
	}
}

// reaches reports whether the date of the credit p lets it settle a charge. Without a label, nothing shows that an earlier credit
// is for a repeat. A refund for poor service is not for a repeat of the same day, because nobody could have claimed that repeat yet.
func (p *posting) reaches(charge *posting) bool {
	takesRefundBack := charge.isRepeat && charge.date() == p.date() && p.lines[0].Kind == invoice.ServiceCredit
	return charge.date() <= p.date() && !takesRefundBack || p.anyDate && (p.label != nil || !charge.isRepeat)
}

// ownPieceFirst returns the charges to try a credit on, in turn. For a label with several pieces, these are the
// charges of the piece that the credit names, the overcharge of the whole shipment, and then all charges.
func ownPieceFirst(credit *posting, open []*posting) [][]*posting {
	l := credit.label
	if l != nil && l.refundable() { // A refund is for the charge that awaits it, and must not release that charge's repeat.
		return [][]*posting{filter(open, func(p *posting) bool { return !p.isRepeat }), open}
	}
	if l == nil || l.Pieces == "" {
		return [][]*posting{open}
	}
	samePiece := func(c *Charge) bool { return l.pieceOf(c) == l.pieceOf(credit.lines[0]) }
	own := filter(open, func(p *posting) bool { return slices.ContainsFunc(p.lines, samePiece) })
	excess := filter(open, func(p *posting) bool { return p.finding.Kind == OverBilled })
	return append(filter([][]*posting{own, excess}, func(charges []*posting) bool { return len(charges) > 0 }), open)
}

// applyToAccount applies a credit that has no tracking number, if exactly one charge has its amount and kind.
// Any other such credit could be for any shipment, or be a rebate, so a person allocates it.
func (a *audit) applyToAccount(credit *posting, open []*posting) {
	exact := filter(open, func(p *posting) bool { return p.equals(credit) && p.sharesKind(credit) })
	if len(exact) == 1 {
		a.apply(credit, exact[0], credit.open)
	}
	if len(credit.applications) > 0 || !a.reversesApproved(credit) {
		a.settleTax(credit, filter(open, func(p *posting) bool { return slices.Contains(credit.applications, p) }))
	}
}

// applyToShipment applies a credit that names its shipment. The shipment's withheld total is the same
// whichever of its charges the credit settles.
func (a *audit) applyToShipment(credit *posting, open []*posting) {
	a.applyExactly(credit, open)
	// While freight is billed twice, a reversal takes back the extra charge and not the label's price.
	reversesExtra := credit.anyDate && slices.ContainsFunc(open, func(p *posting) bool { return p.finding.Kind == BilledTwice })
	if len(credit.applications) == 0 && !reversesExtra && a.reversesApproved(credit) {
		return
	}
	if price := a.refundedPrice(credit); price != nil {
		open = filter(open, func(p *posting) bool { return p.disputes == price || p == price && credit.amount == -price.amount })
	}
	for _, sameSide := range groupBy(open, func(p *posting) bool { return p.date() <= credit.date() }) {
		if credit.open > 0 {
			a.spread(credit, sameSide)
		}
	}
	a.settleTax(credit, open)
}

// refundedPrice returns the price of a live label that a service credit refunds in full, as after a late delivery,
// or nil. Carriers refund it with or without its surcharges.
func (a *audit) refundedPrice(credit *posting) *posting {
	if credit.lines[0].Kind != invoice.ServiceCredit || credit.label == nil || credit.label.free() {
		return nil
	}
	for _, p := range filter(a.postings, func(p *posting) bool { return p.label == credit.label && p.questioned < p.amount }) {
		ofPiece := filter(p.lines, func(c *Charge) bool { return p.label.pieceOf(c) == p.label.pieceOf(credit.lines[0]) })
		freight := sum(filter(ofPiece, isFreight)).Cents
		refunds := []int64{freight, sum(ofPiece).Cents, p.amount, p.amount - p.questioned}
		if freight > 0 && p.balanceKey() == credit.balanceKey() && slices.Contains(refunds, -credit.amount) {
			return p
		}
	}
	return nil
}

// reversesApproved pairs a credit with an equal, approved charge of its own invoice, if there is one.
func (a *audit) reversesApproved(credit *posting) bool {
	i := slices.IndexFunc(a.postings, func(p *posting) bool {
		return p.amount == -credit.amount && credit.open == p.amount && p.amount > 0 && p.questioned == 0 && len(p.applications) == 0 &&
			p.label == credit.label && p.lines[0].invoiceKey() == credit.lines[0].invoiceKey() && p.sharesKind(credit)
	})
	if i >= 0 {
		a.postings[i].applications, credit.refundsApproved = []*posting{credit}, true
	}
	return i >= 0
}

// equals reports whether what is left of a credit is the open amount of a charge: with its tax, without it, or only the tax.
func (p *posting) equals(credit *posting) bool {
	return slices.Contains([]int64{p.open, p.open + p.openTax, p.openTax}, credit.open)
}

// applyExactly applies a credit to the nearest charge of its own label that has its exact amount. Among
// equally likely charges, it prefers a held one, and then a repeat.
func (a *audit) applyExactly(credit *posting, charges []*posting) {
	exact := filter(nearestFirst(charges, credit.date(), (*posting).date), func(p *posting) bool {
		return p.label == credit.label && p.equals(credit)
	})
	if len(exact) == 0 {
		return
	}
	likely := groupBy(exact, func(p *posting) int { return cmp.Compare(p.date(), credit.date()) })[0]
	slices.SortStableFunc(likely, func(x, y *posting) int { return trueFirst(x.isRepeat, y.isRepeat) })
	p := likely[max(slices.IndexFunc(likely, func(p *posting) bool { return a.unapproved(p) > 0 }), 0)]
	a.apply(credit, p, p.open+p.openTax)
}

// spread reduces held amounts, oldest first, and only then amounts that a person has approved.
func (a *audit) spread(credit *posting, charges []*posting) {
	rank := func(p *posting) int {
		// A decision may rest on this credit, and must not lose it to another charge.
		_, decided := a.Approvals[p.finding.ID]
		return slices.Index([]bool{decided, p.label == credit.label && p.sharesKind(credit), p.label == credit.label, true}, true)
	}
	for _, p := range slices.SortedStableFunc(slices.Values(charges), func(x, y *posting) int { return cmp.Compare(rank(x), rank(y)) }) {
		a.apply(credit, p, a.unapproved(p))
	}
	for _, p := range filter(charges, func(p *posting) bool { return p.label == credit.label }) {
		a.apply(credit, p, p.open+p.openTax)
	}
}

// unapproved returns the open amount of a charge beyond what a person has approved. If only tax was left to approve, credits
// had already reached the tax, and must do so again.
func (a *audit) unapproved(p *posting) int64 {
	if approved := a.Approvals[p.finding.ID]; approved.Amount() != 0 {
		return max(p.open-approved.Amount(), 0)
	}
	return p.open + p.openTax
}

func (p *posting) sharesKind(o *posting) bool {
	return slices.ContainsFunc(p.lines, func(c *Charge) bool {
		return slices.ContainsFunc(o.lines, func(d *Charge) bool { return c.Kind == d.Kind })
	})
}

// apply moves up to limit of a credit to a charge. A credit that carries tax releases the tax on
// what it settles. One that does not may itself be a credit of tax, or include it.
func (a *audit) apply(credit, charge *posting, limit int64) {
	amount := min(credit.open, limit)
	var net, tax int64
	switch {
	case credit.tax.cents < 0:
		net = min(amount, charge.open)
		tax = credit.taxReleased(charge, net)
		credit.open, credit.spareTax = credit.open-net, max(credit.spareTax-tax, 0)
	case !slices.ContainsFunc(credit.lines, func(c *Charge) bool { return c.Kind != invoice.Tax }):
		tax = min(amount, charge.openTax)
		net = min(amount-tax, charge.open)
		credit.open -= net + tax
	default:
		net = min(amount, charge.open)
		tax = min(amount-net, charge.openTax)
		credit.open -= net + tax
	}
	a.settle(credit, charge, net, tax)
}

// settleTax applies what is left of a taxed credit to the tax that earlier credits did not return.
func (a *audit) settleTax(credit *posting, charges []*posting) {
	if credit.tax.cents >= 0 {
		return
	}
	for _, charge := range charges {
		fromTax, fromNet := min(credit.spareTax, charge.openTax), int64(0)
		if charge.open == 0 {
			fromNet = min(credit.open, charge.openTax-fromTax)
		}
		credit.spareTax, credit.open = credit.spareTax-fromTax, credit.open-fromNet
		a.settle(credit, charge, 0, fromTax+fromNet)
	}
}

// settle reduces the open amounts of a charge.
func (a *audit) settle(credit, charge *posting, net, tax int64) {
	if net+tax == 0 {
		return
	}
	if net == charge.open && charge.openTax-tax <= taxRounding {
		tax = charge.openTax
	}
	charge.open, charge.openTax = charge.open-net, charge.openTax-tax
	a.Applications = append(a.Applications, charge.settledBy(credit.parts, credit.tax.cents < 0, Application{
		Credit: largest(credit.lines), Charge: largest(charge.lines), Net: net, Tax: tax,
		CreditID: credit.creditID(), FindingID: charge.finding.ID, Reviewed: charge.bucket != VoidCharged,
	}))
	if !slices.Contains(credit.applications, charge) {
		credit.applications, charge.applications = append(credit.applications, charge), append(charge.applications, credit)
	}
}

// taxRounding is the difference, in minor units, that rounding causes between two shares of a tax.
const taxRounding = 1

// taxReleased returns the tax of a charge that is settled along with net of the taxed credit p. It uses the
// charge's own rate, so that rounding leaves no remainder, unless the credit has clearly less tax.
func (p *posting) taxReleased(charge *posting, net int64) int64 {
	share := func(open int64) int64 { return Prorate(charge.questionedTax, open, charge.questioned) }
	due := share(charge.open) - share(charge.open-net)
	if credited := Prorate(-p.tax.cents, net, -p.amount); credited < due-taxRounding && !p.tax.estimated && !charge.tax.estimated {
		due = credited
	}
	return min(due, charge.openTax)
}

// cancelCredited moves each charge that was credited in full, and its credits, to the bucket [Cancelled].
func (a *audit) cancelCredited() {
	for _, p := range a.postings {
		if p.isCredit || p.questioned == 0 || p.questioned != p.amount || p.open > 0 || p.bucket == Taxes ||
			slices.ContainsFunc(p.applications, func(c *posting) bool { return c.open > 0 || len(c.applications) > 1 }) {
			continue
		}
		var credited int64
		for _, c := range p.applications {
			credited -= c.amount
		}
		if credited == p.amount {
			p.cancel(p.applications...)
		}
	}
}

func (p *posting) cancel(credits ...*posting) {
	p.bucket = Cancelled
	for _, c := range credits {
		c.bucket = Cancelled
	}
}
