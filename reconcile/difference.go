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
	index := make(map[key]int)
	for _, p := range filter(a.postings, func(p *posting) bool { return p.excess != 0 && classOf(p.lines[0].Line) != classCustoms }) {
		for _, d := range p.differences(a.creditRoutine(p)) {
			k := key{InvoiceKey: d.Line.invoiceKey(), label: p.label, cause: d.Cause}
			if p.label == nil {
				k.line = d.Line
			}
			if at, seen := index[k]; seen {
				total := &a.Differences[at]
				total.Cents, total.Routine, total.Credited, total.Tax = total.Cents+d.Cents, total.Routine+d.Routine, total.Credited+d.Credited, total.Tax+d.Tax
			} else {
				index[k], a.Differences = len(a.Differences), append(a.Differences, d)
			}
		}
	}
}

// differences divides an approved excess among its causes, so that one cause cannot hide another. The credited amount goes to
// the share that equals it, or else to the smallest shares first. A withheld excess has the one cause of its finding.
func (p *posting) differences(credited int64) (all []Difference) {
	shares := slices.Clone(p.shares)
	if len(shares) == 0 || p.routine != p.excess {
		shares = []causeShare{{cause: cmp.Or(p.cause, CauseCredit), cents: p.excess}}
	}
	slices.SortStableFunc(shares, func(x, y causeShare) int {
		return cmp.Or(trueFirst(x.cents == credited, y.cents == credited), cmp.Compare(x.cents, y.cents))
	})
	for _, s := range shares {
		d := Difference{Line: p.lines[0], Cause: s.cause, Cents: s.cents, Routine: max(min(p.routine, s.cents), 0), Quoted: p.quote.Cents, Late: p.late}
		d.Credited = min(credited, d.Routine)
		d.Tax = max(prorate(p.tax.cents, d.Routine-d.Credited, p.amount), 0)
		all, credited = append(all, d), credited-d.Credited
	}
	return all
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
