package jobs

import (
	"context"
	"fmt"

	"waybill/internal/bykey"
	"waybill/internal/jobqueue"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/txn"
)

// CountUrgent counts the jobs at the head of a queue that must not wait, up to limit. Those are the orders whose caller is
// waiting, and the purchases that the dispatcher has released to the front.
func CountUrgent(ctx context.Context, runner txn.Runner, queue string, limit int) (n int, err error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	db := runner.ByKey()
	db.Also = bykey.NoBitmaps
	lanes := jobqueue.Ranges([]jobqueue.Lane{
		{Queue: queue, Priority: int16(policy.High), Front: true},
		{Queue: queue, Priority: int16(policy.High)},
		{Queue: queue, Priority: int16(policy.Normal), Front: true},
	}, jobqueue.PositionsIn(ctx), limit)
	err = db.QueryRow(ctx, `
		SELECT count(*) FROM `+lanes.As("lane")+`, LATERAL (
			SELECT FROM river_job WHERE `+jobqueue.InLane+` AND scheduled_at <= now() ORDER BY scheduled_at LIMIT $1
		) AS urgent`, lanes.Args()...).Scan(&n)
	if err != nil {
		return 0, fmt.Errorf("looking for urgent jobs: %w", err)
	}
	return min(n, limit), nil
}
