package evaluate

import (
	"context"
	"fmt"
	"strings"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books/ledger"
)

// An incremental evaluation stores the amounts of the books with its other results. A close can therefore resume from the
// latest checkpoint, and examine only the keys that are still open, or that differ between the checkpoint's day and its own.

// These words begin the outcomes that sum the books. The kind of charge and the shop follow, separated by colons.
const (
	bookedCost     = "cost"
	bookedRecorded = "recorded"
	bookedWriteOff = "written off"
	// bookedPlain is the cost of plain numbers. It is stored only as a total, because a row for each label would be too large.
	bookedPlain = "plain"
)

// grouped marks a key whose results are stored under its shipment's key, so that it is not taken for a plain number.
const grouped = "grouped"

// bookedKey names a total of the books. The kinds that are booked as freight share one, to save rows.
func bookedKey(what string, bill int64, kind invoice.Kind, shop string) resultKey {
	if ledger.For(kind) == ledger.Freight {
		kind = invoice.Freight
	}
	return resultKey{Bill: bill, Outcome: what + ":" + string(kind) + ":" + shop}
}

// keepCosts moves the costs of one group to the results that are stored.
func (e *evaluation) keepCosts(key string) {
	sums := make(map[resultKey]int64)
	for what, costs := range map[string]map[Cost]int64{bookedCost: e.Costs, bookedRecorded: e.Recorded} {
		for c, cents := range costs {
			if c.Carrier == e.Carrier {
				sums[bookedKey(what, e.bills[c.InvoiceKey].id, c.Kind, c.Shop)] += cents
			}
		}
		clear(costs)
	}
	for k, cents := range sums {
		e.tally.addResult(key, k, cents)
	}
}

// keepWriteOff stores a charge that was written off. That is the only amount which a dormant finding adds to the books.
func (e *evaluation) keepWriteOff(f reconcile.Finding) {
	if !e.tally.keeps || f.GroupKey == "" || f.Hold() == 0 || f.DisputeStatus() != reconcile.WrittenOff {
		return
	}
	if f.LabelID == "" {
		f.Shop = "" // A shop that only a reference suggests was not debited.
	}
	for _, p := range f.Divide(f.Hold() - f.Tax) {
		e.tally.addResult(f.GroupKey, bookedKey(bookedWriteOff, e.billOfFinding(f).id, p.Kind, f.Shop), p.Cents)
	}
}

// markGrouped stores the outcome [grouped] for the keys that a query selects.
func (e *evaluation) markGrouped(ctx context.Context, keys string) error {
	if !e.tally.keeps {
		return nil
	}
	return e.addResults(ctx, `
		WITH added AS (INSERT INTO staged_results SELECT key, 0, '`+grouped+`', '', 1, 0 FROM (`+keys+`) AS k RETURNING *)
		SELECT bill_no, outcome, currency, count(*), 0 FROM added GROUP BY 1, 2, 3`)
}

// formerlyPlainQuery sums the keys in scope that were plain at the checkpoint: they have lines on an unchanged invoice, but
// no stored results. It omits a key whose label it cannot identify, which [evaluation.carriedIsValid] then notices.
const formerlyPlainQuery = `
	WITH billed AS (
		SELECT bill_no, key, sum(cents) AS cents, min(coalesce(nullif(ship_date, 0), invoice_date)) AS day
		FROM staged_lines s
		WHERE bill_no = ANY (@unchanged_bills) AND key <> ''
			AND NOT EXISTS (SELECT FROM earlier_results r WHERE r.key = s.key AND outcome <> '` + unexpected + `')
		GROUP BY 1, 2
	), labelled AS (
		SELECT bill_no, min(l.shop) AS shop, s.cents
		FROM billed s JOIN scope_labels l ON l.key = s.key AND s.day - (` + dayBeforePurchase + `) BETWEEN 1 - @early AND 1 + @late
		GROUP BY bill_no, s.key, s.cents
		HAVING count(*) = 1
	)
	SELECT bill_no, shop, count(*), sum(cents) FROM labelled GROUP BY 1, 2`

// subtractEarlier takes the stored results of the keys in scope out of the totals, and notes the numbers that were plain.
func (e *evaluation) subtractEarlier(ctx context.Context) error {
	if e.previous == nil {
		return nil
	}
	var id int64
	var shop string
	var sum reconcile.Sum
	args := e.args()
	args["unchanged_bills"] = e.billsWith(func(b *bill) bool { return !b.changed && b.Carrier == e.Carrier })
	err := e.eachWith(ctx, formerlyPlainQuery, args, []any{&id, &shop, &sum.Count, &sum.Cents}, func() {
		k := bookedKey(bookedPlain, id, invoice.Freight, shop)
		e.formerlyPlain[k] = plus(e.formerlyPlain[k], sum)
	})
	if err != nil {
		return fmt.Errorf("reading earlier costs: %w", err)
	}
	return e.addResults(ctx, `SELECT bill_no, outcome, currency, -sum(count), -sum(cents) FROM earlier_results GROUP BY 1, 2, 3`)
}

// carryTotals adds the checkpoint's totals, without the plain numbers that were examined again.
func (e *evaluation) carryTotals(context.Context) error {
	if e.previous == nil {
		return nil
	}
	unchanged := func(k resultKey) bool {
		b := e.billsByID[k.Bill]
		return b != nil && !b.changed && b.Carrier == e.Carrier
	}
	for _, r := range e.previous.Totals {
		if !strings.HasPrefix(r.Key.Outcome, bookedPlain+":") || unchanged(r.Key) {
			e.tally.add(r.Key, r.Sum)
		}
	}
	for k, sum := range e.formerlyPlain {
		if unchanged(k) {
			e.tally.add(k, minus(reconcile.Sum{}, sum))
		}
	}
	return nil
}

// addBooked adds the totals of the books to the outcome: those of plain numbers, and those of keys that were not examined.
// If they are in doubt, a close fails with [ledger.ErrNeedsFull], and a run makes the next evaluation a full one.
func (e *evaluation) addBooked(context.Context) error {
	if !e.mode.addsCosts() {
		return nil
	}
	invoices := e.ownBills()
	books := map[string]map[Cost]int64{bookedCost: e.Costs, bookedPlain: e.Costs, bookedRecorded: e.Recorded, bookedWriteOff: e.WrittenOff}
	valid := true
	for k, sum := range e.tally.sums {
		if parts := strings.SplitN(k.Outcome, ":", 3); len(parts) == 3 && books[parts[0]] != nil && sum != (reconcile.Sum{}) {
			key, counts := invoices[k.Bill]
			valid = valid && counts && sum.Count > 0
			books[parts[0]][Cost{key, parts[2], invoice.Kind(parts[1])}] += sum.Cents
		}
	}
	for _, b := range e.bills {
		if repeated := e.next.Sums[b.id].Tax - b.sums.Tax; repeated != 0 {
			e.next.RepeatedTax[b.id] = repeated
		}
	}
	switch {
	case e.previous == nil, valid && e.carriedIsValid():
	case e.mode.forBooks():
		return fmt.Errorf("%s: %w", e.Carrier, ledger.ErrNeedsFull)
	default:
		e.next.Version = 0
	}
	return nil
}

// carriedIsValid reports whether the costs of each invoice add up to its lines, and whether the parcels that were
// not examined still share the same tax.
func (e *evaluation) carriedIsValid() bool {
	costs := make(map[reconcile.InvoiceKey]int64)
	for c, cents := range e.Costs {
		costs[c.InvoiceKey] += cents
	}
	for key, b := range e.bills {
		if b.Carrier == e.Carrier && costs[key] != b.Lines.Cents || !b.changed && e.previous.RepeatedTax[b.id] != e.next.RepeatedTax[b.id] {
			return false
		}
	}
	return true
}

// ownBills returns the account's invoices by bill number.
func (e *evaluation) ownBills() map[int64]reconcile.InvoiceKey {
	invoices := make(map[int64]reconcile.InvoiceKey)
	for _, v := range e.own {
		invoices[e.bills[v.InvoiceKey].id] = v.InvoiceKey
	}
	return invoices
}
