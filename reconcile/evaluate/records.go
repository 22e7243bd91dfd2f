package evaluate

import (
	"context"
	"encoding/json/v2"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// noteRecords keeps what the later checks need to know about the labels in scope. exempt_labels has the unbilled ones from
// before the first reconciled day. An audit checks the records of every label that it examines.
func (e *evaluation) noteRecords(ctx context.Context) error {
	if e.mode.forBooks() {
		return nil
	}
	err := inOrder(ctx, e.confirmDoubts, e.noteSettled, e.extend("exempt_labels", `
		SELECT label_id FROM scope_labels l WHERE bought_at < @begin AND NOT EXISTS (SELECT FROM staged_numbers n WHERE n.key = l.key)`))
	if err == nil && e.previous != nil && !e.next.FullAt.Equal(e.previous.FullAt) {
		err = e.exec(ctx, "selecting records to audit", addIntents(`SELECT intent_id FROM scope_labels`))
	}
	return err
}

// checkRecords compares labels with their idempotency keys and intents, and looks for double purchases. An incremental evaluation
// checks an intent when it is new, has a new call, or has an open finding.
func (e *evaluation) checkRecords(ctx context.Context) error {
	if !e.inRanges() {
		err := e.exec(ctx, "selecting all records", `
			CREATE TEMPORARY VIEW scope_intents AS TABLE label_intents;
			CREATE TEMPORARY VIEW scope_calls AS TABLE carrier_calls`)
		if err != nil {
			return err
		}
		return inOrder(ctx, e.checkOrders, e.checkCompletedKeys(`idempotency_keys k`))
	}
	return inOrder(ctx, e.conn.endRange, e.listResponses, e.analyze("active_intents"), e.overIntents(`NOT expiring`, e.checkOrders),
		e.analyze("due_responses"),
		e.inPages(pages{
			columns: `caller_id, idem_key`, from: `due_responses`, where: `NOT checked`, order: []column{{"caller_id", "text"}, {"idem_key", "text"}},
			writes: []string{`INSERT INTO range_responses SELECT caller_id, idem_key FROM page`},
			then: e.byIndex(e.analyze("range_responses"),
				e.checkCompletedKeys(keysOf("range_responses")),
				e.statements("ending a range", `TRUNCATE range_responses`)),
		}))
}

// checkExpiring checks the new purchases whose keys expire within half of their retention. It runs before the matching, during
// which those keys may be swept, and [evaluation.checkRecords] skips them. An evaluation without ranges reads one snapshot instead.
func (e *evaluation) checkExpiring(ctx context.Context) error {
	if e.mode.forBooks() {
		return nil
	}
	return inOrder(ctx, e.statements("creating temporary tables", `
			CREATE TEMPORARY TABLE range_intents (intent_id uuid);
			CREATE TEMPORARY TABLE due_responses (
				caller_id text COLLATE "C", idem_key text COLLATE "C", checked boolean DEFAULT false, PRIMARY KEY (caller_id, idem_key));
			CREATE TEMPORARY TABLE range_responses (LIKE due_responses)`),
		e.overIntents(`expiring`, e.checkOrders, e.checkCompletedKeys(keysOf("scope_intents")), e.statements("noting checked responses", `
			INSERT INTO due_responses SELECT caller_id, idem_key, true FROM scope_intents
			ON CONFLICT (caller_id, idem_key) DO UPDATE SET checked = true`)))
}

// overIntents returns a step that runs checks on some of the active intents, range by range.
func (e *evaluation) overIntents(where string, checks ...step) step {
	return e.inPages(pages{
		columns: `intent_id`, from: `active_intents`, where: where, order: []column{{"intent_id", "uuid"}},
		writes: []string{`INSERT INTO range_intents SELECT intent_id FROM page`},
		then:   e.byIndex(append([]step{e.scopeIntents}, checks...)...),
	})
}

func (e *evaluation) checkOrders(ctx context.Context) error {
	return inOrder(ctx, e.checkLabelKeys(), e.checkIntents(), e.checkSecondLabels(), e.checkOtherPurchases())
}

// keysOf selects, as "k", the idempotency keys that a relation names.
func keysOf(relation string) string {
	return `(SELECT k.* FROM ` + relation + ` r, ` + probe("idempotency_keys", "k", `(k.caller_id, k.idem_key) = (r.caller_id, r.idem_key)`) + `) AS k`
}

// listResponses lists the idempotency keys that are new. A finding does not name its key, so while one about a key without a label
// is open, all such keys are listed too. [evaluation.scopeIntents] adds the other keys of the intents that it checks.
func (e *evaluation) listResponses(ctx context.Context) error {
	var orphans bool
	err := e.conn.QueryRow(ctx, `
		SELECT EXISTS (SELECT FROM scope_findings WHERE carrier = $1 AND state <> 'cleared' AND kind = 'key_without_label')`, e.Carrier).Scan(&orphans)
	if err != nil || !orphans && e.previous != nil && !e.previous.Watermark.Before(e.until) {
		return err
	}
	due := isNew
	if orphans {
		due += ` OR NOT EXISTS (
			SELECT FROM label_intents i JOIN labels l USING (intent_id) WHERE (i.caller_id, i.idem_key) = (k.caller_id, k.idem_key) AND l.lost_no = 0 OFFSET 0)`
	}
	return e.overBlocks("idempotency_keys", `
		INSERT INTO due_responses
		SELECT caller_id, idem_key FROM idempotency_keys k WHERE `+inBlocks+` AND response_status = 201 AND created_at < @end AND (`+due+`)
		ON CONFLICT DO NOTHING`)(ctx)
}

// isNew is true of an intent or its key if it was created since the checkpoint.
const isNew = `created_at >= @watermark AND created_at < @until`

// scopeIntents makes the intents of a range the scope, with their labels and calls.
func (e *evaluation) scopeIntents(ctx context.Context) error {
	err := inOrder(ctx, e.analyze("range_intents"),
		e.fill("scope_intents", `
			SELECT i.intent_id, carrier, state, label_id, created_at, caller_id, idem_key
			FROM range_intents r, `+probe("label_intents", "i", `i.intent_id = r.intent_id`)),
		e.fill("scope_labels", `
			SELECT l.*, '' FROM range_intents r, `+probe("all_labels", "l", `l.intent_id = r.intent_id`)+` WHERE l.carrier = @carrier`),
		e.fill("scope_calls", `SELECT c.* FROM range_intents r, `+probe("carrier_calls", "c", `c.intent_id = r.intent_id`)),
		e.analyze("scope_intents (carrier), scope_labels (carrier, bought_at, voided_at, discarded), scope_calls (kind, outcome)"))
	if err != nil {
		return err
	}
	return e.exec(ctx, "selecting responses", `TRUNCATE range_intents`, `
		INSERT INTO due_responses
		SELECT caller_id, idem_key FROM scope_intents WHERE carrier = @carrier AND NOT (`+isNew+`) ON CONFLICT DO NOTHING`)
}

// checkLabelKeys reports the labels whose key is missing before its expiry, or does not say "bought". It reads the clock for each
// label, because a range's snapshot may be much newer than the evaluation, and keys are swept meanwhile.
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
			AND CASE
				WHEN k.caller_id IS NULL THEN l.bought_at > clock_timestamp() - @key_ttl::interval
				ELSE k.state <> 'completed' OR k.response_status <> 201
			END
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

// checkCompletedKeys checks those of some keys "k" whose saved response is a label. A key without an intent concerns every carrier.
func (e *evaluation) checkCompletedKeys(keys string) step {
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
		FROM `+keys+`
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
