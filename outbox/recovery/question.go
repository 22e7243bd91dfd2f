package recovery

import (
	"context"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/outbox/jobs"
	"waybill/storage/lineage"
)

const (
	// questionPatience is how long a question waits for its account. One that no worker could take up in that time is still sent,
	// with lateTimeout.
	questionPatience = 15 * time.Second
	lateTimeout      = 2 * time.Second

	// questionExpiry is when an order stops waiting in any case. It leaves time to revive the job of a worker that has died.
	questionExpiry = 10 * time.Minute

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

// questionSinceSQL is the earliest time at which the label that a question asks for can have been bought.
const questionSinceSQL = `least(
	(SELECT lost_since FROM unconfirmed_restart WHERE i.created_at < ask_until),
	(SELECT ` + sinceSQL + ` FROM recoveries AS r WHERE ended_at IS NULL))`

// unaskedSQL is [Standing.Unasked]. An order that is known to have, or may have, an earlier label is not asked about, because
// finding that label would prove no loss.
const unaskedSQL = `CASE WHEN ` + doubtSQL + ` > coalesce(loss.began_at, '-infinity') THEN NOT EXISTS (
	SELECT FROM recovery_checks AS c WHERE c.intent_id = i.intent_id AND c.recovery_id IS NULL AND c.due_at >= ` + doubtSQL + `
	UNION ALL SELECT FROM risked_calls AS risk WHERE risk.intent_id = i.intent_id
	UNION ALL SELECT FROM carrier_calls AS c WHERE c.intent_id = i.intent_id AND coalesce(c.tracking_no, c.carrier_label_id) IS NOT NULL
) ELSE false END`

// unreportedSQL is true for a recovery r that a carrier's label has begun, until the loss has been reported to the lineage.
const unreportedSQL = `r.witnessed AND NOT r.prepared`

// Questions collects the orders of a transaction that ask the carriers for their label before they buy it.
type Questions struct {
	// Jobs must be inserted in the transaction that sends the batch.
	Jobs []jobs.CheckLabel

	rows []question
}

type question struct {
	id, intentID uuid.UUID
	account      Account
}

// Add asks each of the accounts about an intent whose key is locked.
func (q *Questions) Add(intentID uuid.UUID, accounts []Account) {
	for _, a := range accounts {
		id := uuid.NewV7()
		q.rows, q.Jobs = append(q.rows, question{id, intentID, a}), append(q.Jobs, jobs.CheckLabel{CheckID: id, Carrier: a.Name})
	}
}

// Queue stores the questions.
func (q *Questions) Queue(batch *pgx.Batch) {
	if len(q.rows) == 0 {
		return
	}
	t := columns.Unnest(q.rows,
		columns.Of("check_id", "uuid", func(q *question) uuid.UUID { return q.id }),
		columns.Of("intent_id", "uuid", func(q *question) uuid.UUID { return q.intentID }),
		columns.Of("carrier", "text", func(q *question) string { return q.account.Name }),
		columns.Of("account", "text", func(q *question) string { return q.account.Number }))
	batch.Queue(`
		INSERT INTO recovery_checks (`+t.Names()+`, label_version, reference, due_at, expires_at, brief)
		SELECT t.*, i.label_version, i.reference, now(), now() + `+t.Param(questionExpiry)+`::interval, true
		FROM `+t.As("t")+`
		CROSS JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1) AS i`, t.Args()...)
}

// recoverMatch hands a question that has found a label to a recovery, which from then on concerns its order. That is the latest
// recovery since the restart. If there is none, the label has revealed the loss, and begins a recovery that has ended before
// any order was accepted. Such a recovery concerns only the orders whose label has been found.
func recoverMatch(ctx context.Context, tx pgx.Tx, checkID uuid.UUID) error {
	batch := &pgx.Batch{}
	batch.Queue(`SELECT FROM unconfirmed_restart FOR UPDATE`) // Concurrent matches share one recovery.
	batch.Queue(`
		WITH latest AS (
			SELECT r.recovery_id FROM recoveries AS r, recovery_checks AS c JOIN label_intents AS i USING (intent_id)
			WHERE c.check_id = $1 AND r.recovery_id > coalesce(i.recovery_id, 0) AND r.began_at >= `+doubtSQL+`
			ORDER BY r.recovery_id DESC LIMIT 1
		), begun AS (
			INSERT INTO recoveries (witnessed, lost_since, began_by, began_why, ended_at, ended_by, ended_why)
			SELECT true, least(now(), (SELECT lost_since FROM unconfirmed_restart)), '', '', 'epoch', '', '' WHERE NOT EXISTS (SELECT FROM latest)
			RETURNING recovery_id
		), reported_again AS (
			UPDATE recoveries SET prepared = false WHERE witnessed AND recovery_id IN (TABLE latest)
		)
		UPDATE recovery_checks SET recovery_id = (TABLE latest UNION ALL TABLE begun) WHERE check_id = $1`, checkID)
	return tx.SendBatch(ctx, batch).Close()
}

// report stops all work for a loss that a carrier has revealed, once the labels that were found are stored.
func (Planner) report(ctx context.Context, tx pgx.Tx) (int, error) {
	var lostSince *time.Time
	err := tx.QueryRow(ctx, `
		WITH reported AS (
			UPDATE recoveries AS r SET prepared = true
			WHERE `+unreportedSQL+` AND (r.began_at < now() - $1::interval OR NOT EXISTS (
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

// deleteQuestions deletes the questions of the orders that have finished.
func (Planner) deleteQuestions(ctx context.Context, tx pgx.Tx) (int, error) {
	tag, err := tx.Exec(ctx, `
		DELETE FROM recovery_checks WHERE check_id = ANY (ARRAY(
			SELECT check_id FROM recovery_checks AS c
			WHERE recovery_id IS NULL AND (SELECT finished_at IS NULL FROM label_intents AS i WHERE i.intent_id = c.intent_id) IS NOT TRUE
			LIMIT $1 FOR UPDATE SKIP LOCKED
		))`, wakeBatch)
	return int(tag.RowsAffected()), err
}
