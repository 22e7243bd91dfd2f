package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier"
	"waybill/reconcile/invoice"
)

// The reasons of a [SmallDifferences] finding.
const (
	OnManyParcels       Reason = "same_difference_on_many_parcels"
	LargeShareOfInvoice Reason = "small_differences_add_up"
)

// Routine differences are unusual above these shares of an invoice. One shipper's published counts for 187,817 UPS parcels in
// 2014 have residential corrections on 12% of the parcels, and no other cause on more than about 3%.
const (
	usualPercent            = 10
	usualResidentialPercent = 25
	// minParcels keeps chance on a small invoice from looking like a pattern.
	minParcels = 5
)

// RoutineTotal adds up the routine part of one invoice's differences that have one cause. See [Difference].
type RoutineTotal struct {
	Cause Cause
	Sum
	Credited, Tax int64
}

// JudgeTogether looks for routine differences that are unusual as a group: one cause on many of an invoice's parcels, or
// all other causes with a large share of its amount. volume has the parcels and the amount to compare them with.
//
// It returns a verdict without placements, and the id of the finding for each cause that it questions.
func (r Rules) JudgeTogether(v *Version, volume Sum, routine []RoutineTotal) (Verdict, map[Cause]string) {
	a, ids := &audit{Rules: r}, make(map[Cause]string)
	rest := RoutineTotal{Cause: CauseSeveral}
	for _, t := range slices.SortedFunc(slices.Values(routine), func(x, y RoutineTotal) int { return cmp.Compare(x.Cause, y.Cause) }) {
		percent := int64(usualPercent)
		if t.Cause == CauseResidential {
			percent = usualResidentialPercent
		}
		if ids[t.Cause] = a.questionTogether(v, t, OnManyParcels, t.Count*100 > volume.Count*percent); ids[t.Cause] == "" {
			rest.addAll(t.Sum)
			rest.Credited, rest.Tax = rest.Credited+t.Credited, rest.Tax+t.Tax
		}
	}
	restID := a.questionTogether(v, rest, LargeShareOfInvoice, rest.Cents > prorate(volume.Cents, usualPercent, 100))
	for cause, id := range ids {
		ids[cause] = cmp.Or(id, restID)
	}
	a.applyAllocations()
	return a.close(), ids
}

// questionTogether withholds routine differences if they are unusual or a person has decided them, and returns the id of
// their finding. The posting has no amount of its own, because the lines are in their parcels' balances.
func (a *audit) questionTogether(v *Version, t RoutineTotal, why Reason, unusual bool) (id string) {
	id = findingID(SmallDifferences, v.ID(), string(t.Cause))
	isRounding := t.Cents <= t.Count
	if t.Cents == 0 || !a.decided(id) && (!unusual || isRounding || t.Count < minParcels) {
		return ""
	}
	c := &Charge{Line: invoice.Line{
		Source: v.source, Carrier: v.Carrier, Account: v.Account, InvoiceNo: v.InvoiceNo, InvoiceDate: v.Date,
		Kind: invoice.Freight, Amount: carrier.Money{Cents: t.Cents, Currency: v.Currency},
	}}
	if name, ok := t.Cause.Surcharge(); ok {
		c.Text = name
	}
	if v.Parts[0].Origin == invoice.UndatedFeed {
		c.Received = v.Parts[0].Received
	}
	f := aboutLine(SmallDifferences, Warning, why, *c).nothingExpected()
	f.ID, f.Cause, f.Parcels = id, t.Cause, t.Count
	open := t.Cents - t.Credited
	a.postings = append(a.postings, &posting{
		lines: []*Charge{c}, finding: f, disputes: new(posting),
		questioned: t.Cents, questionedTax: prorate(t.Tax, t.Cents, open), open: open, openTax: t.Tax,
	})
	return id
}
