package reconcile

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"waybill/carrier/invoice"
)

// Summed is an invoice whose parcels have been judged, with their totals.
type Summed struct {
	*Version
	// Priced has the number and the price of its parcels that have a quote.
	Priced Sum
	// Volume has the parcels and the quotes with which its differences are compared.
	Volume Sum
	// Routine has a total for each cause. Optional totals count the distinct parcels that differ from their quotes: that for
	// [CauseSeveral] all of them, and those named after [Corrections] and [HigherPrices] the parcels with such causes.
	Routine []RoutineTotal
}

// JointVerdict is what [Rules.JudgeTogether] concludes about one invoice. It has no placements.
type JointVerdict struct {
	Verdict
	// FindingIDs has the finding that withholds each cause. Grounded has the part of an approved cause that has a ground.
	FindingIDs map[Cause]string
	Grounded   map[Cause]int64
}

// subjects are the kinds of amount that have no quote. Each has one finding for an invoice, whose cause is the first of its list.
var subjects = [][]Cause{
	{CauseTaxRate},
	{Cause(PriceUnknown)},
	{CauseBeforeSince},
	{CauseEarlyExtras},
	{CauseSharedSurcharge},
	{Cause(InvoiceLevelCharge), Cause(RoundedTotal)},
	{Cause(TaxOrDuty), Cause(invoice.Duty), Cause(invoice.ImportTax), Cause(invoice.Brokerage), Cause(invoice.Tax)},
}

// Unquoted reports whether a cause is an amount that has no quote, as opposed to a difference from one.
func (c Cause) Unquoted() bool {
	return slices.ContainsFunc(subjects, func(causes []Cause) bool { return slices.Contains(causes, c) })
}

// JudgeTogether applies each invoice's one limit to the amounts that its parcels have left without a ground.
//
// It first looks for a ground that only the account's other invoices can give: see [history]. Tax above the lawful rate is always
// withheld, and so are differences that form a pattern. If the rest exceeds the limit, it withholds the largest subject, and
// repeats that until what remains is within the limit.
func (r Rules) JudgeTogether(invoices []*Summed) iter.Seq2[*Summed, JointVerdict] {
	return func(yield func(*Summed, JointVerdict) bool) {
		for _, account := range groupBy(invoices, func(s *Summed) balanceKey { return balanceKey{bare(s.Account), s.Currency} }) {
			h := r.historyOf(account)
			for at, s := range h.invoices {
				if !yield(s, r.judgeInvoice(h, at)) {
					return
				}
			}
		}
	}
}

// subjectTotal is the routine amounts of one subject on one invoice, and the part of them that has no ground.
type subjectTotal struct {
	cause      Cause
	totals     []RoutineTotal
	ungrounded int64
}

func (s *Summed) subject(causes []Cause) []RoutineTotal {
	return filter(s.Routine, func(t RoutineTotal) bool { return slices.Contains(causes, t.Cause) })
}

func (s *Summed) unverifiedID(cause Cause) string {
	return findingID(Unverified, s.ID(), string(cause))
}

func (r Rules) judgeInvoice(h history, at int) JointVerdict {
	s, a := h.invoices[at], &audit{Rules: r}
	v := JointVerdict{FindingIDs: make(map[Cause]string), Grounded: make(map[Cause]int64)}
	var undecided []subjectTotal
	withhold := func(t subjectTotal) {
		for _, part := range t.totals {
			v.FindingIDs[part.Cause] = s.unverifiedID(t.cause)
		}
		a.questionUnverified(s, t)
	}
	for _, causes := range subjects {
		t := subjectTotal{cause: causes[0], totals: s.subject(causes)}
		if len(t.totals) == 0 {
			continue
		}
		for _, part := range t.totals {
			v.Grounded[part.Cause] = min(h.ground(at, part), part.Cents)
			t.ungrounded += part.Cents - v.Grounded[part.Cause]
		}
		if r.decided(s.unverifiedID(t.cause)) || t.cause == CauseTaxRate && t.ungrounded > 0 {
			withhold(t)
		} else {
			undecided = append(undecided, t)
		}
	}
	slices.SortStableFunc(undecided, func(x, y subjectTotal) int { return cmp.Compare(x.ungrounded, y.ungrounded) })
	room := invoiceLimit(s.Currency)
	// The differences take their turn by size, like a subject.
	differences, smaller := r.limitedDifferences(s), int64(0)
	for _, t := range undecided {
		if t.ungrounded <= differences {
			smaller += t.ungrounded
		}
	}
	if a.judgeDifferences(s, room-smaller, v.FindingIDs); len(filter(s.Routine, v.withholdsDifference)) == 0 && differences <= room {
		room -= differences
	}
	for _, t := range undecided {
		if room -= t.ungrounded; room < 0 && t.ungrounded > 0 {
			withhold(t)
		}
	}
	a.applyAllocations()
	v.Verdict = a.close()
	return v
}

func (v JointVerdict) withholdsDifference(t RoutineTotal) bool {
	return !t.Cause.Unquoted() && v.FindingIDs[t.Cause] != ""
}

// questionUnverified withholds a subject in full, so that a claim can list its parcels.
func (a *audit) questionUnverified(s *Summed, t subjectTotal) {
	why, advice := AboveInvoiceLimit, ""
	switch first := t.totals[0]; {
	case t.cause == CauseTaxRate:
		why, advice = AboveLawfulRate, fmt.Sprintf(aboveLawfulRate, float64(Prorate(first.Cents, whole, first.Base))/100)
	case t.cause.isParcelWithoutQuote():
		advice = aboveUsualPrice
	}
	// A parcel's duty and its brokerage have different causes.
	parcels := slices.MaxFunc(t.totals, func(x, y RoutineTotal) int { return cmp.Compare(x.Count, y.Count) }).Count
	if p := a.questionTogether(s.Version, s.unverifiedID(t.cause), why, t.totals, parcels); p != nil {
		p.finding.Kind, p.finding.Cause, p.finding.Advice = Unverified, t.cause, advice
	}
}

const (
	aboveLawfulRate = "The tax is %.2f percentage points above the highest rate in the shipper's country, and that part is withheld. " +
		"If the rate is right, acknowledge the finding, and Waybill accepts the same excess on the account's other invoices. Otherwise dispute it."
	aboveUsualPrice = "These parcels have no quote, and the account's usual price does not explain them. Check them against your contract. " +
		"If you acknowledge the finding, their average becomes part of the usual price. Otherwise dispute it."
)
