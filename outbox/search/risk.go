package search

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/machine"
	"waybill/outbox/settle"
)

// riskLock is the first key of the advisory locks that serialise each account's daily limit.
const riskLock = 0x7269736b

// priceRisk returns the estimated price of the intent's open call, and whether the account's daily limit covers it. The
// answer holds until the transaction ends.
//
// Without a quote, a reservation or a recent price, the estimate is 10% of the limit.
func priceRisk(ctx context.Context, tx pgx.Tx, s *state, r result) (cents int64, affordable bool, err error) {
	var estimate, guess, risked int64
	batch := &pgx.Batch{}
	batch.Queue(`SELECT pg_advisory_xact_lock($1, hashtext($2))`, riskLock, s.carrier)
	batch.Queue(`
		SELECT
			(SELECT `+settle.OpenCallPriceSQL+` FROM label_intents AS i WHERE i.intent_id = $2),
			coalesce((SELECT daily_limit_cents / $3 FROM carrier_accounts WHERE carrier = $1), 0),
			(
				SELECT coalesce(sum(cents), 0)::bigint FROM risked_calls
				WHERE carrier = $1 AND accepted_by = 'account'
					AND risked_at >= date_trunc('day', now(), coalesce((SELECT limit_time_zone FROM carrier_accounts WHERE carrier = $1), 'UTC'))
			)`, s.carrier, s.intentID, policy.UnpricedShare,
	).QueryRow(func(row pgx.Row) error { return row.Scan(&estimate, &guess, &risked) })
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return 0, false, fmt.Errorf("reading today's risked calls: %w", err)
	}
	limit := s.ShipAnyway.DailyLimitCents
	if estimate == guess && risked+guess > limit { // A share of a large spend limit is no price, and must not stop the order.
		estimate = 0
	}
	cents = cmp.Or(r.quote, estimate, max(1, limit/10))
	return cents, risked+cents <= limit, nil
}

// ResumeSpent gives one more search to the intents whose searches were used up at an account that now ships anyway, or had
// reached its daily limit. Each intent gets at most one a day.
func (w *Searcher) ResumeSpent(ctx context.Context) error {
	var accounts []string
	for name, setting := range w.store.ShipAnyway {
		if setting.DailyLimitCents > 0 {
			accounts = append(accounts, name)
		}
	}
	if len(accounts) == 0 {
		return nil
	}
	return w.store.Txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		_, err := tx.Exec(ctx, `
			UPDATE intent_searches AS s SET next_at = now()
			FROM label_intents AS i, LATERAL (
				SELECT c.reason, c.recorded_at FROM carrier_calls AS c WHERE c.intent_id = i.intent_id ORDER BY c.call_id + 0 DESC LIMIT 1
			) AS latest
			WHERE i.settled_by = 'person' AND i.carrier = ANY ($1) AND s.intent_id = i.intent_id AND s.calls = i.calls AND s.next_at IS NULL
				AND latest.reason = $2 AND latest.recorded_at < now() - interval '1 day'`, accounts, string(machine.SearchesSpent))
		return err
	})
}
