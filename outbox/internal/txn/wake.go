package txn

import (
	"context"
	"slices"
)

// wakeKey is the context key of the queues that a transaction has added jobs to.
type wakeKey struct{}

// Wake tells the workers of a queue about new jobs, once the transaction whose context is ctx has committed.
// It does nothing for any other context. Workers then find the jobs by polling.
func Wake(ctx context.Context, queue string) {
	if queues, ok := ctx.Value(wakeKey{}).(*[]string); ok && !slices.Contains(*queues, queue) {
		*queues = append(*queues, queue)
	}
}
