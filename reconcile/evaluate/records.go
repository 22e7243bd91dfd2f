package evaluate

import (
	"context"
	"encoding/json/v2"

	"github.com/jackc/pgx/v5"

	"waybill/internal/platform/columns"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// checkRecords compares labels with their idempotency keys and intents, and looks for double purchases.
func (e *evaluation) checkRecords(ctx context.Context) error {
	return e.byIndex(e.checkLabelKeys(), e.checkCompletedKeys(), e.checkIntents(), e.checkSecondLabels(), e.checkOtherPurchases())(ctx)
}

// checkLabelKeys reports the labels whose key is missing before its expiry, or does not say "bought".
func (e *evaluation) checkLabelKeys() step {
	var l reconcile.Label
	var exists bool
	var k reconcile.KeyRecord
	selected := append(labelColumns(&l),
		columns.Read("k.caller_id IS NOT NULL", &exists),
		columns.Read("coalesce(k.state = 'completed', false)", &k.Completed),
		columns.Read("coalesce(k.response_status, 0)", &k.Status))
	return e.check("label_keys", `
		SELECT `+selected.SQL()+`
		FROM scope_labels l
		LEFT JOIN idempotency_keys k ON k.caller_id = l.caller_id AND k.idem_key = l.created_by_key
		WHERE l.carrier = @carrier AND l.bought_at < @end AND l.discarded IS NULL AND NOT l.archived
			AND CASE WHEN k.caller_id IS NULL THEN l.bought_at > @keys_since ELSE k.state <> 'completed' OR k.response_status <> 201 END
		ORDER BY l.bought_at, l.label_id`,
		scanThen(selected, func() reconcile.Finding {
			key := &k
			if !exists {
				key = nil
			}
			f, _ := e.rules.JudgeLabelKey(l, key)
			return f
		}))
}

// checkCompletedKeys checks the keys whose saved response is a label. A key without an intent concerns every carrier.
func (e *evaluation) checkCompletedKeys() step {
	var l reconcile.Label
	var body []byte
	k := reconcile.KeyRecord{Carrier: e.Carrier, Completed: true}
	selected := append(labelColumns(&l),
		columns.Read("k.caller_id", &k.CallerID),
		columns.Read("k.idem_key", &k.IdempotencyKey),
		columns.Read("k.response_status", &k.Status),
		columns.Read("k.response_body", &body))
	return e.check("completed_keys", `
		SELECT `+selected.SQL()+`
		FROM idempotency_keys k
		LEFT JOIN label_intents i USING (caller_id, idem_key)
		LEFT JOIN labels l ON l.intent_id = i.intent_id AND l.lost_no = 0
		WHERE k.state = 'completed' AND k.response_status = 201 AND k.created_at < @end AND (i.carrier = @carrier OR i.intent_id IS NULL)
		ORDER BY k.caller_id COLLATE "C", k.idem_key COLLATE "C"`,
		scanThen(selected, func() reconcile.Finding {
			var response struct {
				LabelID    string `json:"label_id"`
				TrackingNo string `json:"tracking_no"`
			}
			key := k
			if json.Unmarshal(body, &response) == nil {
				key.AnsweredLabelID, key.AnsweredTrackingNo = response.LabelID, response.TrackingNo
			}
			e.CompletedKeys++
			f, _ := e.rules.JudgeKey(key, orNil(l))
			f.Carrier = e.Carrier // An inconsistent label may name another account.
			return f
		}))
}

// checkIntents reports the intents that contradict their label. The service never writes these.
func (e *evaluation) checkIntents() step {
	var l reconcile.Label
	var i reconcile.Intent
	selected := append(labelColumns(&l),
		columns.Read("i.intent_id::text", &i.IntentID),
		columns.Read("i.state = 'purchased'", &i.Purchased),
		columns.Read("coalesce(i.label_id::text, '')", &i.LabelID))
	return e.check("intents", `
		SELECT `+selected.SQL()+`
		FROM scope_intents i
		LEFT JOIN labels l ON l.intent_id = i.intent_id AND l.discarded IS NULL
		WHERE i.carrier = @carrier AND i.created_at < @end
			AND CASE WHEN l.label_id IS NULL THEN i.state = 'purchased' ELSE i.state <> 'purchased' OR i.label_id <> l.label_id END
		ORDER BY i.created_at, i.intent_id`,
		scanThen(selected, func() reconcile.Finding {
			f, _ := e.rules.JudgeIntent(i, orNil(l))
			f.Carrier = e.Carrier
			return f
		}))
}

func orNil(l reconcile.Label) *reconcile.Label {
	if l.LabelID == "" {
		return nil
	}
	return &l
}

// purgedQuery reads the open findings whose key has expired, so that they cannot be checked again.
// It omits a key that looked missing only because --key-ttl was too long.
var purgedQuery = `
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
