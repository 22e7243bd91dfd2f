package outbox

import (
	"context"
	"time"

	"waybill/carrier"
)

// Ring enqueues jobs for unfinished work.
//
// Deprecated: Use [Outbox.RequeueOrphans].
func (o *Outbox) Ring(ctx context.Context) (int, error) { return o.RequeueOrphans(ctx) }

// RingForEvents enqueues due webhook deliveries.
//
// Deprecated: Use [Outbox.RequeueEvents].
func (o *Outbox) RingForEvents(ctx context.Context) error { return o.RequeueEvents(ctx) }

// Gate admits one worker's calls to an account, after the dispatcher has. If it also has a method
// Down() bool, orders with fallbacks move on while that returns true.
type Gate interface {
	// Enter asks for permission to call. If done is nil, wait says when to ask again. Otherwise done
	// must be called with the outcome, or with "" if no purchase was sent.
	Enter() (done func(carrier.Outcome), wait time.Duration)
}

func (a Account) enterGate() (done func(carrier.Outcome), wait time.Duration) {
	if a.Gate == nil {
		return func(carrier.Outcome) {}, 0
	}
	return a.Gate.Enter()
}

func (a Account) gateDown() bool {
	breaker, ok := a.Gate.(interface{ Down() bool })
	return ok && breaker.Down()
}
