package evaluate

import (
	"context"
	"fmt"
	"slices"

	"waybill/reconcile"
	"waybill/reconcile/invoice"
)

// sumsQuery adds up the tax on each whole invoice, and its account fees. See [reconcile.InvoiceSums].
const sumsQuery = `
	SELECT bill_no,
		coalesce(sum(cents) FILTER (WHERE kind = 'tax'), 0),
		coalesce(sum(cents) FILTER (WHERE kind <> 'tax' AND cents BETWEEN 1 AND @fee_limit), 0)
	FROM staged_lines
	WHERE bill_no = ANY (@changed_bills) AND CASE kind
		WHEN 'tax' THEN key = ''
		WHEN 'invoice_level' THEN key = '' OR cents > @max_parcel_fee
		WHEN 'unknown' THEN key = '' AND (invoice_no, line_no) NOT IN (
			SELECT invoice_no, line_no FROM findings f WHERE f.key = '' AND f.kind = 'unknown_charge' AND f.carrier = ANY (@billers) AND ` + isDecided + `)
		WHEN 'rounding' THEN cents > @max_rounding
		WHEN 'transfer' THEN NOT unstated
	END
	GROUP BY 1`

// taxBaseQuery adds up the taxable lines that have no tax of their own.
const taxBaseQuery = `
	SELECT bill_no, coalesce(sum(cents), 0)
	FROM (
		SELECT bill_no, sum(cents) FILTER (WHERE kind <> ALL (@untaxed_kinds)) AS cents
		FROM staged_lines
		WHERE bill_no = ANY (@taxed_bills)
		GROUP BY bill_no, key
		HAVING key = '' OR NOT bool_or(kind = 'tax')
	) AS untaxed
	GROUP BY 1`

// volumeQuery counts the labels whose freight each invoice bills, and adds up their prices.
const volumeQuery = `
	SELECT bill_no, count(*), sum(cost_cents)
	FROM (
		SELECT bill_no, key, max(coalesce(nullif(ship_date, 0), invoice_date)) AS day
		FROM staged_lines WHERE bill_no = ANY (@changed_bills) AND kind = 'freight' AND cents > 0 AND NOT correction GROUP BY 1, 2
	) AS s
	JOIN scope_labels l ON ` + labelKey + ` = s.key AND l.carrier = ANY (@partners) AND s.day - (` + dayBeforePurchase + `) BETWEEN 1 - @early AND 1 + @late
	GROUP BY 1`

// sumInvoices computes the sums of the invoices that changed, whose lines are all in scope. Those of the
// others come from the checkpoint.
func (e *evaluation) sumInvoices(ctx context.Context) error {
	var changed, taxed []int64
	for _, b := range e.bills {
		if b.changed {
			changed = append(changed, b.id)
		} else {
			e.next.Sums[b.id], e.next.Volumes[b.id] = e.previous.Sums[b.id], e.previous.Volumes[b.id]
			if e.previous.Surcharged[b.id] {
				e.next.Surcharged[b.id] = true
			}
		}
	}
	var id int64
	var sums reconcile.InvoiceSums
	args := e.args()
	args["changed_bills"], args["fee_limit"] = changed, e.rules.Limits.FeeLimit()
	args["max_parcel_fee"], args["max_rounding"], args["untaxed_kinds"] = reconcile.MaxParcelFee, reconcile.MaxRounding, reconcile.UntaxedKinds()
	err := e.eachWith(ctx, sumsQuery, args, []any{&id, &sums.Tax, &sums.Fees}, func() {
		if e.next.Sums[id] = sums; sums.Tax != 0 {
			taxed = append(taxed, id)
		}
	})
	if args["taxed_bills"] = taxed; err == nil && len(taxed) > 0 {
		var base int64
		err = e.eachWith(ctx, taxBaseQuery, args, []any{&id, &base}, func() {
			sums := e.next.Sums[id]
			sums.TaxBase = base
			e.next.Sums[id] = sums
		})
	}
	if err != nil {
		return fmt.Errorf("adding up tax and fees: %w", err)
	}
	var volume reconcile.Sum
	if err := e.eachWith(ctx, volumeQuery, args, []any{&id, &volume.Count, &volume.Cents}, func() { e.next.Volumes[id] = volume }); err != nil {
		return fmt.Errorf("counting the labels on invoices: %w", err)
	}
	if err := e.shareSurcharges(ctx, args); err != nil {
		return fmt.Errorf("adding up surcharges on whole invoices: %w", err)
	}
	for _, b := range e.bills {
		b.sums = e.next.Sums[b.id]
		b.sums.Prepaid = e.Rules.prepaid(b.Version)
	}
	return nil
}

// deductRepeatedTax takes the repeats in an account's verdict out of the tax that its invoices' parcels share. Accounts are judged
// before parcels, and this one will be in the next evaluation too.
func (e *evaluation) deductRepeatedTax(v reconcile.Verdict) {
	seen := make(map[string]bool)
	for _, f := range slices.Concat(v.Findings, v.Settled) {
		if f.Kind == reconcile.PossibleDuplicateLine && f.ChargeKind == invoice.Tax && !seen[f.ID] {
			seen[f.ID] = true
			e.billOfFinding(f).sums.Tax -= f.Parts.Total()
			e.tally.addResult("", resultKey{Outcome: recheck}, 0)
		}
	}
}
