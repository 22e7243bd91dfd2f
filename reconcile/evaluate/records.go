package evaluate

import (
	"context"
	"encoding/json/v2"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// checkRecords compares labels with their idempotency keys and intents, and looks for double purchases.
func (e *evaluation) checkRecords(ctx context.Context) error {
	return e.byIndex(
		e.check("label_keys", labelKeyQuery, e.scanLabelKey),
		e.check("completed_keys", keyQuery, e.scanKey),
		e.check("intents", intentQuery, e.scanIntent),
		e.check("second_labels", parcelQuery, e.scanSecondLabel),
		e.check("other_purchases", otherQuery, e.scanOtherPurchase))(ctx)
}

// labelKeyQuery reads the labels whose key is missing before its expiry, or does not say "bought".
const labelKeyQuery = `
	SELECT ` + labelColumns + `, k.caller_id IS NOT NULL, coalesce(k.state = 'completed', false), coalesce(k.response_status, 0)
	FROM scope_labels l
	LEFT JOIN idempotency_keys k ON k.caller_id = l.caller_id AND k.idem_key = l.created_by_key
	WHERE l.carrier = @carrier AND l.bought_at < @end AND l.discarded IS NULL AND NOT l.archived
		AND CASE WHEN k.caller_id IS NULL THEN l.bought_at > @keys_since ELSE k.state <> 'completed' OR k.response_status <> 201 END
	ORDER BY l.bought_at, l.label_id`

func (e *evaluation) scanLabelKey(row pgx.CollectableRow) (reconcile.Finding, error) {
	var exists bool
	k := new(reconcile.KeyRecord)
	l, err := scanLabel(row, &exists, &k.Completed, &k.Status)
	if !exists {
		k = nil
	}
	f, _ := e.rules.JudgeLabelKey(l, k)
	return f, err
}

// keyQuery reads the keys whose saved response is a label. A key without an intent concerns every carrier.
const keyQuery = `
	SELECT ` + labelColumns + `, k.caller_id, k.idem_key, k.response_status, k.response_body
	FROM idempotency_keys k
	LEFT JOIN label_intents i USING (caller_id, idem_key)
	LEFT JOIN labels l ON l.intent_id = i.intent_id AND l.lost_no = 0
	WHERE k.state = 'completed' AND k.response_status = 201 AND k.created_at < @end AND (i.carrier = @carrier OR i.intent_id IS NULL)
	ORDER BY k.caller_id COLLATE "C", k.idem_key COLLATE "C"`

func (e *evaluation) scanKey(row pgx.CollectableRow) (reconcile.Finding, error) {
	k := reconcile.KeyRecord{Carrier: e.Carrier, Completed: true}
	var body []byte
	l, err := scanLabel(row, &k.CallerID, &k.IdempotencyKey, &k.Status, &body)
	var response struct {
		LabelID    string `json:"label_id"`
		TrackingNo string `json:"tracking_no"`
	}
	if json.Unmarshal(body, &response) == nil {
		k.AnsweredLabelID, k.AnsweredTrackingNo = response.LabelID, response.TrackingNo
	}
	e.CompletedKeys++
	f, _ := e.rules.JudgeKey(k, orNil(l))
	return f, err
}

// intentQuery reads the intents that contradict their label. The service never writes these.
const intentQuery = `
	SELECT ` + labelColumns + `, i.intent_id::text, i.state = 'purchased', coalesce(i.label_id::text, '')
	FROM scope_intents i
	LEFT JOIN labels l ON l.intent_id = i.intent_id AND l.discarded IS NULL
	WHERE i.carrier = @carrier AND i.created_at < @end
		AND CASE WHEN l.label_id IS NULL THEN i.state = 'purchased' ELSE i.state <> 'purchased' OR i.label_id <> l.label_id END
	ORDER BY i.created_at, i.intent_id`

func (e *evaluation) scanIntent(row pgx.CollectableRow) (reconcile.Finding, error) {
	var i reconcile.Intent
	l, err := scanLabel(row, &i.IntentID, &i.Purchased, &i.LabelID)
	f, _ := e.rules.JudgeIntent(i, orNil(l))
	return f, err
}

func orNil(l reconcile.Label) *reconcile.Label {
	if l.LabelID == "" {
		return nil
	}
	return &l
}

// purgedQuery reads the open findings whose key has expired, so that they cannot be checked again.
// It omits a key that looked missing only because --key-ttl was too long.
const purgedQuery = `
	SELECT ` + record.Columns + ` FROM (
		SELECT f.*
		FROM findings f
		LEFT JOIN all_labels l ON l.label_id = ` + labelOfFinding + `
		LEFT JOIN idempotency_keys k ON k.caller_id = l.caller_id AND k.idem_key = l.created_by_key
		WHERE f.carrier = @carrier AND f.first_seen <= @as_of AND f.state IN ('new', 'open')
			AND f.kind IN ('key_without_label', 'label_without_key', 'key_label_mismatch')
			AND NOT EXISTS (SELECT FROM staged_findings s WHERE s.finding_id = f.finding_id)
			AND CASE f.kind WHEN 'key_without_label' THEN l.label_id IS NULL ELSE k.caller_id IS NULL END
			AND (f.why <> 'no_key_record_inside_the_retention' OR l.bought_at + @key_ttl::interval > (
				SELECT r.first_run_at FROM reconcile_runs r WHERE r.carrier = f.carrier AND r.as_of = f.first_seen
			))
	) AS purged
	ORDER BY finding_id`

func (e *evaluation) carryPurged(ctx context.Context) error {
	return inOrder(ctx, e.findings.flush, e.check("purged_keys", purgedQuery, func(row pgx.CollectableRow) (reconcile.Finding, error) {
		f, err := record.Scan(row)
		f.Advice = "The idempotency key has expired, so this cannot be checked again. Acknowledge the finding once it is fixed."
		return f, err
	}))
}
