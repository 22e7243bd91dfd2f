package grpcapi

import (
	"context"

	"golang.org/x/sync/semaphore"

	"waybill/order"
)

const (
	// decodedElements limits the elements of all decoded requests together to those of one largest batch. The limit
	// on bytes does not do that, because a request can have that many elements in an eighth of the bytes.
	decodedElements = order.MaxBatchBody / bytesPerElement

	// freeElements is above the number in any valid order, so that a single order never waits for a batch.
	freeElements = 512
)

// elementShare is one request's share of decodedElements. It is held only while computing, so no wait is long.
type elementShare struct {
	from *semaphore.Weighted
	n    int64
}

func (s *elementShare) acquire(ctx context.Context, from *semaphore.Weighted, elements int) {
	if elements > freeElements {
		s.from, s.n = from, int64(elements)
		_ = from.Acquire(context.WithoutCancel(ctx), s.n) // It fails only when its context ends.
	}
}

// release may be repeated.
func (s *elementShare) release() {
	if s.n > 0 {
		s.from.Release(s.n)
		s.n = 0
	}
}
