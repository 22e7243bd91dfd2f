package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
)

const (
	// auditDays is the time between two audits, which look for manual changes to old rows.
	auditDays = 30
	// smallHistory is the number of lines up to which a full evaluation takes well under a minute.
	smallHistory = 250_000
)

// selectBills marks the invoices whose lines must all be examined. It drops the checkpoint if a full evaluation is due, or is cheaper.
func (e *evaluation) selectBills(context.Context) error {
	if e.previous != nil {
		for _, b := range e.bills {
			b.changed = e.previous.Copies[b.id] != e.next.Copies[b.id]
		}
		if e.mode.forBooks() && e.mostlyChanged() || !e.mode.forBooks() && e.audit() {
			e.previous = nil
			clear(e.next.Bought)
		}
	}
	for _, b := range e.bills {
		b.changed = b.changed || e.previous == nil
	}
	return nil
}

// mostlyChanged reports whether over half of a large history differs from the checkpoint, as it does if an early month is closed
// late. Reading all of the history in sequence is then faster than finding that part by index.
func (e *evaluation) mostlyChanged() bool {
	var changed, all int64
	ids := e.changedCopies()
	for _, c := range e.copies {
		all += c.Lines.Count
		if _, found := slices.BinarySearch(ids, c.ID); found {
			changed += c.Lines.Count
		}
	}
	return all > smallHistory && 2*changed > all
}

// audit marks the next invoices in turn as changed, if an audit is due, and reports whether it has marked all of them. It takes
// twice as many lines as the latest period has added, so it reaches every invoice, and its cost does not grow with the history.
func (e *evaluation) audit() (all bool) {
	if e.now.Sub(e.previous.FullAt) < auditDays*24*time.Hour {
		return false
	}
	bills := slices.SortedFunc(maps.Values(e.bills), func(a, b *bill) int { return cmp.Compare(a.id, b.id) })
	var recent int64
	for _, b := range bills {
		if b.Date > e.AsOf-auditDays {
			recent += b.Lines.Count
		}
	}
	e.next.FullAt = e.now
	budget := max(2*recent, smallHistory)
	first := max(slices.IndexFunc(bills, func(b *bill) bool { return b.id > e.previous.Audited }), 0)
	for _, b := range slices.Concat(bills[first:], bills[:first]) {
		if budget <= 0 {
			return false
		}
		b.changed, e.next.Audited, budget = true, b.id, budget-b.Lines.Count
	}
	return true
}

// changedCopies returns, in order, the copies of the changed invoices and the copies that no longer count.
func (e *evaluation) changedCopies() (ids []int64) {
	for id := range cmp.Or(e.previous, new(checkpoint)).Copies {
		if e.next.Copies[id] == "" {
			ids = append(ids, id)
		}
	}
	for _, b := range e.bills {
		if b.changed {
			ids = append(ids, b.detail().Copies...)
		}
	}
	slices.Sort(ids)
	return ids
}

// outdatedQuery finds the invoices in scope whose lines are unchanged, but whose sums may not be. Either a label was recorded
// after its charge, or another invoice has regrouped parcels that share a surcharge.
const outdatedQuery = `
	WITH earlier AS MATERIALIZED (
		SELECT b.bill_no, reconcile_key(number) COLLATE "C" AS key, coalesce(s.ship_date - date '1970-01-01', b.invoice_date) AS day
		FROM (
			SELECT invoice_id, ship_date, unnest(ARRAY[tracking_no, master_no, original_no, carrier_label_id]) AS number
			FROM scope_lines WHERE invoice_id IN (SELECT invoice_id FROM staged_bills WHERE invoice_id <> ALL (@changed_copies))
		) AS s JOIN staged_bills b USING (invoice_id)
		WHERE number <> ''
	), recorded AS (
		SELECT unnest(ARRAY[l.tracking_no, ` + carriersID + `] || CASE WHEN l.pieces > 1 THEN ARRAY(
			SELECT unnest(ARRAY[p.tracking_no, p.carrier_piece_id]) FROM label_pieces p WHERE p.label_id = l.label_id
		) END) AS number, ` + dayBeforePurchase + ` AS day
		FROM scope_labels l
		WHERE EXISTS (TABLE earlier) AND (l.bought_at >= @watermark OR EXISTS (
			SELECT FROM carrier_calls c
			WHERE c.intent_id = l.intent_id AND call_id > @last_call AND kind <> 'void' AND NOT starts_with(outcome, 'void') OFFSET 0
		))
	), linked AS (
		SELECT unnest(ARRAY[tracking_no, master_no, original_no]) AS number FROM scope_lines
		WHERE (master_no NOT IN ('', tracking_no) OR original_no NOT IN ('', tracking_no)) AND invoice_id = ANY (@changed_copies)
	)
	SELECT bill_no FROM earlier s JOIN recorded l ON reconcile_key(l.number) = s.key AND l.day - s.day <= @early
	UNION
	SELECT bill_no FROM earlier s JOIN linked l ON reconcile_key(l.number) = s.key WHERE bill_no = ANY (@surcharged_bills)`

// decidedFeesQuery finds the invoices whose sums are outdated because a person has decided about an unknown fee.
const decidedFeesQuery = `
	SELECT bill_no FROM staged_bills JOIN scope_findings f USING (invoice_no)
	WHERE f.key = '' AND f.kind = 'unknown_charge' AND (SELECT max(changed_at) FROM finding_changes c WHERE c.finding_id = f.finding_id) >= @watermark`

// findOutdated returns a step that adds the invoices of [outdatedQuery] to a set.
func (e *evaluation) findOutdated(changedCopies []int64, outdated map[int64]bool) step {
	return e.byHash(func(ctx context.Context) error {
		if e.previous == nil {
			return nil
		}
		var id int64
		args := e.args()
		args["changed_copies"] = append([]int64{}, changedCopies...) // Nil would be NULL.
		args["surcharged_bills"] = slices.Collect(maps.Keys(e.previous.Surcharged))
		if err := e.eachWith(ctx, outdatedQuery, args, []any{&id}, func() { outdated[id] = true }); err != nil {
			return fmt.Errorf("looking for outdated sums: %w", err)
		}
		return nil
	})
}

// markOutdated marks some invoices and those of [decidedFeesQuery] as changed. It returns the copies of those that were not.
func (e *evaluation) markOutdated(ctx context.Context, outdated map[int64]bool) (copies []int64, err error) {
	var id int64
	if err := e.each(ctx, decidedFeesQuery, []any{&id}, func() { outdated[id] = true }); err != nil {
		return nil, fmt.Errorf("looking for decided fees: %w", err)
	}
	for _, b := range e.bills {
		if outdated[b.id] && !b.changed {
			b.changed, copies = true, append(copies, b.detail().Copies...)
		}
	}
	return copies, nil
}
