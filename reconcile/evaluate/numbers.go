package evaluate

import (
	"context"

	"waybill/reconcile"
)

// numbersQuery lists every key in scope that has a line, and marks the plain ones: one invoice
// charges exactly the cost of the key's only label, on its account and in time. Most are plain, and
// need not leave the database.
//
// It is stricter than the rules. TestPlainNumbersAreWhatTheRulesSay checks that they agree.
const numbersQuery = `
	WITH billed AS (
		SELECT key, min(bill_no) AS bill_no, count(*) AS lines, sum(cents)::bigint AS cents,
			min(coalesce(nullif(ship_date, 0), invoice_date)) AS first_day,
			max(coalesce(nullif(ship_date, 0), invoice_date)) AS last_day,
			bool_or(kind = ANY (@customs_kinds) OR bill_no = ANY (@gross_bills)) IS TRUE AS taxed,
			min(bill_no) = max(bill_no)
				AND bool_or(kind = 'freight')
				AND bool_and(kind = ANY (@price_kinds) AND kind <> 'unknown' AND NOT correction AND (cents >= 0 OR kind = 'accessorial')
					AND tracking_no <> '' AND master_no IN ('', tracking_no) AND original_no IN ('', tracking_no))
				-- No discount is large enough to be taken for the credit of a surcharge.
				AND coalesce(min(cents) FILTER (WHERE kind = 'accessorial' AND cents > 0)
					> max(-cents) FILTER (WHERE kind = 'accessorial' AND cents < 0), true) AS plain
		FROM staged_lines
		GROUP BY key
	), shipped AS (
		SELECT key, true AS together FROM staged_shipments
		UNION
		SELECT shipment, true FROM staged_shipments
	), bought AS (
		SELECT key, carrier, account, currency, cost_cents, shop,
			(bought_at AT TIME ZONE 'UTC')::date - date '1970-01-01' AS day,
			voided_at IS NULL AND discarded IS NULL AND NOT test_mode AND NOT other_payer AS ordinary
		FROM scope_labels l
		WHERE carrier = ANY (@partners)
	)
	SELECT key, min(n.bill_no) AS bill_no, min(n.lines) AS lines, min(n.cents) AS cents, min(l.shop) AS shop, bool_or(l.carrier = @carrier) AS own,
		bool_or(n.taxed) AS taxed,
		@shortcut AND count(*) = 1 AND bool_and(
			n.plain AND NOT n.taxed AND s.together IS NULL AND l.ordinary AND l.currency = b.currency AND l.cost_cents = n.cents
			AND (l.account = b.account OR reconcile_key(l.account) = reconcile_key(b.account))
			-- One day less than the rules allow on each side, to cover any time zone.
			AND l.day - n.first_day < @early AND n.last_day - l.day < @late
		) IS TRUE AS plain
	FROM billed n
	FULL JOIN shipped s USING (key)
	LEFT JOIN staged_bills b ON b.invoice_id = n.bill_no
	LEFT JOIN bought l USING (key)
	GROUP BY key`

// grossBills returns the invoices whose tax as a whole may be part of their labels' prices. None of their numbers is plain.
func (e *evaluation) grossBills() []int64 {
	if len(e.partners.TaxQuoters) == 0 {
		return nil
	}
	return e.taxedBills()
}

// matchPlain counts the plain numbers as matched.
func (e *evaluation) matchPlain(ctx context.Context) error {
	err := inOrder(ctx, e.fill("staged_numbers", numbersQuery), e.analyze("staged_numbers (key, plain)"), e.addPlainCosts)
	if err == nil {
		err = e.markGrouped(ctx, `SELECT key FROM staged_shipments`)
	}
	if err != nil {
		return err
	}
	var bill, labels, lines, cents int64
	var currency string
	var own bool
	return e.each(ctx, `
		SELECT n.*, b.currency
		FROM (SELECT bill_no, own, count(*), sum(lines), sum(cents) FROM staged_numbers WHERE plain GROUP BY 1, 2) AS n
		JOIN staged_bills b ON b.invoice_id = n.bill_no`, []any{&bill, &own, &labels, &lines, &cents, &currency}, func() {
		e.tally.add(resultKey{Bill: bill, Outcome: reconcile.Matched.String()}, reconcile.Sum{Count: lines, Cents: cents})
		if own {
			e.tally.add(resultKey{Outcome: string(reconcile.Billed), Currency: currency}, reconcile.Sum{Count: labels, Cents: cents})
		}
	})
}
