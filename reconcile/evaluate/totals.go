package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/report"
)

// resultKey names a total: a bucket of a bill, or a label state in a currency (Bill is then 0).
type resultKey struct {
	Bill              int64
	Outcome, Currency string
}

type result struct {
	Key resultKey
	Sum reconcile.Sum
}

// Outcomes besides buckets and label states.
const (
	transfer = "transfer"
	// credited sums [reconcile.Payable.Credited].
	credited = "credited"
	// repeated counts feed transactions that count on another day.
	repeated = "repeated"
	// recheck marks a key that the next evaluation must examine again.
	recheck = "recheck"
	// unexpected counts labels that are billed although they need not be.
	unexpected = "unexpected"
)

// implied reports whether a total follows from the others, so that it need not be stored.
func (k resultKey) implied() bool {
	return k.Outcome == reconcile.Matched.String() || k.Outcome == string(reconcile.Billed)
}

// tally adds up results and, if keeps is set, stages them by key for the next evaluation.
type tally struct {
	sums  map[resultKey]reconcile.Sum
	keeps bool
	// listsParcels stages the routine differences even without keeps, because findings list them.
	listsParcels bool
	rows         [][]any
	// settled are the rows of staged_settled.
	settled [][]any
}

func plus(a, b reconcile.Sum) reconcile.Sum {
	return reconcile.Sum{Count: a.Count + b.Count, Cents: a.Cents + b.Cents}
}

func minus(a, b reconcile.Sum) reconcile.Sum {
	return reconcile.Sum{Count: a.Count - b.Count, Cents: a.Cents - b.Cents}
}

func (t *tally) add(k resultKey, s reconcile.Sum) { t.sums[k] = plus(t.sums[k], s) }

func (t *tally) addResult(key string, k resultKey, cents int64) {
	t.add(k, reconcile.Sum{Count: 1, Cents: cents})
	if t.keeps && !k.implied() {
		t.rows = append(t.rows, []any{key, k.Bill, k.Outcome, k.Currency, 1, cents, nil, nil, nil})
	}
}

func (e *evaluation) addVerdict(key string, v reconcile.Verdict, repeats []reconcile.Charge) {
	t := &e.tally
	e.addLines(key, v, repeats)
	e.addDifferences(key, v)
	for _, f := range slices.Concat(v.Findings, v.Settled) {
		if f.Kind == reconcile.BilledTwice && f.Why == reconcile.OnAnotherInvoice && f.ChargeKind == invoice.Freight && !f.Settled && f.Carrier == e.Carrier {
			t.addResult(key, resultKey{Bill: e.billOfFinding(f).id, Outcome: billedElsewhere}, 0)
		}
	}
	for _, f := range v.Settled {
		t.settled = append(t.settled, []any{f.InvoiceNo, f.TrackingNo, f.LineNo, f.ID})
	}
	for _, s := range v.Standings {
		if s.Label.Carrier == e.Carrier {
			t.addResult(key, resultKey{Outcome: string(s.State), Currency: s.Label.Cost.Currency}, s.Label.Cost.Cents)
		}
	}
	// A stored finding with a key brings that key into scope by itself.
	if slices.ContainsFunc(v.Findings, func(f reconcile.Finding) bool { return f.Tracked() && key == "" || f.Kind == reconcile.Pending }) {
		t.addResult(key, resultKey{Outcome: recheck}, 0)
	}
}

// addLines counts where the lines of the account's own invoices went, and what credits have settled.
func (e *evaluation) addLines(key string, v reconcile.Verdict, repeats []reconcile.Charge) {
	add := func(c *reconcile.Charge, outcome string, cents int64) {
		if c.Carrier == e.Carrier {
			e.tally.addResult(key, resultKey{Bill: e.billOf(c).id, Outcome: outcome}, cents)
		}
	}
	for _, p := range v.Placements {
		c, outcome := p.Charge, p.Bucket.String()
		if c.Kind == invoice.Transfer {
			outcome = transfer
		}
		add(c, outcome, c.Amount.Cents)
		if outcome, cents := inflow(c); outcome != "" {
			add(c, outcome, cents)
		}
	}
	for _, c := range repeats {
		add(&c, repeated, c.Amount.Cents)
	}
	for _, a := range v.Applications {
		add(a.Charge, credited, a.Net+a.Tax)
		if a.Credit == nil {
			add(a.Charge, recorded, a.Net+a.Tax)
		} else {
			add(a.Credit, credited, -a.Net-a.Tax)
			if to := e.billOf(a.Charge); !to.sums.Prepaid {
				add(a.Credit, refundsPrefix+to.ID(), a.Net+a.Tax)
			}
		}
	}
}

const resultColumns = `key, bill_no, outcome, currency, count, cents, tracking_no, quoted_cents, credited_cents`

// flush writes the staged rows once there are at least so many.
func (t *tally) flush(ctx context.Context, tx pgx.Tx, atLeast int) error {
	if len(t.rows)+len(t.settled) < atLeast {
		return nil
	}
	rows, settled := t.rows, t.settled
	t.rows, t.settled = nil, nil
	return cmp.Or(copyRows(ctx, tx, "staged_results", resultColumns, rows),
		copyRows(ctx, tx, "staged_settled", "invoice_no, tracking_no, line_no, finding_id", settled))
}

// total computes the totals of invoices and labels. A full evaluation has counted everything, and
// fails unless it adds up. An incremental one derives the matched remainder.
func (e *evaluation) total(ctx context.Context) error {
	if err := inOrder(ctx, e.carryTotals, e.totalLabels); err != nil {
		return err
	}
	for k, sum := range e.tally.sums {
		if !k.implied() && sum.Count != 0 {
			e.next.Totals = append(e.next.Totals, result{k, sum})
		}
	}
	for _, v := range e.own {
		e.totalInvoice(v.Invoice)
		e.Invoices = append(e.Invoices, v.Invoice)
		if v.Buckets[reconcile.Taxes].Cents != 0 {
			if err := e.find(ctx, reconcile.AboutTax(v.Invoice)); err != nil {
				return err
			}
		}
	}
	e.tally.keeps = false // Every evaluation judges the sums anew, so their results must not be carried over.
	err := cmp.Or(e.Check(), e.explainInvoices(ctx), e.listPayables(ctx))
	if e.OnlyFiles {
		e.dropUnlisted()
	}
	return err
}

func (e *evaluation) dropUnlisted() {
	files, listed := make(map[int64]bool), make(map[reconcile.InvoiceKey]bool)
	for _, f := range e.Files {
		files[f.IDs[e.Carrier]] = true
	}
	for _, c := range e.copies {
		listed[c.Canonical()] = listed[c.Canonical()] || files[c.FileID]
	}
	e.Invoices = slices.DeleteFunc(e.Invoices, func(i *reconcile.Invoice) bool { return !listed[i.Canonical()] })
}

func (e *evaluation) addResults(ctx context.Context, query string) error {
	var r result
	return e.each(ctx, query, []any{&r.Key.Bill, &r.Key.Outcome, &r.Key.Currency, &r.Sum.Count, &r.Sum.Cents},
		func() { e.tally.add(r.Key, r.Sum) })
}

func (e *evaluation) totalInvoice(i *reconcile.Invoice) {
	bill := e.bills[i.InvoiceKey].id
	i.Lines = minus(i.Lines, e.tally.sums[resultKey{Bill: bill, Outcome: repeated}])
	transfers := e.tally.sums[resultKey{Bill: bill, Outcome: transfer}]
	rest := minus(i.Lines, transfers)
	for b := range reconcile.Buckets {
		i.Buckets[b] = e.tally.sums[resultKey{Bill: bill, Outcome: b.String()}]
		rest = minus(rest, i.Buckets[b])
	}
	if e.previous != nil {
		i.Buckets[reconcile.Matched] = plus(i.Buckets[reconcile.Matched], rest)
	}
	i.Buckets[reconcile.Rounding].Cents += i.RoundedCents
	if i.Unstated {
		i.Lines, i.Transfers = minus(i.Lines, transfers), transfers
	} else {
		// The stated total includes them.
		i.Buckets[reconcile.InvoiceLevel] = plus(i.Buckets[reconcile.InvoiceLevel], transfers)
	}
}

// countsLabels is false for books that resume from a checkpoint, which may have counted later labels.
func (e *evaluation) countsLabels() bool { return e.mode != incrementalBooks }

// countBought counts the labels in scope by currency, independently of what became of them.
func (e *evaluation) countBought(ctx context.Context) error {
	if !e.countsLabels() {
		return nil
	}
	err := e.addResults(ctx, `
		WITH added AS (
			INSERT INTO staged_results
			SELECT key, 0, '`+unexpected+`', l.currency, 1, l.cost_cents
			FROM scope_labels l JOIN staged_numbers n USING (key)
			WHERE l.carrier = @carrier AND NOT `+mustBeBilled+`
			RETURNING *
		)
		SELECT bill_no, outcome, currency, count(*), sum(cents) FROM added GROUP BY 1, 2, 3`)
	var currency string
	var final bool
	var sum reconcile.Sum
	if err == nil {
		err = e.each(ctx, `
			SELECT currency, bought_at < @next_watermark, count(*), sum(cost_cents)
			FROM scope_labels l WHERE carrier = @carrier AND bought_at >= @watermark AND `+mustBeBilled+` GROUP BY 1, 2`,
			[]any{&currency, &final, &sum.Count, &sum.Cents}, func() {
				bought := e.bought
				if final {
					bought = e.next.Bought
				}
				bought[currency] = plus(bought[currency], sum)
			})
	}
	if err != nil {
		return fmt.Errorf("counting labels: %w", err)
	}
	return nil
}

func (e *evaluation) totalLabels(context.Context) error {
	if !e.countsLabels() {
		return nil
	}
	bought := e.bought
	for currency, sum := range e.next.Bought {
		bought[currency] = plus(bought[currency], sum)
	}
	totals, counted := reconcile.NewTotals(), make(map[string]reconcile.Sum)
	for k, sum := range e.summedWaiting() {
		totals.StandAll(k.Currency, reconcile.Waiting, sum)
		counted[k.Currency] = plus(counted[k.Currency], sum)
	}
	for k, sum := range e.tally.sums {
		switch {
		case k.Currency == "", sum.Count == 0:
		case k.Outcome == unexpected:
			bought[k.Currency] = plus(bought[k.Currency], sum)
		default:
			totals.StandAll(k.Currency, reconcile.LabelState(k.Outcome), sum)
			counted[k.Currency] = plus(counted[k.Currency], sum)
		}
	}
	for _, currency := range slices.Sorted(maps.Keys(bought)) {
		sum := bought[currency]
		e.Bought = append(e.Bought, report.Bought{Currency: currency, Labels: sum.Count, Cents: sum.Cents})
		if rest := minus(sum, counted[currency]); e.previous != nil && rest != (reconcile.Sum{}) {
			totals.StandAll(currency, reconcile.Billed, rest)
		}
	}
	e.Labels = totals.Labels()
	return nil
}
