package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier/invoice"
)

// Difference is what one invoice bills a parcel or an account beyond the quote, for one cause. Amounts are in minor units.
// Tax and duty are included only if [Cause.InTaxes].
type Difference struct {
	// Line is the first of its lines.
	Line  *Charge
	Cause Cause
	Cents int64

	// Routine is the part of Cents that is approved unless [Rules.JudgeTogether] withholds it. The other fields are set only with it.
	Routine int64
	// Quoted is the label's price, or the taxed amount for [CauseTaxRate].
	// Credited is how much of Routine the carrier has given back, and Tax is the tax on the rest.
	Quoted, Credited, Tax int64
	// Late is true if the parcel's freight is not on this invoice.
	Late bool
	// RefundID names the finding that awaits a refund of this amount, if the label is void.
	RefundID string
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
	for _, p := range filter(a.postings, func(p *posting) bool { return p.excess != 0 }) {
		differences := p.routineOfVoid()
		for _, d := range differences {
			p.excess -= d.Cents
		}
		if p.excess != 0 && (!p.isCustoms() || p.cause.InTaxes()) {
			differences = append(differences, p.differences(a.sharesOf(p), a.creditRoutine(p))...)
		}
		for _, d := range differences {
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

func (p *posting) isCustoms() bool { return classOf(p.lines[0].Line) == classCustoms }

// itemise divides a posting's excess among its lines. Fuel has the cause of the charge that it is printed below.
func (p *posting) itemise() (shares []causeShare) {
	cause := cmp.Or(p.cause, CauseCredit)
	switch {
	case p.merged != nil:
		return p.merged
	case p.shares != nil:
		return p.shares
	case p.excess != p.amount:
		return []causeShare{{cause, p.excess, largest(p.lines)}}
	}
	// A recalculation, which has negative lines, is one difference.
	byLine := p.judged && !slices.ContainsFunc(p.lines, func(c *Charge) bool { return c.Amount.Cents < 0 })
	for _, c := range inPrintedOrder(p.lines) {
		if byLine && c.Kind != invoice.Fuel {
			cause = causeOfLine(c)
		}
		if c.Amount.Cents != 0 {
			shares = append(shares, causeShare{cause, c.Amount.Cents, c})
		}
	}
	return shares
}

// sharesOf returns one share of a posting's excess for each cause. Routine corrections stay under their largest cause if a stored
// finding about one cause has counted them so.
func (a *audit) sharesOf(p *posting) (shares []causeShare) {
	for _, same := range groupBy(p.itemise(), func(s causeShare) Cause { return s.cause }) {
		for _, s := range same[1:] {
			same[0].cents += s.cents
		}
		shares = append(shares, same[0])
	}
	if len(shares) > 1 && p.routine > 0 && (p.shares == nil || p.routine != p.excess) &&
		slices.ContainsFunc(shares, func(s causeShare) bool { return a.isStoredTogether(p.lines[0].invoiceKey(), s.cause) }) {
		return []causeShare{{cause: p.cause, cents: p.excess}}
	}
	return shares
}

// differences returns a difference for each share. The credited amount goes to the share that equals it, or else to the
// smallest shares first.
func (p *posting) differences(shares []causeShare, credited int64) (all []Difference) {
	routine := p.routine
	if p.cause.Unquoted() && len(p.applications) > 0 { // Its own invoice reverses the charge.
		routine = 0
	}
	slices.SortStableFunc(shares, func(x, y causeShare) int {
		return cmp.Or(trueFirst(x.cents == credited, y.cents == credited), cmp.Compare(x.cents, y.cents))
	})
	for _, s := range shares {
		d := Difference{Line: p.lines[0], Cause: s.cause, Cents: s.cents, Routine: max(min(routine, s.cents), 0), Quoted: p.quote.Cents, Late: p.late}
		d.Credited = min(credited, d.Routine)
		d.Tax = max(Prorate(p.tax.cents, d.Routine-d.Credited, p.amount), 0)
		all, credited, routine = append(all, d), credited-d.Credited, routine-d.Routine
	}
	return all
}

// creditRoutine returns how much of a routine difference the label's spare credits give back. This is how credits for single
// parcels settle a [SmallDifferences] finding. A credit that such a difference explains needs no review.
func (a *audit) creditRoutine(p *posting) (credited int64) {
	if p.routine == 0 || p.lines[0].number() == "" { // An account's credits are unrelated to its charges.
		return 0
	}
	for _, credit := range filter(a.spareCredits(p), func(c *posting) bool { return c.date() >= p.date() && c.isCustoms() == p.isCustoms() }) {
		cents := min(credit.open-credit.returnsRoutine, p.routine-credited)
		credited, credit.returnsRoutine = credited+cents, credit.returnsRoutine+cents
		if credit.open <= credit.returnsRoutine+Prorate(p.tax.cents, cents, p.amount) && !a.decided(credit.finding.ID) {
			credit.finding.Severity = Info
		}
	}
	return credited
}
