package accept

import (
	"context"
	"fmt"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/internal/groupcommit"
	"waybill/outbox/internal/txn"
	"waybill/outbox/internal/waiters"
	"waybill/outbox/problem"
	"waybill/outbox/query"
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
		return Answer{}, fmt.Errorf("%w: waiting for label intent %s: %w", problem.ErrUnavailable, id, err)
	}
	return answer, nil
}

// read returns the current results of intents. Most are read when they have just ended, so it first tries their saved
// responses, which cost a fraction of a full status.
func (w *Waiter) read(ctx context.Context, ids []uuid.UUID) ([]Answer, error) {
	answers := make(map[uuid.UUID]Answer, len(ids))
	if err := w.txn.Read(ctx, func(rows pgx.Rows) error { return scanSaved(rows, answers) }, savedByID, ids); err != nil {
		return nil, fmt.Errorf("reading the responses of %d intents: %w", len(ids), err)
	}
	others := slices.DeleteFunc(slices.Clone(ids), func(id uuid.UUID) bool { return answers[id].Kind == Final })
	found := make([]*status, len(others))
	if len(others) > 0 {
		if err := w.txn.Read(ctx, func(rows pgx.Rows) error { return scanStatuses(rows, found, false) }, statusByID, others); err != nil {
			return nil, fmt.Errorf("reading the results of %d intents: %w", len(others), err)
		}
	}
	for _, s := range found {
		if s == nil {
			continue
		}
		answer, err := s.current()
		if err != nil {
			return nil, err
		}
		answers[s.IntentID] = answer
	}
	return columns.Values(ids, func(id *uuid.UUID) Answer { return answers[*id] }), nil
}

// savedByID selects the saved responses of those intents that are final and still have their key.
const savedByID = `
	SELECT i.intent_id, coalesce(i.label_id, ` + query.NilUUID + `), k.response_status, k.response_body
	FROM unnest($1::uuid[]) AS t (intent_id)
	CROSS JOIN LATERAL (SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1) AS i
	CROSS JOIN LATERAL (SELECT * FROM idempotency_keys AS k WHERE k.caller_id = i.caller_id AND k.idem_key = i.idem_key LIMIT 1) AS k
	WHERE i.finished_at IS NOT NULL AND k.response_status IS NOT NULL`

func scanSaved(rows pgx.Rows, into map[uuid.UUID]Answer) error {
	clear(into) // An earlier try may have read rows that a failover has lost.
	a := Answer{Kind: Final}
	_, err := pgx.ForEachRow(rows, []any{&a.IntentID, &a.LabelID, &a.Status, &a.Body}, func() error {
		into[a.IntentID] = a
		return nil
	})
	return err
}

// QueueDepth returns the number of requests whose wait is over, and whose result is about to be read.
func (w *Waiter) QueueDepth() int { return w.reads.Depth() }

// Close reads the queued results and stops. Close the Hub first.
func (w *Waiter) Close(ctx context.Context) error { return w.reads.Close(ctx) }
