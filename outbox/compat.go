package outbox

import (
	"context"

	"waybill/outbox/internal/purchase"
)

// Ring enqueues jobs for unfinished work.
//
// Deprecated: Use [Outbox.RequeueOrphans].
func (o *Outbox) Ring(ctx context.Context) (int, error) { return o.RequeueOrphans(ctx) }

// RingForEvents enqueues due webhook deliveries.
//
// Deprecated: Use [Outbox.RequeueEvents].
func (o *Outbox) RingForEvents(ctx context.Context) error { return o.RequeueEvents(ctx) }

// Gate limits one worker's calls to an account, after the dispatcher has allowed them. See [Account].
type Gate = purchase.Gate
