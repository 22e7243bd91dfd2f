package reconcile

import (
	"context"
	"iter"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/invoice"
)

// parcelQuery reads the second, third, … live label of a parcel: other versions replace a label, so
// the one before should be void.
const parcelQuery = `
	SELECT ` + labelColumns + `
	FROM labels l
	WHERE l.carrier = $1
		AND l.bought_at < $2
		AND l.voided_at IS NULL
		AND EXISTS (
			SELECT 1
			FROM labels o
			WHERE o.order_id = l.order_id
				AND o.parcel_no = l.parcel_no
				AND o.label_id <> l.label_id
				AND o.voided_at IS NULL
				AND (o.bought_at, o.label_id) < (l.bought_at, l.label_id)
		)
	ORDER BY l.bought_at, l.label_id`

// secondLabels streams the labels that a parcel has besides its first.
func (s *snapshot) secondLabels(ctx context.Context, set settings) iter.Seq2[reconcile.Label, error] {
	return rows(ctx, s, "second_labels", scanWhole, parcelQuery, set.carrier, set.end())
}

func scanWhole(row pgx.CollectableRow) (reconcile.Label, error) {
	l, err := scanLabel(row)
	if err != nil {
		return reconcile.Label{}, err
	}
	return *l, nil
}

// otherQuery reads what the carrier told us that it sold for an intent, besides the intent's label: by the answer to a
// call, or by a look-up that found several. An intent without a label counts only where nobody has decided since the answer
// came.
const otherQuery = `
	SELECT DISTINCT ON (l.bought_at, l.intent_id, c.other_id) ` + labelColumns + `,
		c.other_id,
		coalesce(c.tracking_no, '')
	FROM (SELECT *, coalesce(carrier_label_id, tracking_no, '') AS other_id FROM carrier_calls) c
	JOIN label_intents i ON i.intent_id = c.intent_id
	LEFT JOIN labels s ON s.intent_id = c.intent_id
	CROSS JOIN LATERAL (
		SELECT s.label_id, i.intent_id, i.carrier, coalesce(s.account, i.called_account) AS account, s.tracking_no,
			i.reference, i.order_id, i.parcel_no, i.label_version, i.caller_id, i.idem_key AS created_by_key,
			coalesce(c.cost_cents, s.cost_cents) AS cost_cents, coalesce(c.currency, s.currency) AS currency,
			coalesce(s.bought_at, c.recorded_at) AS bought_at, s.voided_at
	) AS l
	WHERE l.carrier = $1
		AND l.bought_at < $2
		AND (
			c.kind = 'buy' AND c.outcome = 'bought' AND (
				s.label_id IS NOT NULL
				OR c.reason = 'too_late'
				OR c.reason = 'lost_lease' AND i.finished_at IS NOT NULL AND NOT EXISTS (
					SELECT FROM carrier_calls d WHERE d.intent_id = c.intent_id AND d.kind = 'settle' AND d.call_id > c.call_id
				)
			)
			-- Too dear, say, or for another service: another has been bought since.
			OR c.kind = 'buy' AND c.outcome = 'unknown' AND c.other_id <> '' AND s.label_id IS NOT NULL
			OR c.kind = 'find' AND c.outcome = 'found' AND c.reason = 'lookup_found_several'
			OR c.kind = 'find' AND c.outcome = 'found' AND c.reason = 'lookup_found_over_price' AND s.label_id IS NOT NULL
		)
		AND (
			c.carrier_label_id = s.carrier_label_id
			OR c.tracking_no = s.tracking_no
			-- One that an invoice settled bears its number for an id.
			OR c.tracking_no IS NULL AND s.carrier_label_id = s.tracking_no
		) IS NOT TRUE
		AND NOT EXISTS (
			SELECT 1
			FROM labels o
			WHERE o.carrier = l.carrier AND o.account = l.account AND o.carrier_label_id = c.carrier_label_id
		)
		AND NOT EXISTS (
			SELECT 1
			FROM carrier_calls v
			WHERE v.intent_id = c.intent_id AND v.carrier_label_id = c.carrier_label_id
				AND (v.kind = 'void' OR v.outcome = 'found_void')
		)
	ORDER BY l.bought_at, l.intent_id, c.other_id, c.call_id`

type otherPurchase struct {
	label reconcile.Label
	other reconcile.OtherPurchase
}

func (s *snapshot) otherPurchases(ctx context.Context, set settings) iter.Seq2[otherPurchase, error] {
	scan := func(row pgx.CollectableRow) (o otherPurchase, err error) {
		o.label, err = scanColumns(row, &o.other.CarrierLabelID, &o.other.TrackingNo)
		return o, err
	}
	return rows(ctx, s, "other_purchases", scan, otherQuery, set.carrier, set.end())
}

// doubtQuery reads the intents in doubt that wait for a person, and whose reference no line bears. A line that is
// charged to a label, which is another intent's then, says nothing of this one, and no other finding names it.
const doubtQuery = `
	SELECT
		i.intent_id::text,
		i.carrier,
		coalesce(i.called_account, ''),
		i.reference,
		i.order_id,
		i.parcel_no,
		i.label_version,
		i.caller_id,
		i.idem_key,
		coalesce(i.last_call_until, i.first_called_at, i.created_at),
		i.attempts
	FROM label_intents i
	WHERE i.carrier = $1
		AND i.state = 'in_doubt'
		AND i.settled_by = 'person'
		AND i.created_at < $2
		AND NOT EXISTS (
			SELECT 1
			FROM staged_lines s
			WHERE s.reference = i.reference
				AND NOT EXISTS (
					SELECT 1
					FROM labels l
					WHERE l.carrier = i.carrier AND l.tracking_no = s.tracking_no AND ltrim(l.account, '0') = ltrim(s.account, '0')
						AND CASE WHEN s.ship_date <> 0 THEN s.ship_date ELSE s.invoice_date END
							- ((l.bought_at AT TIME ZONE $3)::date - date '1970-01-01') BETWEEN -$4::integer AND $5::integer
				)
		)
	ORDER BY i.created_at, i.intent_id`

func (s *snapshot) doubts(ctx context.Context, set settings) iter.Seq2[reconcile.Doubt, error] {
	scan := func(row pgx.CollectableRow) (reconcile.Doubt, error) {
		var d reconcile.Doubt
		var called time.Time
		err := row.Scan(&d.IntentID, &d.Carrier, &d.Account, &d.Reference, &d.OrderID, &d.ParcelNo,
			&d.LabelVersion, &d.CallerID, &d.IdempotencyKey, &called, &d.Attempts)
		d.Called = invoice.DateOf(called, set.zone)
		return d, err
	}
	return rows(ctx, s, "doubts", scan, doubtQuery, set.carrier, set.end(), set.zone.String(),
		reconcile.EarlyDays, set.judging().LateBy())
}

// checkPurchases looks for purchases too many, and for those that no invoice confirms.
func (r *reconciliation) checkPurchases(ctx context.Context, snap *snapshot, rules reconcile.Rules) error {
	for l, err := range snap.secondLabels(ctx, r.settings) {
		if err != nil {
			return err
		}
		if err := r.find(rules.JudgeParcel(l)); err != nil {
			return err
		}
	}
	for o, err := range snap.otherPurchases(ctx, r.settings) {
		if err != nil {
			return err
		}
		if err := r.find(rules.JudgeOtherPurchase(o.label, o.other)); err != nil {
			return err
		}
	}
	for f, err := range r.settled(ctx, snap) {
		if err != nil {
			return err
		}
		if err := r.find(f); err != nil {
			return err
		}
	}
	for d, err := range snap.doubts(ctx, r.settings) {
		if err != nil {
			return err
		}
		if err := r.findIf(rules.JudgeDoubt(d)); err != nil {
			return err
		}
	}
	return nil
}
