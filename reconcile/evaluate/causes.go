package evaluate

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/invoice"
)

// These prefixes precede a cause in the outcomes that add up [reconcile.Difference].
const (
	causePrefix    = "cause "
	creditedPrefix = "credited "
	taxPrefix      = "tax on "
)

// late is the outcome that counts the routine differences whose freight is on another invoice.
const late = "late"

// addDifference counts a difference of one of the account's own invoices.
func (t *tally) addDifference(key string, bill int64, d reconcile.Difference) {
	outcome := func(prefix string) resultKey { return resultKey{Bill: bill, Outcome: prefix + string(d.Cause)} }
	t.addResult(key, outcome(causePrefix), d.Cents)
	if d.Routine == 0 {
		return
	}
	routine := outcome(record.RoutinePrefix)
	t.add(routine, reconcile.Sum{Count: 1, Cents: d.Routine})
	if t.listsParcels {
		t.rows = append(t.rows, []any{key, bill, routine.Outcome, "", 1, d.Routine, cmp.Or(d.Line.TrackingNo, d.Line.MasterTrackingNo), d.Quoted, d.Credited})
	}
	if d.Credited != 0 {
		t.addResult(key, outcome(creditedPrefix), d.Credited)
	}
	if d.Tax != 0 {
		t.addResult(key, outcome(taxPrefix), d.Tax)
	}
	if d.Late {
		t.addResult(key, resultKey{Bill: bill, Outcome: late}, 0)
	}
}

// explainInvoices lists the causes of each invoice, and judges its routine differences together. It works from the
// totals alone, so a night reads no parcel again for this.
func (e *evaluation) explainInvoices(ctx context.Context) error {
	causes := make(map[int64][]reconcile.CauseTotal)
	for k, sum := range e.tally.sums {
		if cause, ok := strings.CutPrefix(k.Outcome, causePrefix); ok && sum.Count != 0 {
			routine := e.tally.sums[resultKey{Bill: k.Bill, Outcome: record.RoutinePrefix + cause}]
			causes[k.Bill] = append(causes[k.Bill], reconcile.CauseTotal{Cause: reconcile.Cause(cause), Sum: sum, Routine: routine})
		}
	}
	for _, v := range e.own {
		b := e.bills[v.InvoiceKey]
		b.causes = slices.DeleteFunc(append(causes[b.id],
			reconcile.CauseTotal{Cause: reconcile.Cause(reconcile.TaxOrDuty), Sum: v.Buckets[reconcile.Taxes]},
		), func(c reconcile.CauseTotal) bool { return c.Count == 0 })
		slices.SortFunc(b.causes, func(x, y reconcile.CauseTotal) int {
			return cmp.Or(cmp.Compare(max(y.Cents, -y.Cents), max(x.Cents, -x.Cents)), cmp.Compare(x.Cause, y.Cause))
		})
		if err := e.judgeTogether(ctx, b); err != nil {
			return err
		}
	}
	return e.tally.flush(ctx, e.tx, 0)
}

func (e *evaluation) judgeTogether(ctx context.Context, b *bill) error {
	sum := func(outcome string) reconcile.Sum { return e.tally.sums[resultKey{Bill: b.id, Outcome: outcome}] }
	var routine []reconcile.RoutineTotal
	var parcels int64
	for _, c := range b.causes {
		if parcels += c.Routine.Count; c.Routine.Count > 0 {
			routine = append(routine, reconcile.RoutineTotal{
				Cause: c.Cause, Sum: c.Routine, Credited: sum(creditedPrefix + string(c.Cause)).Cents, Tax: sum(taxPrefix + string(c.Cause)).Cents,
			})
		}
	}
	volume := e.next.Volumes[b.id]
	if 2*sum(late).Count > parcels {
		volume = e.recentVolume(b)
	}
	verdict, ids := e.rules.JudgeTogether(b.Version, volume, routine)
	for i, c := range b.causes {
		b.causes[i].FindingID = ids[c.Cause]
	}
	return e.keep(ctx, "", verdict, nil)
}

// correctionDays is the time in which carriers send most corrections.
const correctionDays invoice.Date = 35

// recentVolume returns the volume of the account number's largest recent invoice. An invoice that mostly corrects earlier ones is
// compared with that, because its own parcels say nothing about how common a correction is.
func (e *evaluation) recentVolume(b *bill) (largest reconcile.Sum) {
	for _, o := range e.bills {
		if o.Date <= b.Date && o.Date >= b.Date-correctionDays && o.Currency == b.Currency && reconcile.SameAccount(o.Account, b.Account) {
			volume := e.next.Volumes[o.id]
			largest = reconcile.Sum{Count: max(largest.Count, volume.Count), Cents: max(largest.Cents, volume.Cents)}
		}
	}
	return largest
}
