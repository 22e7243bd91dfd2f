package reconcile

import (
	"cmp"
	"math"
	"slices"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// The reasons of a [SmallDifferences] finding.
const (
	OnManyParcels       Reason = "same_difference_on_many_parcels"
	LargeShareOfInvoice Reason = "small_differences_add_up"
	usualCorrections    Reason = "corrections_add_up"
)

// The routine differences of one invoice form a pattern if they exceed a share of its quotes.
const (
	maxRoutinePercent = 2
	// minParcels keeps chance on a small invoice from looking like a pattern.
	minParcels = 5
)

// These take the place of the cause in the id of an invoice's finding, because a later file may add a cause.
const (
	allCauses      Cause = "all"
	allCorrections       = Cause(Corrections)
	allPrices            = Cause(HigherPrices)
)

// RoutineTotal adds up the routine part of one invoice's differences that have one cause. See [Difference].
type RoutineTotal struct {
	Cause Cause
	Sum
	Credited, Tax int64
	// Base is the amount that was taxed, for [CauseTaxRate].
	Base int64
}

// limitedDifferences returns the sum of an invoice's differences from its quotes, apart from those that a tolerance approves.
func (r Rules) limitedDifferences(s *Summed) int64 {
	return addRoutine(filter(s.Routine, func(t RoutineTotal) bool { return !t.Cause.Unquoted() && !r.hasToleranceFor(t.Cause) }), 0).Cents
}

// judgeDifferences withholds an invoice's differences from its quotes if they exceed the room that its limit has for them, or form
// a pattern. It adds the id of the finding for each cause that it questions to ids.
func (a *audit) judgeDifferences(s *Summed, room int64, ids map[Cause]string) {
	r, v, routine := a.Rules, s.Version, filter(s.Routine, func(t RoutineTotal) bool { return !t.Cause.Unquoted() })
	parcels := map[Cause]int64{CauseSeveral: math.MaxInt64, allCorrections: 0, allPrices: 0}
	question := func(name Cause, why Reason, totals []RoutineTotal) {
		id := togetherID(v.InvoiceKey, name)
		for _, t := range totals {
			ids[t.Cause] = id
		}
		a.questionTogether(v, id, why, totals, cmp.Or(parcels[name], parcels[CauseSeveral], math.MaxInt64))
	}
	var rest []RoutineTotal
	for _, t := range slices.SortedFunc(slices.Values(routine), func(x, y RoutineTotal) int { return cmp.Compare(x.Cause, y.Cause) }) {
		switch _, isCount := parcels[t.Cause]; {
		case isCount:
			parcels[t.Cause] = t.Count
		case r.isStoredTogether(v.InvoiceKey, t.Cause):
			question(t.Cause, OnManyParcels, []RoutineTotal{t})
		default:
			rest = append(rest, t)
		}
	}
	// Prices and corrections reach a limit together, but are separate findings, so that a dispute of one does not claim the other.
	why, totals := r.unusual(v.InvoiceKey, s.Volume, rest, parcels[CauseSeveral], room)
	corrections, prices := r.divide(v.InvoiceKey, totals)
	switch {
	case r.isStoredTogether(v.InvoiceKey, CauseSeveral):
		question(CauseSeveral, LargeShareOfInvoice, rest)
	case r.decidedApart(v.InvoiceKey), len(corrections) > 0 && len(prices) > 0 && !r.decided(togetherID(v.InvoiceKey, allCauses)):
		if why == OnManyParcels && addRoutine(corrections, math.MaxInt64).Count > addRoutine(prices, math.MaxInt64).Count {
			question(allCorrections, why, corrections)
			why = LargeShareOfInvoice
		} else {
			question(allCorrections, usualCorrections, corrections)
		}
		question(allPrices, why, prices)
	default:
		question(allCauses, why, totals)
	}
}

// unusual returns the routine differences to withhold, and the reason.
func (r Rules) unusual(k InvoiceKey, volume Sum, routine []RoutineTotal, parcels, room int64) (Reason, []RoutineTotal) {
	limit := min(volume.Cents*maxRoutinePercent/100, room)
	limited := filter(routine, func(t RoutineTotal) bool { return !r.hasToleranceFor(t.Cause) })
	all, money, id := addRoutine(routine, parcels), addRoutine(limited, parcels), togetherID(k, allCauses)
	switch isRounding := all.Cents <= all.Count; {
	case all.Count >= minParcels && 2*all.Count > volume.Count && !isRounding:
		return OnManyParcels, routine
	case r.decided(id) && r.Stored[id] > money.Cents: // The decision included the causes that have a tolerance.
		return whyAboveLimit(routine, all, volume, limit), routine
	case r.decided(id), r.decidedApart(k), money.Count >= minParcels && money.Cents > limit:
		return whyAboveLimit(limited, money, volume, limit), limited
	}
	return "", nil
}

func isCorrection(t RoutineTotal) bool { return t.Cause.ReviewGroup() == Corrections }

// divide separates corrections from prices. Release 0.6.0 counted every named surcharge as a price, and a decision about that
// division keeps it.
func (r Rules) divide(k InvoiceKey, totals []RoutineTotal) (corrections, prices []RoutineTotal) {
	split := func(counts func(RoutineTotal) bool) {
		corrections, prices = filter(totals, counts), slices.DeleteFunc(slices.Clone(totals), counts)
	}
	isDecided := func(name Cause, part []RoutineTotal) bool {
		all := addRoutine(part, 0)
		return r.decided(togetherID(k, name)) && r.Stored[togetherID(k, name)] == all.Cents-all.Credited
	}
	split(func(t RoutineTotal) bool {
		_, named := t.Cause.Surcharge()
		return isCorrection(t) && !named
	})
	if !isDecided(allCorrections, corrections) && !isDecided(allPrices, prices) {
		split(isCorrection)
	}
	return corrections, prices
}

// isOrdinaryShare reports whether an ordinary week has corrections on so many parcels, which is up to 25%. One shipper's published
// counts for 187,817 UPS parcels in 2014 have corrections on about 16% of them.
func isOrdinaryShare(parcels int64, volume Sum) bool { return 4*parcels <= volume.Count }

func (r Rules) decidedApart(k InvoiceKey) bool {
	return r.decided(togetherID(k, allCorrections)) || r.decided(togetherID(k, allPrices))
}

// whyAboveLimit tells an ordinary week's corrections from a change of prices, which a weekly false alarm would hide. Both are withheld.
func whyAboveLimit(totals []RoutineTotal, all RoutineTotal, volume Sum, limit int64) Reason {
	prices := addRoutine(filter(totals, func(t RoutineTotal) bool { return !isCorrection(t) }), all.Count)
	if isOrdinaryShare(all.Count, volume) && 4*prices.Cents <= all.Cents && prices.Cents <= limit {
		return usualCorrections
	}
	return LargeShareOfInvoice
}

func togetherID(k InvoiceKey, cause Cause) string {
	return findingID(SmallDifferences, k.ID(), string(cause))
}

// isStoredTogether reports whether an invoice has a finding about one cause, as release 0.5.0 made them. Such a finding stays.
func (r Rules) isStoredTogether(k InvoiceKey, cause Cause) bool {
	id := togetherID(k, cause)
	_, stored := r.Stored[id]
	return stored || r.decided(id)
}

// hasToleranceFor reports whether the rules approve amounts of a cause by a tolerance of their own, which replaces the limits in money.
func (r Rules) hasToleranceFor(cause Cause) bool {
	kinds := []invoice.Kind{invoice.Kind(cause)}
	if _, named := cause.Surcharge(); named {
		kinds = append(kinds, invoice.Accessorial)
	}
	if cause == CauseCorrection {
		kinds = append(kinds, invoice.Adjustment)
	}
	if _, named := cause.Surcharge(); named || cause.ReviewGroup() == HigherPrices {
		kinds = append(kinds, Price)
	}
	return slices.ContainsFunc(kinds, func(k invoice.Kind) bool { return r.Tolerances[k].Over != Allowance{} })
}

// addRoutine adds up totals that concern at most so many parcels.
func addRoutine(totals []RoutineTotal, parcels int64) RoutineTotal {
	all := RoutineTotal{Cause: CauseSeveral}
	for _, t := range totals {
		all.addAll(t.Sum)
		all.Credited, all.Tax = all.Credited+t.Credited, all.Tax+t.Tax
	}
	if all.Count = min(all.Count, parcels); len(totals) == 1 {
		all.Cause = totals[0].Cause
	}
	return all
}

// questionTogether withholds routine amounts, and returns nil if they are 0. The posting has no amount of its own, because the
// lines are in their parcels' balances.
func (a *audit) questionTogether(v *Version, id string, why Reason, totals []RoutineTotal, parcels int64) *posting {
	t := addRoutine(totals, parcels)
	if t.Cents == 0 {
		return nil
	}
	largest := slices.MaxFunc(totals, func(x, y RoutineTotal) int { return cmp.Compare(x.Cents, y.Cents) })
	c := &Charge{Line: invoice.Line{
		Source: v.source, Carrier: v.Carrier, Account: v.Account, InvoiceNo: v.InvoiceNo, InvoiceDate: v.Date,
		Kind: largest.Cause.CostKind(), Amount: carrier.Money{Cents: t.Cents, Currency: v.Currency},
	}}
	if name, ok := t.Cause.Surcharge(); ok {
		c.Text = name
	}
	if v.Parts[0].Origin == invoice.UndatedFeed {
		c.Received = v.Parts[0].Received
	}
	f := aboutLine(SmallDifferences, Warning, why, *c).nothingExpected()
	f.ID, f.Cause, f.Parcels = id, t.Cause, t.Count
	if len(totals) > 1 || t.Cause.Unquoted() {
		f.Parts = new(Parts)
		for _, part := range totals {
			*f.Parts = append(*f.Parts, Part{Cause: string(part.Cause), Kind: part.Cause.CostKind(), Cents: part.Cents - part.Credited})
		}
	}
	open := t.Cents - t.Credited
	p := &posting{
		lines: []*Charge{c}, finding: f, disputes: new(posting),
		questioned: t.Cents, questionedTax: Prorate(t.Tax, t.Cents, open), open: open, openTax: t.Tax,
	}
	a.postings = append(a.postings, p)
	return p
}
