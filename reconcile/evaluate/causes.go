package evaluate

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// These prefixes precede a cause in the outcomes that add up [reconcile.Difference].
const (
	causePrefix    = "cause "
	creditedPrefix = "credited "
	taxPrefix      = "tax on "
	refundPrefix   = "refund of "
)

// These outcomes count the parcels that have routine differences, and those of them whose freight is on another invoice.
// With a review group appended, raised counts only the parcels that have its causes.
const raised, late = "raised", "late"

const (
	// taxedAmount sums the amounts whose tax is above the lawful rate.
	taxedAmount = "taxed amount"
	// shortfall sums [reconcile.Verdict.Shortfalls].
	shortfall = "shortfall"
)

// addDifferences counts one group's differences on the account's own invoices. A label is one parcel, however many pieces it has.
func (e *evaluation) addDifferences(key string, v reconcile.Verdict) {
	type parcel struct {
		bill    int64
		label   *reconcile.Label
		outcome string
	}
	for _, d := range v.Shortfalls {
		if d.Line.Carrier == e.Carrier {
			e.tally.addResult(key, resultKey{Bill: e.billOf(d.Line).id, Outcome: shortfall}, d.Cents)
		}
	}
	var counted []parcel
	for _, d := range v.Differences {
		if d.Line.Carrier != e.Carrier {
			continue
		}
		bill := e.billOf(d.Line).id
		countOnce := func(outcome string) bool {
			p := parcel{bill, labelOf(d.Line, v), outcome}
			if slices.Contains(counted, p) {
				return false
			}
			counted = append(counted, p)
			e.tally.addResult(key, resultKey{Bill: bill, Outcome: outcome}, 0)
			return true
		}
		if d.RefundID != "" && !e.refundsEnded[d.RefundID] {
			e.tally.addResult(key, resultKey{Bill: bill, Outcome: refundPrefix + string(d.Cause)}, d.Routine)
			e.tally.addResult(key, resultKey{Bill: bill, Outcome: refundPrefix + taxPrefix + string(d.Cause)}, d.Tax)
		}
		if e.tally.addDifference(key, bill, d); d.Routine == 0 || d.Cause.Unquoted() {
			continue
		}
		countOnce(raised + string(d.Cause.ReviewGroup()))
		if countOnce(raised) && d.Late {
			e.tally.addResult(key, resultKey{Bill: bill, Outcome: late}, 0)
		}
	}
}

func labelOf(c *reconcile.Charge, v reconcile.Verdict) *reconcile.Label {
	for _, p := range v.Placements {
		if p.Charge == c {
			return p.Label
		}
	}
	return nil
}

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
	if d.Cause == reconcile.CauseTaxRate {
		t.addResult(key, resultKey{Bill: bill, Outcome: taxedAmount}, d.Quoted)
	}
	if d.Credited != 0 {
		t.addResult(key, outcome(creditedPrefix), d.Credited)
	}
	if d.Tax != 0 {
		t.addResult(key, outcome(taxPrefix), d.Tax)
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
		b.causes = e.completeCauses(b, causes[b.id])
	}
	exempt, err := e.settledBeforeLimit(ctx)
	if err != nil {
		return err
	}
	var invoices []*reconcile.Summed
	for _, v := range e.own {
		invoices = append(invoices, e.summed(e.bills[v.InvoiceKey], exempt[v.Canonical()]))
	}
	for s, verdict := range e.rules.JudgeTogether(invoices) {
		b := e.bills[s.InvoiceKey]
		for i, c := range b.causes {
			b.causes[i].FindingID, b.causes[i].Grounded = verdict.FindingIDs[c.Cause], verdict.Grounded[c.Cause]
			e.addRefundsDue(b, b.causes[i])
		}
		if err := e.keep(ctx, "", verdict.Verdict, nil); err != nil {
			return err
		}
	}
	return e.tally.flush(ctx, e.conn, 0)
}

// addRefundsDue adds the void labels' part of a cause to [Outcome.RefundsDue].
func (e *evaluation) addRefundsDue(b *bill, c reconcile.CauseTotal) {
	if c.FindingID == "" {
		return
	}
	due := func(prefix string) int64 {
		return e.tally.sums[resultKey{Bill: b.id, Outcome: refundPrefix + prefix + string(c.Cause)}].Cents
	}
	if cents := due(""); cents != 0 {
		e.RefundsDue = append(e.RefundsDue, RefundDue{c.FindingID, Cost{b.InvoiceKey, "", c.Cause.CostKind()}, cents, due(taxPrefix)})
	}
}

// completeCauses adds the causes that follow from an invoice's totals to those of its parcels, and puts the largest first.
func (e *evaluation) completeCauses(b *bill, causes []reconcile.CauseTotal) []reconcile.CauseTotal {
	taxes := b.Buckets[reconcile.Taxes]
	for _, c := range causes {
		if c.Cause.InTaxes() {
			taxes.Cents -= c.Cents
		}
	}
	if taxes.Cents != 0 {
		causes = append(causes, reconcile.CauseTotal{Cause: reconcile.Cause(reconcile.TaxOrDuty), Sum: taxes})
	}
	if cents := b.sums.SharedSurcharge - e.tally.sums[resultKey{Bill: b.id, Outcome: shortfall}].Cents; cents > 0 {
		unowed := reconcile.Sum{Count: 1, Cents: cents}
		causes = append(causes, reconcile.CauseTotal{Cause: reconcile.CauseSharedSurcharge, Sum: unowed, Routine: unowed})
	}
	slices.SortFunc(causes, func(x, y reconcile.CauseTotal) int {
		return cmp.Or(cmp.Compare(max(y.Cents, -y.Cents), max(x.Cents, -x.Cents)), cmp.Compare(x.Cause, y.Cause))
	})
	return causes
}

// settledBeforeLimit returns the invoices that were paid or closed before the limit on routine differences existed.
func (e *evaluation) settledBeforeLimit(ctx context.Context) (map[reconcile.InvoiceKey]bool, error) {
	settled, key := make(map[reconcile.InvoiceKey]bool), reconcile.InvoiceKey{Carrier: e.Carrier}
	return settled, e.each(ctx, `SELECT account, invoice_no, currency FROM invoices WHERE carrier = @carrier AND earlier_state IS NOT NULL`,
		[]any{&key.Account, &key.InvoiceNo, &key.Currency}, func() { settled[key.Canonical()] = true })
}

// summed returns what the rules need to know of an invoice's totals. The differences of an exempt invoice form no pattern.
func (e *evaluation) summed(b *bill, exempt bool) *reconcile.Summed {
	sum := func(outcome string) reconcile.Sum { return e.tally.sums[resultKey{Bill: b.id, Outcome: outcome}] }
	routine := []reconcile.RoutineTotal{{Cause: reconcile.CauseSeveral}}
	if !exempt {
		routine[0].Count = sum(raised).Count
	}
	for _, group := range []reconcile.ReviewGroup{reconcile.Corrections, reconcile.HigherPrices} {
		routine = append(routine, reconcile.RoutineTotal{Cause: reconcile.Cause(group), Sum: sum(raised + string(group))})
	}
	for _, c := range b.causes {
		if c.Routine.Count > 0 {
			routine = append(routine, reconcile.RoutineTotal{
				Cause: c.Cause, Sum: c.Routine, Credited: sum(creditedPrefix + string(c.Cause)).Cents, Tax: sum(taxPrefix + string(c.Cause)).Cents,
				Base: sum(taxedAmount).Cents,
			})
		}
	}
	s := &reconcile.Summed{Version: b.Version, Priced: e.volume(b), Volume: e.volume(b), Routine: routine}
	s.Priced.Count = max(s.Priced.Count-sum(causePrefix+string(reconcile.PriceUnknown)).Count, 0)
	if s.Priced.Count == 0 {
		s.Priced.Cents = 0
	}
	if 2*sum(late).Count > sum(raised).Count {
		s.Volume = e.recentVolume(b)
	}
	return s
}

// volume returns the number of labels that an invoice bills, and their quotes. Freight that is not owed must not raise its limit.
func (e *evaluation) volume(b *bill) reconcile.Sum {
	volume, quoted := e.next.Volumes[b.id], b.Lines.Cents
	if b.Carrier != e.Carrier {
		return volume // Only its own account has its causes.
	}
	for _, c := range b.causes {
		quoted -= c.Cents
	}
	return reconcile.Sum{Count: volume.Count - e.tally.sums[resultKey{Bill: b.id, Outcome: billedElsewhere}].Count, Cents: quoted}
}

// billedElsewhere is the outcome that counts the labels whose freight an invoice repeats from another.
const billedElsewhere = "billed elsewhere"

// correctionDays is the time in which carriers send most corrections.
const correctionDays invoice.Date = 35

// recentVolume returns the volume of the account number's largest recent invoice. An invoice that mostly corrects earlier ones is
// compared with that, because its own parcels say nothing about how common a correction is.
func (e *evaluation) recentVolume(b *bill) (largest reconcile.Sum) {
	for _, o := range e.bills {
		if o.Date <= b.Date && o.Date >= b.Date-correctionDays && o.Currency == b.Currency && reconcile.SameAccount(o.Account, b.Account) {
			volume := e.volume(o)
			largest = reconcile.Sum{Count: max(largest.Count, volume.Count), Cents: max(largest.Cents, volume.Cents)}
		}
	}
	return largest
}
