package evaluate

import (
	"context"

	"waybill/reconcile"
)

// surchargeQuery adds up the surcharges that name no parcel. If freight lacks its number too, they belong to
// that freight and not to the whole invoice.
const surchargeQuery = `
	SELECT bill_no, sum(cents)
	FROM staged_lines
	WHERE key = '' AND NOT correction
		AND (kind = 'freight' OR kind = ANY (@surcharge_kinds) AND reference = '')
	GROUP BY 1
	HAVING sum(cents) > 0 AND NOT bool_or(kind = 'freight')`

// shortfallQuery adds up how far each invoice bills its shipments below the cost of their labels. It also counts
// those shipments.
const shortfallQuery = `
	WITH billed AS (
		SELECT bill_no, coalesce(sh.shipment, key) AS shipment, min(account) AS account, min(currency) AS currency,
			min(coalesce(nullif(ship_date, 0), invoice_date)) AS day, sum(cents) AS cents
		FROM staged_lines LEFT JOIN staged_shipments sh USING (key)
		WHERE bill_no = ANY (@surcharged_bills) AND key <> '' AND kind = ANY (@price_kinds) AND NOT correction
		GROUP BY 1, 2
		HAVING bool_or(kind = 'freight' AND cents >= 0)
	), bought AS (
		SELECT coalesce(sh.shipment, l.key) AS shipment, account, currency, cost_cents,
			(bought_at AT TIME ZONE @zone)::date - date '1970-01-01' AS day
		FROM scope_labels l LEFT JOIN staged_shipments sh ON sh.key = l.key
		WHERE carrier = ANY (@partners)
	), compared AS (
		SELECT n.bill_no, sum(l.cost_cents) - min(n.cents) AS shortfall
		FROM billed n
		LEFT JOIN bought l ON l.shipment = n.shipment AND l.currency = n.currency AND reconcile_key(l.account) = reconcile_key(n.account)
			AND l.day - n.day <= @early AND n.day - l.day <= @late
		GROUP BY n.bill_no, n.shipment
	)
	SELECT bill_no, coalesce(sum(shortfall) FILTER (WHERE shortfall > 0), 0), count(*) FILTER (WHERE shortfall > 0)
	FROM compared
	GROUP BY 1`

// addSurcharges adds up what decides [reconcile.InvoiceSums.SharedSurcharge].
func (e *evaluation) addSurcharges(ctx context.Context, previous *checkpoint) error {
	var id int64
	var sum reconcile.Sum
	args := e.args()
	args["surcharge_kinds"] = reconcile.SurchargeKinds()
	err := e.eachWith(ctx, surchargeQuery, args, []any{&id, &sum.Cents}, func() { e.billsByID[id].seen.surcharge = sum.Cents })
	surcharged := e.billsWith(func(b *bill) bool { return b.seen.surcharge > 0 || previous.Surcharged[b.id] })
	if err != nil || len(surcharged) == 0 {
		return err
	}
	args["surcharged_bills"] = surcharged
	return e.eachWith(ctx, shortfallQuery, args, []any{&id, &sum.Cents, &sum.Count}, func() {
		seen := &e.billsByID[id].seen
		seen.shortfall = plus(seen.shortfall, sum)
	})
}
