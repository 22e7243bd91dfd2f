package accept

import (
	"context"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/internal/platform/groupcommit"
	"waybill/outbox/internal/txn"
	"waybill/outbox/internal/waiters"
)

// Waiter lets requests wait for the results of their intents. All requests whose intents end together share one query.
type Waiter struct {
	// Hub wakes the requests. Closing it ends their waits.
	Hub *waiters.Hub[Answer]

	txn   txn.Runner
	reads *groupcommit.Batcher[uuid.UUID, Answer]
}

// NewWaiter starts a Waiter whose queries run on ctx. It sets the functions of hub itself.
func NewWaiter(ctx context.Context, runner txn.Runner, batch groupcommit.Config, hub waiters.Config[Answer]) *Waiter {
	w := &Waiter{txn: runner}
	hub.Read, hub.Ended = w.read, Ended
	w.reads, w.Hub = groupcommit.New(ctx, batch, w.read), waiters.New(ctx, hub)
	return w
}

// Ended reports whether no job will change a result any more.
func Ended(a Answer) bool { return a.Kind == Final || a.needsReview }

// Wait returns the result of an intent once it has ended, or its current result when ctx is done.
func (w *Waiter) Wait(ctx context.Context, last Answer) (Answer, error) {
	if Ended(last) {
		return last, nil
	}
	id := last.IntentID
	ended := w.Hub.Join(id)
	defer w.Hub.Leave(id, ended)
	select {
	case answer := <-ended:
		return answer, nil
	case <-ctx.Done():
	case <-w.Hub.Closing():
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), w.txn.Patience)
	defer cancel()
	answer, err := w.reads.Do(ctx, id)
	if err != nil {
		return Answer{}, fmt.Errorf("%w: waiting for label intent %s: %w", txn.ErrUnavailable, id, err)
	}
	return answer, nil
}

// read returns the current results of intents.
func (w *Waiter) read(ctx context.Context, ids []uuid.UUID) ([]Answer, error) {
	found := make([]*status, len(ids))
	err := w.txn.Read(ctx, func(rows pgx.Rows) error { return scanStatuses(rows, found, false) }, statusByID, ids)
	if err != nil {
		return nil, fmt.Errorf("reading the results of %d intents: %w", len(ids), err)
	}
	answers := make([]Answer, len(ids))
	for i, s := range found {
		if s == nil {
			continue
		}
		if answers[i], err = s.current(); err != nil {
			return nil, err
		}
	}
	return answers, nil
}

// QueueDepth returns the number of requests whose wait is over, and whose result is about to be read.
func (w *Waiter) QueueDepth() int { return w.reads.Depth() }

// Close reads the queued results and stops. Close the Hub first.
func (w *Waiter) Close(ctx context.Context) error { return w.reads.Close(ctx) }
