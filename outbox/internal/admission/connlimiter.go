package admission

import (
	"context"
	"fmt"
	"sync"

	"golang.org/x/sync/semaphore"

	"waybill/outbox/internal/txn"
)

// ConnLimiter caps the connections that slow queries may hold, in total and per caller.
type ConnLimiter struct {
	limit    int64
	all      *semaphore.Weighted
	byCaller sync.Map // of *semaphore.Weighted; there are no more than callers
}

// NewConnLimiter returns a limiter with the given number of slots, and at least one.
func NewConnLimiter(most int32) *ConnLimiter {
	t := &ConnLimiter{limit: max(int64(most), 1)}
	t.all = semaphore.NewWeighted(t.limit)
	return t
}

// Acquire waits for a slot. The returned function releases it.
func (t *ConnLimiter) Acquire(ctx context.Context, callerID string) (leave func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	known, _ := t.byCaller.LoadOrStore(callerID, semaphore.NewWeighted(max(t.limit-1, 1)))
	own := known.(*semaphore.Weighted)
	if err := own.Acquire(ctx, 1); err != nil {
		return nil, fmt.Errorf("%w: waiting for the caller's other requests: %w", txn.ErrUnavailable, err)
	}
	if err := t.all.Acquire(ctx, 1); err != nil {
		own.Release(1)
		return nil, fmt.Errorf("%w: waiting for other callers: %w", txn.ErrUnavailable, err)
	}
	return func() { t.all.Release(1); own.Release(1) }, nil
}

// Limit returns the total number of slots.
func (t *ConnLimiter) Limit() int64 { return t.limit }
