package recovery

import (
	"context"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/machine"
	"waybill/storage/lineage"
)

const (
	// ordersToAskAbout is how many new orders are asked about after a restart, besides those that were waiting.
	// One match stops all purchases, and callers repeat their lost orders early.
	ordersToAskAbout = 200

	// reportWithin is how long the labels that have revealed a loss may take to be stored. Nothing is bought meanwhile.
	reportWithin = 10 * time.Second
)

// doubtSQL is the time since which the carriers must have been asked about an intent i, or NULL in ordinary running.
const doubtSQL = `greatest(
	CASE WHEN i.created_at < (SELECT ask_until FROM unconfirmed_restart) THEN (SELECT started_at FROM unconfirmed_restart) END,
	(SELECT began_at FROM recoveries WHERE ended_at IS NULL))`

// askSinceSQL is [Standing.AskSince].
const askSinceSQL = `least(i.created_at,
	(SELECT lost_since FROM unconfirmed_restart WHERE i.created_at < ask_until),
	(SELECT ` + sinceSQL + ` FROM recoveries AS r WHERE ended_at IS NULL))`

// questionJoin has a row if an intent i must ask before it buys at its present account. An order that is known to have, or may
// have, an earlier label does not ask, because finding that label would prove no loss.
const questionJoin = `
	LEFT JOIN LATERAL (
		SELECT ` + askSinceSQL + ` AS since, timeline.throttles
		FROM (SELECT ` + doubtSQL + ` OFFSET 0) AS doubt (since), LATERAL (
			SELECT
				count(*) FILTER (WHERE question AND c.reason = '` + string(machine.AskedToWait) + `') AS throttles,
				bool_or(question AND c.reason = '` + string(machine.AskedForLostLabel) + `') AS asked,
				bool_or(coalesce(c.tracking_no, c.carrier_label_id) IS NOT NULL) AS sighted
			FROM carrier_calls AS c, LATERAL (SELECT c.kind = 'find' AND c.choice_carrier = i.carrier AND c.recorded_at >= doubt.since) AS q (question)
			WHERE c.intent_id = i.intent_id
		) AS timeline
		WHERE (timeline.asked OR timeline.sighted) IS NOT TRUE AND CASE -- Ordinary running reads neither table.
			WHEN doubt.since > coalesce(loss.began_at, '-infinity') THEN NOT EXISTS (SELECT FROM risked_calls AS risk WHERE risk.intent_id = i.intent_id OFFSET 0)
		END
		LIMIT 1
	) AS question ON true`

// QueueMatch hands a label that a question has found to a recovery, which from then on concerns the order. That is the latest
// recovery since the restart. If there is none, the label has revealed the loss, and begins a recovery that has ended before
// any order was accepted. Such a recovery concerns only the orders whose label has been found.
//
// The transaction must have checked the lease under which the question was sent. Otherwise the label may be one that a later
// attempt has bought.
func QueueMatch(batch *pgx.Batch, intentID uuid.UUID, found Answer) {
	batch.Queue(`SELECT FROM unconfirmed_restart FOR UPDATE`) // Concurrent matches share one recovery.
	batch.Queue(`
		WITH latest AS (
			SELECT r.recovery_id FROM recoveries AS r, label_intents AS i
			WHERE i.intent_id = $2 AND r.recovery_id > coalesce(i.recovery_id, 0) AND r.began_at >= `+doubtSQL+`
			ORDER BY r.recovery_id DESC LIMIT 1
		), begun AS (
			INSERT INTO recoveries (witnessed, unreported, prepared, lost_since, began_by, began_why, ended_at, ended_by, ended_why)
			SELECT true, true, true, least(now(), (SELECT lost_since FROM unconfirmed_restart)), '', '', 'epoch', '', ''
			WHERE NOT EXISTS (SELECT FROM latest)
			RETURNING recovery_id
		), reported_again AS (
			UPDATE recoveries SET unreported = true WHERE witnessed AND recovery_id IN (TABLE latest)
		)
		INSERT INTO recovery_checks (check_id, recovery_id, intent_id, label_version, reference, carrier, account, due_at, expires_at, result, tracking_no)
		SELECT $1, (TABLE latest UNION ALL TABLE begun), intent_id, label_version, reference, $3, $4, now(), now(), $5, $6
		FROM label_intents WHERE intent_id = $2
		ON CONFLICT ON CONSTRAINT recovery_checks_once DO UPDATE SET result = $5, tracking_no = $6`,
		uuid.NewV7(), intentID, found.carrier, found.account, found.result, found.trackingNo)
}

// report stops all work for a loss that a carrier has revealed, once the labels that were found are stored.
func (Planner) report(ctx context.Context, tx pgx.Tx) (int, error) {
	var lostSince *time.Time
	err := tx.QueryRow(ctx, `
		WITH reported AS (
			UPDATE recoveries AS r SET unreported = false
			WHERE r.unreported AND (r.began_at < now() - $1::interval OR NOT EXISTS (
				SELECT FROM recovery_checks AS c JOIN label_intents AS i USING (intent_id)
				WHERE c.result IN ('live', 'voided') AND c.recovery_id = r.recovery_id
					AND i.finished_at IS NULL AND i.settled_by IS DISTINCT FROM 'person'
			))
			RETURNING recovery_id, lost_since
		)
		SELECT min(lost_since) FROM reported
		WHERE NOT EXISTS (SELECT FROM recoveries AS later WHERE later.recovery_id > reported.recovery_id AND NOT later.witnessed)`,
		reportWithin).Scan(&lostSince)
	if err != nil || lostSince == nil {
		return 0, err
	}
	return 1, lineage.RaiseSold(ctx, tx, *lostSince)
}

// stopAsking ends the questions of a restart once enough new orders have been accepted.
func (p Planner) stopAsking(ctx context.Context) error {
	_, err := p.Txn.DB.Exec(ctx, `
		UPDATE unconfirmed_restart SET ask_until = now()
		WHERE ask_until = 'infinity' AND started_at < (SELECT created_at FROM label_intents ORDER BY intent_id DESC OFFSET $1 LIMIT 1)`,
		ordersToAskAbout-1)
	return err
}
