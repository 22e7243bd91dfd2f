package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier/invoice"
)

// Balance is the money of one shipment in one currency, in minor units and including tax. Lines
// without a tracking number form the balance of their account.
//
// Billed - Credited always equals Approved + Held, and Held is never negative.
type Balance struct {
	Carrier, Account, Currency string
	// TrackingNo is empty for the balance of an account.
	TrackingNo string

	// Expected is the cost of the shipment's live labels.
	Expected         int64
	Billed, Credited int64
	// Approved is what a label's price, a rule or a person allows. Held awaits a credit or a decision.
	Approved, Held int64
}

type balanceKey struct{ account, currency string }

func (p *posting) balanceKey() balanceKey {
	return balanceKey{bare(p.lines[0].Account), p.lines[0].Amount.Currency}
}

// close turns the postings into placements, findings and balances.
func (a *audit) close() Verdict {
	for _, state := range a.states {
		a.Standings = append(a.Standings, state())
	}
	a.flagExcessCredits()
	a.listCredits()
	for _, p := range a.postings {
		for _, c := range filter(p.lines, func(*Charge) bool { return p.disputes == nil }) {
			a.Placements = append(a.Placements, Placement{Charge: c, Bucket: bucketOf(c, p.bucket), Label: a.labelOf[c], onGoods: a.onGoods[c]})
		}
		p.describeParts()
		if !p.isCredit && p.credited() > 0 && p.open+p.openTax == 0 {
			a.Settled = append(a.Settled, p.finding)
		}
		if p.finding = a.explain(p); p.finding.ID != "" {
			a.Findings = append(a.Findings, p.finding)
		}
	}
	if len(a.repeated) > 0 { // Repeats were posted first.
		slices.SortStableFunc(a.Findings, func(x, y Finding) int { return cmp.Compare(x.InvoiceDate, y.InvoiceDate) })
	}
	for _, postings := range groupBy(filter(a.postings, func(p *posting) bool { return len(p.lines) > 0 }), (*posting).balanceKey) {
		a.Balances = append(a.Balances, a.balance(postings))
	}
	return a.Verdict
}

// bucketOf keeps tax and duty in their own bucket, and so a correction that is withheld together with a price.
func bucketOf(c *Charge, posted Bucket) Bucket {
	switch class := classOf(c.Line); {
	case class == classCustoms:
		return Taxes
	case class == classCorrection && posted == Differs:
		return Adjusted
	}
	return posted
}

// explain returns the posting's finding with the amounts that remain open, or none if nothing does.
// A finding that a person's allocation has helped to settle remains, as [Finding.Settled].
func (a *audit) explain(p *posting) Finding {
	f := p.finding
	var applied int64
	switch {
	case f.ID == "", !p.isCredit && p.questioned == 0:
		return f
	case p.open+p.openTax == 0 && p.allocated+p.allocatedTax == 0:
		return Finding{}
	case p.open+p.openTax == 0:
		applied = p.questioned - p.allocated
		f.Tax, f.Credited, f.Settled = p.allocatedTax, p.credited(), true
	case p.isCredit:
		applied = p.amount + p.open
	default:
		applied = p.questioned - p.open
		f.Tax, f.Credited = p.openTax, p.credited()
	}
	if f.Billed.Cents -= applied; f.Difference.Currency != "" {
		f.Difference.Cents -= applied
	}
	if a.DisputeDays > 0 && f.Hold() > 0 && f.Difference.Currency != "" {
		f.DisputeBy = max(f.InvoiceDate, f.Received) + invoice.Date(a.DisputeDays) //nolint:gosec // G115: at most a few years.
	}
	return f
}

// flagExcessCredits raises a warning for each credit that exceeds what its label was charged.
func (a *audit) flagExcessCredits() {
	type key struct {
		label    *Label
		currency string
	}
	labelled := filter(a.postings, func(p *posting) bool { return p.label != nil && len(p.lines) > 0 })
	for _, postings := range groupBy(labelled, func(p *posting) key { return key{p.label, p.lines[0].Amount.Currency} }) {
		l := postings[0].label
		var charged, tax int64 // charged includes tax
		for _, p := range filter(postings, func(p *posting) bool { return !p.isCredit }) {
			charged += p.amount + p.tax.cents - p.questioned - p.questionedTax
			tax += p.tax.cents - p.questionedTax
		}
		// The freight may be on an invoice that is not stored, or has not arrived yet.
		if (!l.free() || l.Exempt) && !slices.ContainsFunc(postings, func(p *posting) bool { return slices.ContainsFunc(p.lines, isFreight) }) {
			charged += l.Cost.Cents
		}
		for _, p := range filter(postings, func(p *posting) bool { return p.isCredit && p.open > 0 }) {
			if p.tax.cents < 0 { // The credit returns the tax separately, so its own amount must fit the charges before tax.
				returned := min(p.spareTax, max(tax, 0))
				charged, tax = charged-returned, tax-returned
			}
			charged -= p.open
			if p.exceedsCharges = charged < 0; p.exceedsCharges && !p.finding.needsReview() {
				if p.finding.Kind == CreditUnexpected {
					p.finding.Severity, p.finding.Why = Warning, CreditAboveCharges
					continue
				}
				p.finding = a.identify(aboutLines(CreditUnexpected, Warning, CreditAboveCharges, p.lines).nothingExpected(), l)
			}
		}
	}
}

func (f Finding) needsReview() bool { return f.ID != "" && f.Severity != Info }

func (a *audit) balance(postings []*posting) Balance {
	first := postings[0].lines[0]
	b := Balance{Carrier: first.Carrier, Account: first.Account, Currency: first.Amount.Currency, TrackingNo: cmp.Or(first.MasterTrackingNo, first.TrackingNo)}
	for i, l := range a.group.Labels {
		billsPrice := func(p *posting) bool { return p.label == &a.group.Labels[i] && p.excess != p.amount }
		if !l.free() && l.Cost.Currency == b.Currency && (SameAccount(l.Account, b.Account) || slices.ContainsFunc(postings, billsPrice)) {
			b.Expected += l.Cost.Cents
		}
	}
	for _, p := range postings {
		if gross := p.amount + p.tax.cents; gross < 0 {
			b.Credited -= gross
		} else {
			b.Billed += gross
		}
		if !a.approvedByPerson(p.finding) {
			b.Held += p.finding.Hold()
		}
	}
	b.Approved = b.Billed - b.Credited - b.Held
	return b
}

func (r Rules) approvedByPerson(f Finding) bool {
	approved, ok := r.Approvals[f.ID]
	if !ok {
		return false
	}
	_, outgrown := f.Stake().Outgrows(approved)
	return !outgrown
}
