package stop

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// unsentLifetime is how long the stop of an order that has never been sent is kept. It exceeds any outage of a caller's queue.
const unsentLifetime = "90 days"

const sweepBatch = 1000

// Sweep deletes a batch of expired stops, and returns how many it has examined. A stop whose order has been sent meanwhile no longer
// expires. It stays beside the order's record, which archiving keeps too.
func (s Service) Sweep(ctx context.Context) (n int, err error) {
	err = s.Txn.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		return tx.QueryRow(ctx, `
			WITH due AS (
				SELECT ctid, EXISTS (
					SELECT FROM all_intents AS i
					WHERE (i.order_id = numeric_id OR i.order_text = s.order_name AND i.shop = s.shop) AND i.caller_id || '' = s.caller_id OFFSET 0
				) AS sent
				FROM order_stops AS s WHERE expires_at < now() ORDER BY expires_at LIMIT $1 FOR UPDATE SKIP LOCKED
			), kept AS (
				UPDATE order_stops SET expires_at = NULL WHERE ctid = ANY (ARRAY(SELECT ctid FROM due WHERE sent))
			), deleted AS (
				DELETE FROM order_stops WHERE ctid = ANY (ARRAY(SELECT ctid FROM due WHERE NOT sent))
			)
			SELECT count(*) FROM due`, sweepBatch).Scan(&n)
	})
	if err != nil {
		return 0, fmt.Errorf("sweeping expired stops: %w", err)
	}
	return n, nil
}
