package evaluate

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/platform/columns"
	"waybill/reconcile"
	"waybill/reconcile/invoice"
)

// checkSecondLabels reports the live labels of a parcel after its first. A new version should have voided
// the one before. Numeric and text orders are indexed separately.
func (e *evaluation) checkSecondLabels() step {
	const secondLabel = `
		SELECT * FROM scope_labels l
		WHERE l.carrier = @carrier AND l.bought_at < @end AND l.voided_at IS NULL AND l.discarded IS NULL AND NOT l.test_mode AND EXISTS (
			SELECT FROM all_labels o
			WHERE o.voided_at IS NULL AND o.discarded IS NULL AND NOT o.test_mode AND o.parcel_no = l.parcel_no
				AND (o.bought_at, o.label_id) < (l.bought_at, l.label_id) AND `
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
		JOIN label_intents i ON i.intent_id = c.intent_id
		LEFT JOIN labels s ON s.intent_id = c.intent_id AND s.lost_no = 0
		CROSS JOIN LATERAL (
			SELECT s.label_id, i.intent_id, i.carrier, coalesce(s.account, i.called_account) AS account, s.tracking_no,
				i.reference, i.order_id, i.order_text, i.shop, i.parcel_no, i.label_version, i.caller_id, i.idem_key AS created_by_key,
				coalesce(c.cost_cents, s.cost_cents) AS cost_cents, coalesce(c.currency, s.currency) AS currency,
				coalesce(s.bought_at, c.recorded_at) AS bought_at, s.voided_at
		) AS l
		WHERE l.carrier = @carrier
			AND l.bought_at < @end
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

// checkDoubts reports the intents that an invoice settled, and those that no invoice confirms.
func (e *evaluation) checkDoubts(ctx context.Context) error {
	return inOrder(ctx, e.checkSettled(), e.checkUnconfirmed())
}

// checkSettled reports each label that an invoice proved, with its first freight line.
func (e *evaluation) checkSettled() step {
	var l reconcile.Label
	var c invoice.Line
	selected := append(labelColumns(&l),
		columns.Read("(SELECT name FROM invoice_files f WHERE f.file_id = s.file_id)", &c.Source.File),
		columns.Read("s.row_no", &c.Source.Row),
		columns.Read("s.invoice_no", &c.InvoiceNo),
		columns.Read("s.invoice_date", &c.InvoiceDate),
		columns.Read("s.line_no", &c.LineNo),
		columns.Read("s.charge_text", &c.Text))
	return e.check("settled", `
		SELECT DISTINCT ON (l.label_id) `+selected.SQL()+`
		FROM scope_calls c
		JOIN scope_labels l ON l.intent_id = c.intent_id AND l.lost_no = 0
		JOIN staged_lines s ON s.reference = l.reference AND s.kind = 'freight'
		WHERE l.carrier = @carrier AND c.kind = 'settle' AND c.actor = @actor AND c.outcome = 'bought'
		ORDER BY l.label_id, s.invoice_date, s.invoice_no COLLATE "C", s.line_no COLLATE "C", s.part_no, s.row_no`,
		scanThen(selected, func() reconcile.Finding { return reconcile.AboutSettled(l, c) }))
}

// checkUnconfirmed reports the intents that await manual review and whose reference is on no line, except
// lines that belong to another intent's label.
func (e *evaluation) checkUnconfirmed() step {
	type doubt struct {
		reconcile.Doubt
		CalledAt time.Time
	}
	return e.check("doubts", `
		WITH doubts AS MATERIALIZED (
			SELECT * FROM label_intents WHERE carrier = @carrier AND state = 'in_doubt' AND settled_by = 'person' AND created_at < @end
		), named AS MATERIALIZED (
			SELECT * FROM staged_lines WHERE reference = ANY (ARRAY(SELECT reference FROM doubts))
		)
		SELECT intent_id::text, carrier, coalesce(called_account, '') AS account, reference, coalesce(order_id, 0) AS order_id,
			coalesce(order_text, '') AS order_text, shop, parcel_no, label_version, caller_id, idem_key AS idempotency_key,
			coalesce(last_call_until, first_called_at, created_at) AS called_at, attempts
		FROM doubts
		WHERE reference NOT IN (
			SELECT s.reference FROM named s
			WHERE NOT EXISTS (
				SELECT FROM scope_labels l
				WHERE l.carrier = ANY (@partners) AND `+labelKey+` = s.key AND reconcile_key(l.account) = reconcile_key(s.account)
					AND coalesce(nullif(s.ship_date, 0), s.invoice_date) - ((l.bought_at AT TIME ZONE @zone)::date - date '1970-01-01')
						BETWEEN 0 - @early AND @late
			)
		)
		ORDER BY created_at, intent_id`,
		func(row pgx.CollectableRow) (reconcile.Finding, error) {
			d, err := pgx.RowToStructByNameLax[doubt](row)
			d.Called = invoice.DateOf(d.CalledAt, e.rules.Zone)
			f, _ := e.rules.JudgeDoubt(d.Doubt)
			return f, err
		})
}
