package search

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/machine"
)

// riskLock is the first key of the advisory locks that serialise each account's daily limit.
const riskLock = 0x7269736b

// priceRisk returns the estimated price of the intent's open call, and whether the account's daily limit covers it. The
// answer holds until the transaction ends.
//
// Without a quote, the estimate is the highest price per piece among the caller's recent labels of the same service. Without
// those, it is 10% of the limit.
func priceRisk(ctx context.Context, tx pgx.Tx, s *state, r result) (cents int64, affordable bool, err error) {
	var recent, risked int64
	batch := &pgx.Batch{}
	batch.Queue(`SELECT pg_advisory_xact_lock($1, hashtext($2))`, riskLock, s.carrier)
	batch.Queue(`
		SELECT
			(
				SELECT coalesce(max(l.cost_cents / l.pieces), 0)
				FROM (SELECT * FROM labels WHERE caller_id = $2 ORDER BY bought_at DESC LIMIT 1000) AS l
				WHERE l.carrier = $1 AND l.service = $3
			),
			(
				SELECT coalesce(sum(cents), 0)::bigint FROM risked_calls
				WHERE carrier = $1
					AND risked_at >= date_trunc('day', now(), coalesce((SELECT limit_time_zone FROM carrier_accounts WHERE carrier = $1), 'UTC'))
			)`, s.carrier, s.caller, r.ship.Service,
	).QueryRow(func(row pgx.Row) error { return row.Scan(&recent, &risked) })
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return 0, false, fmt.Errorf("reading today's risked calls: %w", err)
	}
	limit := s.ShipAnyway.DailyLimitCents
	cents = cmp.Or(r.quote, recent*int64(r.ship.PieceCount()), max(1, limit/10))
	return cents, risked+cents <= limit, nil
}

// recordRisk stores the call that is about to be closed without proof, and begins the pursuit of its label.
func recordRisk(ctx context.Context, tx pgx.Tx, s *state, service string, cents int64) error {
	_, err := tx.Exec(ctx, `
		INSERT INTO risked_calls (intent_id, call_no, carrier, account, reference, service, key_generation, cents, next_at)
		SELECT $1, coalesce(max(call_no), 0) + 1, $2, $3, $4, $5, $6, $7, now() + $8::interval FROM risked_calls WHERE intent_id = $1`,
		s.intentID, s.carrier, s.account, s.reference, service, s.generation, cents, minPursuitWait)
	return err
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
