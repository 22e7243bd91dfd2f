package intent

import (
	"context"
	"fmt"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
)

// inReview selects the id and reason of the intents at account $1 that need manual review for one of the reasons $2.
//
// It leaves out those that were tried recently, so that an intent cannot go back and forth between a job and manual
// review. The interval is 10% of the intent's age, and at least five minutes.
//
// It also leaves out an intent without calls left if an earlier release saw a sale but did not set unreadable, because a job
// would end that intent as unsold.
const inReview = `
	SELECT i.intent_id, latest.reason
	FROM label_intents AS i
	CROSS JOIN LATERAL (
		SELECT c.reason FROM carrier_calls AS c
		WHERE c.intent_id = i.intent_id AND c.kind <> 'void' AND c.outcome <> 'cancel_requested'
		ORDER BY c.call_id + 0 DESC LIMIT 1
	) AS latest
	WHERE i.settled_by = 'person' AND i.carrier = $1 AND latest.reason = ANY ($2)
		AND NOT (
			latest.reason IN ('` + string(machine.ChargeableCallsSpent) + `', '` + string(machine.AttemptsSpent) + `') AND NOT i.unreadable
			AND EXISTS (
				SELECT FROM carrier_calls AS c
				WHERE c.intent_id = i.intent_id AND c.kind = 'buy'
					AND (c.reason = '` + string(machine.SoldBefore) + `' OR c.tracking_no <> '' OR c.carrier_label_id <> '')
			)
		)
		AND NOT EXISTS (SELECT FROM intent_searches AS s WHERE s.intent_id = i.intent_id AND s.calls = i.calls AND s.next_at IS NOT NULL)
		AND NOT EXISTS (
			SELECT FROM carrier_calls AS c
			WHERE c.intent_id = i.intent_id AND c.recorded_at > now() - greatest(interval '5 minutes', (now() - i.created_at) / 10)
				AND (c.reason = '` + string(machine.ReviewEnded) + `' OR c.reason = latest.reason AND c.reason = '` + string(machine.LookupFailed) + `')
		)`

// InReview lists an account's intents that need manual review for one of the reasons, and are due to be decided again.
func (s *Store) InReview(ctx context.Context, account string, reasons []machine.Reason) ([]uuid.UUID, error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	rows, _ := s.cfg.Txn.DB.Query(ctx, `SELECT intent_id FROM (`+inReview+`) AS r`, account, reasons)
	ids, err := pgx.CollectRows(rows, pgx.RowTo[uuid.UUID])
	return ids, txn.ReadError("list of manual reviews", err)
}

// ReviewReasons is [Store.InReview] for intents whose keys are locked, and returns the reason of each.
func ReviewReasons(ctx context.Context, tx pgx.Tx, ids []uuid.UUID, account string, reasons []machine.Reason) (map[uuid.UUID]machine.Reason, error) {
	why := map[uuid.UUID]machine.Reason{}
	var id uuid.UUID
	var reason machine.Reason
	rows, _ := tx.Query(ctx, inReview+` AND i.intent_id = ANY ($3)`, account, reasons, ids)
	_, err := pgx.ForEachRow(rows, []any{&id, &reason}, func() error {
		why[id] = reason
		return nil
	})
	return why, err
}

// Resume stores results that end a manual review, and gives their intents a job. tx must have locked their keys.
func (s *Store) Resume(ctx context.Context, tx pgx.Tx, results []Result) error {
	if len(results) == 0 {
		return nil
	}
	if err := s.ConcludeLocked(ctx, tx, results...); err != nil {
		return fmt.Errorf("ending manual reviews: %w", err)
	}
	return jobs.Insert(ctx, tx, s.cfg.River, columns.Values(results, func(r *Result) jobs.BuyLabel {
		return jobs.BuyLabel{IntentID: r.Lease.IntentID, Carrier: r.Order.Carrier}
	}))
}
