package evaluate

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// sumsQuery adds up the tax on each whole invoice, and its account fees. See [reconcile.InvoiceSums].
const sumsQuery = `
	SELECT bill_no,
		coalesce(sum(cents) FILTER (WHERE kind = 'tax'), 0),
		coalesce(sum(cents) FILTER (WHERE kind <> 'tax' AND cents BETWEEN 1 AND (@fee_limits::jsonb ->> currency)::bigint), 0)
	FROM staged_lines
	WHERE key = '' AND CASE kind
		WHEN 'tax' THEN true
		WHEN 'invoice_level' THEN true
		WHEN 'unknown' THEN (invoice_no, line_no) NOT IN (
			SELECT invoice_no, line_no FROM scope_findings f WHERE f.key = '' AND f.kind = 'unknown_charge' AND f.carrier = ANY (@billers) AND ` + isDecided + `)
		WHEN 'rounding' THEN cents > @max_rounding
		WHEN 'transfer' THEN NOT unstated
	END
	GROUP BY 1`

// taxBaseQuery adds up the taxable lines that have no tax of their own, and the credits among them.
const taxBaseQuery = `
	SELECT bill_no, coalesce(sum(cents), 0), coalesce(sum(credits), 0)
	FROM (
		SELECT bill_no, sum(cents) FILTER (WHERE kind <> ALL (@untaxed_kinds)) AS cents,
			sum(-cents) FILTER (WHERE kind <> ALL (@untaxed_kinds) AND cents < 0 AND (correction OR kind <> ALL (@price_kinds))) AS credits
		FROM staged_lines
		WHERE bill_no = ANY (@taxed_bills)
		GROUP BY bill_no, key
		HAVING key = '' OR NOT bool_or(kind = 'tax')
	) AS untaxed
	GROUP BY 1`

// countryQuery takes the shipper's country from one label of each invoice. That label has the lowest id, so that every division into
// ranges chooses the same one.
const countryQuery = `
	SELECT bill_no, intent_id, coalesce(tax_basis(intent_id::uuid) ->> 'country', '')
	FROM (
		SELECT bill_no, min(l.intent_id::text COLLATE "C") AS intent_id
		FROM staged_lines s JOIN scope_labels l USING (key)
		WHERE bill_no = ANY (@taxed_bills) AND l.carrier = ANY (@partners)
		GROUP BY 1
	) AS sampled`

// volumeQuery counts the labels whose freight each invoice bills, and adds up their prices.
const volumeQuery = `
	SELECT bill_no, count(*), sum(cost_cents)
	FROM (
		SELECT bill_no, key, max(coalesce(nullif(ship_date, 0), invoice_date)) AS day
		FROM staged_lines WHERE kind = 'freight' AND cents > 0 AND NOT correction GROUP BY 1, 2
	) AS s
	JOIN scope_labels l ON l.key = s.key AND l.carrier = ANY (@partners) AND s.day - (` + dayBeforePurchase + `) BETWEEN 1 - @early AND 1 + @late
	GROUP BY 1`

// partialSums adds up the lines of an invoice, range by range.
type partialSums struct {
	reconcile.InvoiceSums
	volume reconcile.Sum
	// sampled is the intent that has supplied the country.
	sampled string
	// surcharge is the sum of the surcharges that name no parcel. shortfall has the shipments that are billed below their cost.
	surcharge int64
	shortfall reconcile.Sum
}

// addSums adds the lines in scope to the sums of their invoices, even of an unchanged one, which may yet prove to be outdated.
// An invoice's lines without a number are in its first range, so it is known from then on whether it has tax or a surcharge of its own.
func (e *evaluation) addSums(ctx context.Context) error {
	var id, tax, fees int64
	var volume reconcile.Sum
	args, previous := e.args(), cmp.Or(e.previous, new(checkpoint))
	limits := make(map[string]int64)
	for key := range e.bills {
		limits[key.Currency] = e.rules.Limits.FeeLimit(key.Currency)
	}
	args["fee_limits"], args["max_rounding"] = limits, reconcile.MaxRounding
	err := e.eachWith(ctx, sumsQuery, args, []any{&id, &tax, &fees}, func() {
		seen := &e.billsByID[id].seen
		seen.Tax, seen.Fees = seen.Tax+tax, seen.Fees+fees
	})
	if err == nil {
		err = e.addTaxBases(ctx)
	}
	if err != nil {
		return fmt.Errorf("adding up tax and fees: %w", err)
	}
	err = e.each(ctx, volumeQuery, []any{&id, &volume.Count, &volume.Cents}, func() {
		seen := &e.billsByID[id].seen
		seen.volume = plus(seen.volume, volume)
	})
	if err != nil {
		return fmt.Errorf("counting the labels on invoices: %w", err)
	}
	if err := e.addSurcharges(ctx, previous); err != nil {
		return fmt.Errorf("adding up surcharges on whole invoices: %w", err)
	}
	return nil
}

// taxedBills returns the invoices that have tax as a whole.
func (e *evaluation) taxedBills() []int64 {
	previous := cmp.Or(e.previous, new(checkpoint))
	return e.billsWith(func(b *bill) bool { return b.seen.Tax != 0 || !b.changed && previous.Sums[b.id].Tax != 0 })
}

func (e *evaluation) addTaxBases(ctx context.Context) error {
	taxed := e.taxedBills()
	if len(taxed) == 0 {
		return nil
	}
	var id, base, credits int64
	var intent, country string
	args := e.args()
	args["taxed_bills"], args["untaxed_kinds"] = taxed, reconcile.UntaxedKinds()
	err := e.eachWith(ctx, taxBaseQuery, args, []any{&id, &base, &credits}, func() {
		seen := &e.billsByID[id].seen
		seen.TaxBase, seen.TaxCredits = seen.TaxBase+base, seen.TaxCredits+credits
	})
	if err != nil {
		return err
	}
	return e.eachWith(ctx, countryQuery, args, []any{&id, &intent, &country}, func() {
		if seen := &e.billsByID[id].seen; seen.sampled == "" || intent < seen.sampled {
			seen.sampled, seen.Country = intent, country
		}
	})
}

func (e *evaluation) billsWith(holds func(*bill) bool) (ids []int64) {
	for _, b := range e.bills {
		if holds(b) {
			ids = append(ids, b.id)
		}
	}
	return ids
}

// finishSums sets the sums of the invoices that changed, all of whose lines have been seen. Those of the others come from the checkpoint.
func (e *evaluation) finishSums(context.Context) error {
	for _, b := range e.bills {
		seen := b.seen
		sums, volume, surcharged := seen.InvoiceSums, seen.volume, seen.surcharge > 0
		if sums.Tax == 0 {
			sums.TaxBase, sums.TaxCredits, sums.Country = 0, 0, ""
		}
		if surcharged && reconcile.SurchargeAgrees(seen.surcharge, seen.shortfall.Cents, seen.shortfall.Count) {
			sums.SharedSurcharge = seen.shortfall.Cents
		}
		if !b.changed {
			sums, volume, surcharged = e.previous.Sums[b.id], e.previous.Volumes[b.id], e.previous.Surcharged[b.id]
		}
		if e.next.Sums[b.id], e.next.Volumes[b.id] = sums, volume; surcharged {
			e.next.Surcharged[b.id] = true
		}
		b.sums = sums
		b.sums.Prepaid, b.sums.Lines = e.Rules.prepaid(b.Version), b.Lines.Count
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
