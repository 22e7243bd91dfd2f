package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// A label that only waits for its invoice has no stored result. The checkpoint has the sums of such labels by day. Whenever
// a label is examined, it is subtracted if the checkpoint has counted it, and added if it still waits. The first of these
// follows from facts that never change, from the lines that counted then, and from the absence of stored results.
// The rules judge every other label, including the few that wait in an unusual way, such as for some of their pieces.

// returnDays is how long unused return labels, whose wait never ends, have a sum for each day. Older ones share one.
const returnDays = 100

// waitingKey names a sum of waiting labels.
type waitingKey struct {
	Day                     invoice.Date
	Account, Shop, Currency string
	OnUse, Unpriced         bool
}

type waitingSum struct {
	Key waitingKey
	Sum reconcile.Sum
}

type waitingSums map[waitingKey]reconcile.Sum

func (w waitingSums) add(k waitingKey, s reconcile.Sum) {
	if w[k] = plus(w[k], s); w[k] == (reconcile.Sum{}) {
		delete(w, k)
	}
}

func (w waitingSums) sorted() (sums []waitingSum) {
	for k, sum := range w {
		sums = append(sums, waitingSum{k, sum})
	}
	slices.SortFunc(sums, func(a, b waitingSum) int {
		return cmp.Or(cmp.Compare(a.Key.Day, b.Key.Day), cmp.Compare(a.Key.Account, b.Key.Account), cmp.Compare(a.Key.Shop, b.Key.Shop),
			cmp.Compare(a.Key.Currency, b.Key.Currency), cmp.Compare(fmt.Sprint(a.Key), fmt.Sprint(b.Key)))
	})
	return sums
}

// waiting holds the labels that wait, in three parts.
type waiting struct {
	// carried goes into the next checkpoint. recent has the labels that the next evaluation examines again.
	carried, recent waitingSums
	// judged has the labels that the rules found to be waiting. The tally already counts those.
	judged waitingSums
}

// firstGraceDay is the earliest day of purchase whose labels are not overdue.
func (e *evaluation) firstGraceDay() invoice.Date {
	return e.AsOf - invoice.Date(e.rules.GraceDays) + 1 //nolint:gosec // G115: at most maxDays.
}

// resumeWaiting starts from the checkpoint's sums.
func (e *evaluation) resumeWaiting(context.Context) error {
	e.waiting = waiting{carried: waitingSums{}, recent: waitingSums{}, judged: waitingSums{}}
	previous := cmp.Or(e.previous, new(checkpoint))
	e.next.GraceStart, e.next.OldReturns = e.firstGraceDay().Start(e.rules.Zone), max(previous.OldReturns, e.AsOf-returnDays)
	for _, w := range previous.Waiting {
		if w.Key.OnUse {
			w.Key.Day = max(w.Key.Day, e.next.OldReturns)
		}
		e.waiting.carried.add(w.Key, w.Sum)
	}
	return nil
}

// knowsWaitingOn reports whether the checkpoint can say which of its waiting labels had been bought by a day.
func (c *checkpoint) knowsWaitingOn(day invoice.Date) bool {
	return day >= c.OldReturns || !slices.ContainsFunc(c.Waiting, func(w waitingSum) bool { return w.Key.OnUse && w.Key.Day == c.OldReturns })
}

func (w waiting) overdueDays(firstGraceDay invoice.Date) (days []invoice.Date) {
	for k := range w.carried {
		if !k.OnUse && k.Day < firstGraceDay {
			days = append(days, k.Day)
		}
	}
	return days
}

// storingCall is the id of the carrier call with which a label "l" was stored. It shows whether a checkpoint has seen the label,
// which its time of purchase does not. It is 0 if no call is recorded, and NULL if the label was learned in an unusual way.
const storingCall = `(
	SELECT CASE WHEN count(*) = 0 THEN 0
		WHEN NOT bool_or(c.kind = 'settle') THEN min(c.call_id) FILTER (WHERE c.reason IN ('bought_at_once', 'found_by_lookup')) END
	FROM carrier_calls c WHERE c.intent_id = l.intent_id AND c.outcome IN ('bought', 'found')
)`

// waitingQuery selects the range's labels that no line names now, or that none named at the checkpoint.
const waitingQuery = `
	WITH named AS (
		SELECT key, bool_or(c.before) AS before, bool_or(c.now) AS now
		FROM (
			SELECT key, invoice_id FROM scope_lines
			UNION ALL
			SELECT l.key, invoice_id FROM scope_labels l JOIN scope_lines s ON s.carrier_label_id = ` + carriersID + ` WHERE s.carrier_label_id <> ''
			UNION ALL
			SELECT l.key, invoice_id
			FROM (SELECT key, unnest(ARRAY(SELECT carrier_piece_id FROM label_pieces p WHERE p.label_id = l.label_id)) AS id FROM scope_labels l WHERE pieces > 1) AS l
			JOIN scope_lines s ON s.carrier_label_id = l.id WHERE s.carrier_label_id <> ''
		) AS s JOIN counted_copies c USING (invoice_id)
		GROUP BY key
	), unnamed AS MATERIALIZED (
		SELECT label_id, key, bought_at, account, shop, currency, billed_on_use, cost_cents, ` + storingCall + ` AS call_id,
			n.before IS NOT TRUE AND bought_at < @watermark AND (billed_on_use OR bought_at >= @earlier_grace_start) AS unbilled_before,
			n.now IS NOT TRUE AND bought_at < @end AND (billed_on_use OR bought_at >= @grace_start) AS unbilled,
			alone AND (voided_at < @end) IS NOT TRUE AS ordinary
		FROM (SELECT *, count(*) OVER (PARTITION BY key) = 1 AS alone FROM scope_labels) AS l LEFT JOIN named n USING (key)
		WHERE carrier = @carrier AND bought_at >= @begin AND NOT test_mode AND NOT other_payer AND discarded IS NULL AND (n.before AND n.now) IS NOT TRUE
	)
	SELECT label_id, key, account, shop, currency, billed_on_use, cost_cents,
		greatest((bought_at AT TIME ZONE @zone)::date - date '1970-01-01', CASE WHEN billed_on_use THEN @old_returns::integer END) AS day,
		(unbilled_before AND call_id <= @last_call AND r.key IS NULL) IS TRUE AS counted,
		unbilled AND ordinary AND call_id IS NOT NULL AND n.key IS NULL AS waits,
		unbilled AND n.key IS NOT NULL AS linked,
		(NOT @books AND bought_at < @next_watermark AND call_id <= @next_last_call) IS TRUE AS final
	FROM unnamed LEFT JOIN (SELECT key FROM staged_numbers) AS n USING (key) LEFT JOIN (SELECT DISTINCT key FROM earlier_results) AS r USING (key)`

// sumWaiting updates the sums with the labels of a range, and lists those that the rules need not see.
func (e *evaluation) sumWaiting(ctx context.Context) error {
	if !e.inRanges() {
		return e.fill("waiting_labels", `SELECT NULL::uuid AS label_id, false AS waits LIMIT 0`)(ctx)
	}
	if err := inOrder(ctx, e.fill("waiting_labels", waitingQuery), e.analyze("waiting_labels (waits)")); err != nil {
		return err
	}
	var k waitingKey
	var sum reconcile.Sum
	var counted, waits, final bool
	err := e.each(ctx, `
		SELECT day, account, shop, currency, billed_on_use, cost_cents = 0, counted, waits, final, count(*), sum(cost_cents)
		FROM waiting_labels WHERE counted OR waits GROUP BY 1, 2, 3, 4, 5, 6, 7, 8, 9`,
		[]any{&k.Day, &k.Account, &k.Shop, &k.Currency, &k.OnUse, &k.Unpriced, &counted, &waits, &final, &sum.Count, &sum.Cents}, func() {
			if counted {
				e.waiting.carried.add(k, minus(reconcile.Sum{}, sum))
			}
			if waits && final {
				e.waiting.carried.add(k, sum)
			} else if waits {
				e.waiting.recent.add(k, sum)
			}
		})
	if err != nil {
		return fmt.Errorf("adding up the labels that wait: %w", err)
	}
	// A label that is billed under another number must have a stored result, so that it is not taken for a counted one.
	return e.markGrouped(ctx, `SELECT DISTINCT key FROM waiting_labels WHERE linked`)
}

// foldWaiting moves the findings about waiting labels to the sums, unless the evaluation lists each label.
func (e *evaluation) foldWaiting(findings []reconcile.Finding) []reconcile.Finding {
	return slices.DeleteFunc(findings, func(f reconcile.Finding) bool {
		if !e.mode.resumes() || f.Kind != reconcile.Pending {
			return false
		}
		k := waitingKey{Account: f.Account, Shop: f.Shop, Currency: f.Expected.Currency, OnUse: f.Why == reconcile.AwaitingUse}
		e.waiting.judged.add(k, reconcile.Sum{Count: 1, Cents: f.Expected.Cents})
		return true
	})
}

// summedWaiting returns the labels that wait on the as-of day and that the rules have not seen.
func (e *evaluation) summedWaiting() waitingSums {
	maps.DeleteFunc(e.waiting.carried, func(k waitingKey, _ reconcile.Sum) bool {
		return k.Day > e.AsOf || !k.OnUse && k.Day < e.firstGraceDay()
	})
	all := maps.Clone(e.waiting.carried)
	for k, sum := range e.waiting.recent {
		all.add(k, sum)
	}
	return all
}

// reportWaiting makes one finding for each account number, shop and currency. It comes last, so it displaces no other finding.
func (e *evaluation) reportWaiting(ctx context.Context) error {
	totals := e.waiting.judged
	for k, sum := range e.summedWaiting() {
		if k.Unpriced {
			k.Currency = ""
		}
		totals.add(waitingKey{Account: k.Account, Shop: k.Shop, Currency: k.Currency, OnUse: k.OnUse}, sum)
	}
	e.next.Waiting = e.waiting.carried.sorted()
	var findings []reconcile.Finding
	for _, w := range totals.sorted() {
		findings = append(findings, reconcile.AboutWaiting(reconcile.Label{
			Carrier: e.Carrier, Account: w.Key.Account, Shop: w.Key.Shop, BilledOnUse: w.Key.OnUse,
			Cost: carrier.Money{Cents: w.Sum.Cents, Currency: w.Key.Currency}, CostUnknown: w.Key.Currency == "",
		}, w.Sum.Count))
	}
	return e.find(ctx, findings...)
}
