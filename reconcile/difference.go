package reconcile

import (
	"cmp"
	"slices"
)

// Difference is what one invoice bills a parcel or an account beyond the quote, for one cause. Amounts are in minor units.
// Tax and duty are not included, because they have their own [Bucket].
type Difference struct {
	// Line is the first of its lines.
	Line  *Charge
	Cause Cause
	Cents int64

	// Routine is the part of Cents that the allowance or a tolerance approves. The other fields are set only with it.
	Routine int64
	// Quoted is the label's price. Credited is how much of Routine the carrier has given back, and Tax is the tax on the rest.
	Quoted, Credited, Tax int64
	// Late is true if the parcel's freight is not on this invoice.
	Late bool
}

// listDifferences lists the differences of all postings, with one entry for each invoice, label and cause.
func (a *audit) listDifferences() {
	type key struct {
		InvoiceKey
		label *Label
		cause Cause
		line  *Charge
	}
	differing := filter(a.postings, func(p *posting) bool { return p.excess != 0 && classOf(p.lines[0].Line) != classCustoms })
	for _, same := range groupBy(differing, func(p *posting) key {
		k := key{InvoiceKey: p.lines[0].invoiceKey(), label: p.label, cause: p.cause}
		if p.label == nil {
			k.line = p.lines[0]
		}
		return k
	}) {
		first := same[0]
		d := Difference{Line: first.lines[0], Cause: cmp.Or(first.cause, CauseCredit), Quoted: first.quote.Cents, Late: first.late}
		for _, p := range same {
			credited := a.creditRoutine(p)
			d.Cents, d.Routine, d.Credited = d.Cents+p.excess, d.Routine+p.routine, d.Credited+credited
			d.Tax += max(prorate(p.tax.cents, p.routine-credited, p.amount), 0)
		}
		a.Differences = append(a.Differences, d)
	}
}

// creditRoutine returns how much of a routine difference the label's spare credits give back. This is how credits for single
// parcels settle a [SmallDifferences] finding. A credit that such a difference explains needs no review.
func (a *audit) creditRoutine(p *posting) (credited int64) {
	if p.routine == 0 {
		return 0
	}
	for _, credit := range slices.DeleteFunc(a.spareCredits(p), func(c *posting) bool { return c.date() < p.date() }) {
		cents := min(credit.open-credit.returnsRoutine, p.routine-credited)
		credited, credit.returnsRoutine = credited+cents, credit.returnsRoutine+cents
		if credit.open <= credit.returnsRoutine+prorate(p.tax.cents, cents, p.amount) && !a.decided(credit.finding.ID) {
			credit.finding.Severity = Info
		}
	}
	return credited
}
