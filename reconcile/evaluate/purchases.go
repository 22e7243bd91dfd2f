package evaluate

import (
	"waybill/internal/columns"
	"waybill/outbox/settle"
	"waybill/reconcile"
)

// sameDirection is true if the labels "l" and "o" are both returns, or both outbound. Releases up to 0.5.0 erased an order
// without keeping its direction, but a label that its own account pays for on use can only be a return.
// IS TRUE keeps the comparison out of a join's hash key, for which Postgres would call is_return for every label.
const sameDirection = `(
	(is_return(l.intent_id) OR l.billed_on_use AND NOT l.other_payer) = (is_return(o.intent_id) OR o.billed_on_use AND NOT o.other_payer)
) IS TRUE`

// checkSecondLabels reports the live labels of a parcel after its first in each direction. A new version replaces the one before
// in its own direction, and should have voided it. Numeric and text orders are indexed separately.
func (e *evaluation) checkSecondLabels() step {
	const secondLabel = `
		SELECT * FROM scope_labels l
		WHERE l.carrier = @carrier AND l.bought_at < @end AND l.voided_at IS NULL AND l.discarded IS NULL AND NOT l.test_mode AND EXISTS (
			SELECT FROM all_labels o
			WHERE o.voided_at IS NULL AND o.discarded IS NULL AND NOT o.test_mode AND o.parcel_no = l.parcel_no
				AND (o.bought_at, o.label_id) < (l.bought_at, l.label_id) AND ` + sameDirection + ` AND `
	var l reconcile.Label
	selected := labelColumns(&l)
	return e.check("second_labels", `SELECT `+selected.SQL()+` FROM (`+
		secondLabel+`o.order_id = l.order_id) UNION ALL`+
		secondLabel+`o.shop = l.shop AND o.order_text = l.order_text) AND l.order_text IS NOT NULL
		) AS l ORDER BY l.bought_at, l.label_id`,
		scanThen(selected, func() reconcile.Finding { return e.rules.JudgeParcel(l) }))
}

// checkOtherPurchases reports the labels that the carrier reported selling for an intent besides the intent's
// own. An intent without a label counts only if nobody has settled it since.
func (e *evaluation) checkOtherPurchases() step {
	var l reconcile.Label
	var other reconcile.OtherPurchase
	selected := append(labelColumns(&l),
		columns.Read("c.other_id", &other.CarrierLabelID),
		columns.Read("coalesce(c.tracking_no, '')", &other.TrackingNo))
	return e.check("other_purchases", `
		SELECT DISTINCT ON (l.bought_at, l.intent_id, c.other_id) `+selected.SQL()+`
		FROM (SELECT *, coalesce(carrier_label_id, tracking_no, '') AS other_id FROM scope_calls) c
		CROSS JOIN `+probe("label_intents", "i", `i.intent_id = c.intent_id`)+`
		LEFT JOIN labels s ON s.intent_id = c.intent_id AND s.lost_no = 0
		CROSS JOIN LATERAL (
			SELECT s.label_id, i.intent_id, i.carrier, coalesce(s.account, i.called_account) AS account, s.tracking_no,
				i.reference, i.order_id, i.order_text, i.shop, i.parcel_no, i.label_version, i.caller_id, i.idem_key AS created_by_key,
				coalesce(c.cost_cents, s.cost_cents) AS cost_cents, coalesce(c.currency, s.currency) AS currency,
				coalesce(s.bought_at, c.recorded_at) AS bought_at, s.voided_at
		) AS l
		WHERE l.carrier = @carrier
			AND l.bought_at < @end
			AND NOT `+settle.OfOtherRecipient+`
			AND (
				c.kind = 'buy' AND c.outcome = 'bought' AND (
					s.label_id IS NOT NULL
					OR c.reason = 'too_late'
					OR c.reason = 'lost_lease' AND i.finished_at IS NOT NULL AND NOT EXISTS (
						SELECT FROM carrier_calls d WHERE d.intent_id = c.intent_id AND d.kind = 'settle' AND d.call_id > c.call_id
					)
				)
				-- Not taken (too expensive, or the wrong service), and another label was bought since.
				OR c.kind = 'buy' AND c.outcome = 'unknown' AND c.other_id <> '' AND s.label_id IS NOT NULL
				OR c.kind = 'find' AND c.outcome = 'found' AND c.reason = 'lookup_found_several'
				OR c.kind = 'find' AND c.outcome = 'found' AND c.reason = 'lookup_found_over_price' AND s.label_id IS NOT NULL
			)
			AND (
				c.carrier_label_id = s.carrier_label_id
				OR c.tracking_no = s.tracking_no
				-- A label settled from an invoice has its tracking number as its id.
				OR c.tracking_no IS NULL AND s.carrier_label_id = s.tracking_no
			) IS NOT TRUE
			AND NOT EXISTS (
				SELECT 1
				FROM all_labels o
				WHERE o.carrier = l.carrier AND o.account = l.account AND o.carrier_label_id = c.carrier_label_id
			)
			AND NOT EXISTS (
				SELECT 1
				FROM carrier_calls v
				WHERE v.intent_id = c.intent_id AND v.carrier_label_id = c.carrier_label_id
					AND (v.kind = 'void' OR v.outcome = 'found_void')
			)
		ORDER BY l.bought_at, l.intent_id, c.other_id, c.call_id`,
		scanThen(selected, func() reconcile.Finding { return e.rules.JudgeOtherPurchase(l, other) }))
}
