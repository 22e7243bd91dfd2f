package admission

import (
	"context"
	"fmt"

	"waybill/internal/connlimit"
	"waybill/outbox/internal/txn"
	"waybill/outbox/problem"
)

// ConnLimiter gives callers the slots of one class of a pool's limiter.
type ConnLimiter struct {
	Pool  *connlimit.Limiter
	Class connlimit.Class
}

// Acquire waits for a slot. The returned function releases it.
func (l *ConnLimiter) Acquire(ctx context.Context, callerID string) (leave func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	if leave, err = l.Pool.Acquire(ctx, l.Class, callerID); err != nil {
		return nil, fmt.Errorf("%w: waiting for other requests: %w", problem.ErrUnavailable, err)
	}
	return leave, nil
}

// Limit returns the total number of slots.
func (l *ConnLimiter) Limit() int64 { return l.Pool.PerClass() }
