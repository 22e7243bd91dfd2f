package apicore

import (
	"context"
	"io"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"waybill/outbox/problem"
)

// Bodies are limited by size class, so that large ones cannot keep small ones out.
const (
	smallBody  = 8 << 10   // an ordinary order
	mediumBody = 128 << 10 // the largest order, or a small batch
)

// The bytes that may be in use at once. Decoding a byte can take more than ten bytes of memory.
const (
	// receivedMedium and receivedLarge limit the bodies as they were sent. Both apply to the same total, so the
	// difference is reserved for medium bodies. Small bodies are not counted.
	receivedMedium = 28 << 20
	receivedLarge  = 20 << 20

	// These limit the bodies that are being decoded or stored, after decompression.
	decodingSmall  = 2 << 20
	decodingMedium = 1 << 20
	decodingLarge  = 5 << 20
)

// budget bounds the memory that request bodies take together.
//
// A body is received first, and only then waits for its turn to be decoded. It cannot wait unread, because its data
// would fill the flow-control window of an HTTP/2 connection and so block the connection's other requests.
type budget struct {
	received             atomic.Int64
	small, medium, large *semaphore.Weighted
}

func newBudget() *budget {
	return &budget{
		small: semaphore.NewWeighted(decodingSmall), medium: semaphore.NewWeighted(decodingMedium), large: semaphore.NewWeighted(decodingLarge),
	}
}

// Reservation is one body's share of the memory for request bodies. It is not safe for concurrent use.
type Reservation struct {
	budget   *budget
	received int64
	class    *semaphore.Weighted
	decoding int64
}

// Release returns the share. Call it once the request is decoded and any orders are stored, and before waiting for
// a carrier. It may be repeated, and it accepts nil.
func (r *Reservation) Release() {
	if r == nil {
		return
	}
	if r.received > 0 {
		r.budget.received.Add(-r.received)
	}
	if r.class != nil {
		r.class.Release(r.decoding)
	}
	r.received, r.class = 0, nil
}

// receive counts the first size bytes of a body. It reports whether there is room for them.
//
// A body that is refused returns its share in the same step. Otherwise bodies that arrive side by side would all
// find the budget full, and none would be served.
func (r *Reservation) receive(size int64) bool {
	if size <= smallBody {
		return true
	}
	for {
		before := r.budget.received.Load()
		others, held := before-r.received, size
		if total := others + size; total > receivedLarge && (size > mediumBody || total > receivedMedium) {
			held = 0
		}
		if r.budget.received.CompareAndSwap(before, others+held) {
			r.received = held
			return held > 0
		}
	}
}

// awaitDecoding waits until size bytes may be decoded. Bodies of one class take their turns in order of arrival.
func (r *Reservation) awaitDecoding(ctx context.Context, size int64, deadline time.Time) error {
	class := r.budget.large
	if size <= smallBody {
		class = r.budget.small
	} else if size <= mediumBody {
		class = r.budget.medium
	}
	if !class.TryAcquire(size) {
		ctx, cancel := context.WithDeadline(ctx, deadline)
		defer cancel()
		if err := class.Acquire(ctx, size); err != nil {
			return tooManyBodies().Because(err)
		}
	}
	r.class, r.decoding = class, size
	return nil
}

func tooManyBodies() *problem.Error {
	return problem.Refuse(problem.Overloaded, "Too many requests of this size are in progress. Nothing was stored. Retry the request unchanged.")
}

// countedBody charges a body to a reservation as it arrives, so a slow sender holds only what it has sent.
type countedBody struct {
	io.Reader

	reservation *Reservation
	size        int64
}

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.Reader.Read(p)
	if b.size += int64(n); n > 0 && !b.reservation.receive(b.size) {
		return 0, tooManyBodies()
	}
	return n, err
}
