package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier/invoice"
	"waybill/reconcile/books/ledger"
)

// Part is one charge of a finding, or one cause of a finding about many parcels. It is stored as JSON.
type Part struct {
	Cause string `json:"cause"`
	// Text is the carrier's name for the charge, or is empty.
	Text string `json:"text,omitempty"`
	// Kind decides the ledger account of the amount. See [Placement.CostKind].
	Kind invoice.Kind `json:"kind,omitempty"`
	// Cents is the amount in minor units, before tax and credits. Credited is how much of it credits have settled.
	Cents    int64 `json:"cents"`
	Credited int64 `json:"credited,omitempty"`

	// File, Row and LineNo identify the invoice line. They are empty for a cause.
	File   string `json:"file,omitempty"`
	Row    int    `json:"row,omitempty"`
	LineNo string `json:"line_no,omitempty"`
}

// Open returns the amount that credits have not settled.
func (p Part) Open() int64 { return p.Cents - p.Credited }

// Parts lists all parts of a finding, or of a credit.
type Parts []Part

// Total returns the sum of the parts, before credits.
func (parts Parts) Total() (cents int64) {
	for _, p := range parts {
		cents += p.Cents
	}
	return cents
}

// Divide divides an amount in proportion to what is open of each part.
func (parts Parts) Divide(cents int64) Parts { return slices.Clone(parts).settle(cents, nil) }

// settle adds an amount to what is credited of the parts, and returns the shares of that amount. It first settles the parts that
// have a kind in like, then those of the same ledger accounts, and then all parts. Each step is in proportion to the open amounts.
func (parts Parts) settle(cents int64, like Parts) (shares Parts) {
	take := func(limit int64, matches func(Part) bool) (taken int64) {
		var open, running int64
		for _, p := range filter(parts, matches) {
			open += p.Open()
		}
		limit = max(min(limit, cents, open), 0)
		for i, p := range parts {
			if !matches(p) {
				continue
			}
			running += p.Open()
			if share := Prorate(limit, running, open) - taken; share != 0 {
				shares = append(shares, Part{Cause: p.Cause, Kind: p.Kind, Cents: share})
				parts[i].Credited, taken = p.Credited+share, taken+share
			}
		}
		cents -= taken
		return taken
	}
	like = slices.Clone(like)
	for i, l := range like {
		like[i].Credited += take(l.Open(), func(p Part) bool { return p.Kind == l.Kind })
	}
	for _, l := range like {
		take(l.Open(), func(p Part) bool { return ledger.For(p.Kind) == ledger.For(l.Kind) })
	}
	if take(cents, func(Part) bool { return true }); cents != 0 && len(parts) > 0 { // Rounded tax may exceed a credit by a cent.
		shares = append(shares, Part{Cause: parts[0].Cause, Kind: parts[0].Kind, Cents: cents})
	}
	return shares
}

// Divide divides an amount of the finding, such as its hold before tax, among the kinds of its open charges.
func (f Finding) Divide(cents int64) Parts {
	if f.Parts == nil {
		return Parts{{Cause: string(f.CauseOrKind()), Kind: f.ChargeKind, Cents: cents}}
	}
	return f.Parts.Divide(cents)
}

// BilledBeforeCredits returns the amount that the invoice asks for the finding's charges, before tax.
func (f Finding) BilledBeforeCredits() int64 {
	billed := f.Billed.Cents
	if f.Parts != nil && !f.Settled {
		for _, p := range *f.Parts {
			billed += p.Credited
		}
	}
	return billed
}

// listParts divides each questioned charge and each credit, so that a credit can settle the charges of its own kind.
func (a *audit) listParts() {
	for _, p := range a.postings {
		if p.isCredit {
			for _, c := range p.lines {
				p.parts = append(p.parts, Part{Kind: a.costKindIn(p, c), Cents: -c.Amount.Cents})
			}
		} else if p.questioned != 0 {
			if p.finding.ChargeKind = a.costKindIn(p, largest(p.lines)); p.parts == nil {
				p.parts = a.questionedParts(p)
			}
		}
	}
}

// costKindIn returns the kind under which a line of a posting is booked.
func (a *audit) costKindIn(p *posting, c *Charge) invoice.Kind {
	return Placement{Charge: c, Bucket: cmp.Or(p.disputes, p).bucket, onGoods: a.onGoods[c]}.CostKind()
}

// questionedParts returns the parts of a questioned amount. A finding about many parcels has no lines, and brings its own parts.
func (a *audit) questionedParts(p *posting) (parts Parts) {
	if p.finding.Kind.OfManyParcels() {
		return *cmp.Or(p.finding.Parts, new(p.finding.Divide(p.open)))
	}
	shares := []causeShare{{p.finding.CauseOrKind(), p.questioned, p.lines[0]}}
	if p.disputes == nil {
		shares = p.itemise()
	} else if p.disputes.excess == p.disputes.amount {
		shares[0].cause = p.disputes.cause
	}
	for _, s := range shares {
		parts = append(parts, a.partOf(p, s))
	}
	return parts
}

// partsBeside returns what other postings, which question parts of p's lines, leave of each line.
func (a *audit) partsBeside(p *posting, others []*posting) (parts Parts) {
	for _, c := range p.lines {
		parts = append(parts, a.partOf(p, causeShare{p.finding.CauseOrKind(), c.Amount.Cents, c}))
	}
	for _, o := range others {
		parts.settle(o.questioned, o.parts)
	}
	for i, part := range parts {
		parts[i].Cents, parts[i].Credited = part.Open(), 0
	}
	return filter(parts, func(part Part) bool { return part.Cents != 0 })
}

func (a *audit) partOf(p *posting, s causeShare) Part {
	c := s.line
	if classOf(c.Line) == classCustoms {
		s.cause = Cause(TaxOrDuty)
	}
	return Part{
		Cause: string(s.cause), Text: cmp.Or(c.Text, string(c.Kind)), Kind: a.costKindIn(p, c), Cents: s.cents,
		File: c.Source.File, Row: c.Source.Row, LineNo: c.LineNo,
	}
}

// describeParts gives the parts of a questioned posting to its finding, unless the finding's other fields say the same.
func (p *posting) describeParts() {
	if !p.isCredit && slices.ContainsFunc(p.parts, func(part Part) bool {
		return len(p.parts) > 1 || part.Credited != 0 || part.Cause != string(p.finding.CauseOrKind()) ||
			ledger.For(part.Kind) != ledger.For(p.finding.ChargeKind)
	}) {
		p.finding.Parts = new(p.parts)
	}
}

// settledBy divides an application between the lines of its credit and the parts of its charge. A credit that has no tax of its own
// includes the tax that it settles.
func (p *posting) settledBy(credit Parts, isTaxed bool, a Application) Application {
	wanted := slices.Clone(p.parts)
	used := a.Net
	if !isTaxed {
		wanted, used = slices.Insert(wanted, 0, Part{Kind: invoice.Tax, Cents: a.Tax}), used+a.Tax
	}
	a.Uses = credit.settle(used, wanted)
	a.Settles = p.parts.settle(a.Net, a.Uses)
	return a
}
