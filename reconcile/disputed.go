package reconcile

import (
	"slices"

	"waybill/carrier"
)

// DisputedByPerson is the reason of a [DisputedCharge].
const DisputedByPerson Reason = "disputed_by_a_person"

// LineKey identifies an invoice line. The invoice's key is canonical.
type LineKey struct {
	InvoiceKey
	LineNo, TrackingNo string
}

// DisputeID returns the id of the finding for a person's dispute of the line.
func (k LineKey) DisputeID() string {
	return findingID(DisputedCharge, k.ID(), k.LineNo, bare(k.TrackingNo))
}

// ChargeDispute is a person's dispute of an amount that the rules approve. Cents is before tax.
type ChargeDispute struct {
	FindingID string
	Cents     int64
	// Reason becomes the finding's Advice, and is what the dispute file tells the carrier.
	Reason string
}

// postDisputes withholds the approved amounts that a person disputes, with their tax.
func (a *audit) postDisputes() {
	if len(a.Disputes) == 0 {
		return
	}
	for i := range a.group.Charges {
		c := &a.group.Charges[i]
		d, disputed := a.Disputes[c.key()]
		if disputed && !slices.ContainsFunc(a.postings, func(p *posting) bool { return p.finding.ID == d.FindingID && p.questioned > 0 }) {
			a.postDispute(c, d)
		}
	}
}

func (c *Charge) key() LineKey { return LineKey{c.invoiceKey().Canonical(), c.LineNo, c.TrackingNo} }

// isDisputed reports whether a person has disputed a line of the posting.
func (a *audit) isDisputed(p *posting) bool {
	return slices.ContainsFunc(p.lines, func(c *Charge) bool { return a.Disputes[c.key()].Cents > 0 })
}

// postDispute adds a posting that questions part of a line. The line's own posting keeps its amount and its bucket.
func (a *audit) postDispute(c *Charge, d ChargeDispute) {
	charged, approved := a.approvedOf(c)
	cents := min(d.Cents, approved)
	if cents <= 0 {
		return
	}
	charged.routine = max(charged.routine-cents, 0) // The same cents must not also be withheld with those of other parcels.
	if charged.finding.ID == d.FindingID {
		charged.finding = Finding{} // The dispute replaces the informational finding whose id it has taken.
	}
	f := aboutLine(DisputedCharge, Warning, DisputedByPerson, *c)
	f.ID, f.Advice, f.Billed.Cents = d.FindingID, d.Reason, max(c.Amount.Cents, cents)
	f = f.expecting(carrier.Money{Cents: f.Billed.Cents - cents, Currency: f.Billed.Currency})
	if l := a.labelOf[c]; l != nil {
		f = f.naming(*l)
	}
	tax := max(Prorate(charged.tax.cents, cents, charged.amount), 0)
	a.postings = append(a.postings, &posting{
		lines: []*Charge{c}, label: a.labelOf[c], finding: f, disputes: charged,
		questioned: cents, questionedTax: tax, open: cents, openTax: tax,
	})
}

// approvedOf returns the posting that has a line, and how much of that posting nothing questions yet.
func (a *audit) approvedOf(c *Charge) (charged *posting, approved int64) {
	if a.levied[c] { // Tax has no posting of its own, and is questioned with its charges.
		approved = c.Amount.Cents
		for _, p := range filter(a.postings, func(p *posting) bool { return p.questioned > 0 && p.lines[0].invoiceKey() == c.invoiceKey() }) {
			approved -= p.questionedTax
		}
		if at := slices.IndexFunc(a.postings, func(p *posting) bool { return p.cause == CauseTaxRate && slices.Contains(p.lines, c) }); at >= 0 {
			approved -= a.postings[at].amount // The invoice's finding has that part.
		}
		return new(posting), approved
	}
	i := slices.IndexFunc(a.postings, func(p *posting) bool { return slices.Contains(p.lines, c) })
	if i < 0 {
		return nil, 0
	}
	charged, approved = a.postings[i], a.postings[i].amount
	for _, p := range filter(a.postings, func(p *posting) bool { return p == charged || p.disputes == charged }) {
		approved -= p.questioned
	}
	return charged, approved
}
