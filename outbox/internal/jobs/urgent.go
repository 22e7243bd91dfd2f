package jobs

import (
	"context"
	"fmt"

	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/txn"
)

// CountUrgent counts the jobs at the head of a queue that must not wait, up to limit. Those are the orders whose caller is
// waiting, and the purchases that the dispatcher has released to the [Front].
func CountUrgent(ctx context.Context, runner txn.Runner, queue string, limit int) (n int, err error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	db := runner.ByKey()
	db.Also = `, set_config('enable_bitmapscan', 'off', true)` // A bitmap scan would read the deleted jobs every time.
	err = db.QueryRow(ctx, `
		SELECT count(*) FROM (
			(SELECT FROM river_job WHERE state = 'available' AND queue = $1 AND priority = $2::smallint AND scheduled_at <= now()
				ORDER BY scheduled_at, id LIMIT $4)
			UNION ALL
			(SELECT FROM river_job WHERE state = 'available' AND queue = $1 AND priority = $2::smallint + 1 AND scheduled_at = $3
				ORDER BY id LIMIT $4)
		) AS urgent`, queue, int16(policy.High), Front, limit).Scan(&n)
	if err != nil {
		return 0, fmt.Errorf("looking for urgent jobs: %w", err)
	}
	return min(n, limit), nil
}
