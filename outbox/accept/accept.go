package accept

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/internal/fault"
	"waybill/internal/groupcommit"
	"waybill/internal/tracing"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/problem"
	"waybill/outbox/recovery"
)

// Accept commits the idempotency key, the intent and the job of a submission together. If the key or the parcel is
// taken, it stores nothing and returns the status of the existing intent. It is always safe to repeat. After
// ErrOverloaded, nothing was stored. After [problem.ErrUnavailable] or the end of ctx, repeat the call to learn the result.
func (s *Service) Accept(ctx context.Context, sub Submission) (Answer, error) {
	if !s.Admission.Enter(sub.CallerID) {
		return Answer{}, ErrOverloaded
	}
	queued := false
	defer func() {
		if !queued { // A queued order keeps its place until its batch ends, even if the caller stops waiting.
			s.Admission.Leave(sub.CallerID)
		}
	}()
	o, err := newOrder(sub, s.cfg.Now())
	if err != nil {
		return Answer{}, err
	}
	if err := fault.Point(ctx, "accept", "before_queue"); err != nil {
		return Answer{}, err
	}
	// A commit may wait for its standby for longer than a caller should.
	waiting, cancel := context.WithTimeout(ctx, s.cfg.Txn.Patience+txn.Timeout)
	defer cancel()
	waiting, span := tracing.Start(waiting, "commit intent")
	o.traceParent = tracing.Parent(waiting)
	if o.class() == policy.High {
		waiting = groupcommit.WithUrgency(waiting, groupcommit.Immediate)
	}
	answer, err := s.batches.TryDo(waiting, o) // Concurrent orders reach commit as one batch.
	span.Failed(err != nil).End("waybill.intent_id", answer.IntentID.String(), "waybill.result", string(answer.Kind))
	queued = !errors.Is(err, groupcommit.ErrFull) && !errors.Is(err, groupcommit.ErrClosed)
	switch {
	case errors.Is(err, groupcommit.ErrFull):
		return Answer{}, ErrOverloaded
	case errors.Is(err, groupcommit.ErrClosed), errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil:
		return Answer{}, problem.ErrUnavailable
	case err != nil:
		return Answer{}, fmt.Errorf("accepting label intent %s: %w", o.intentID, err)
	}
	if answer, err = s.finish(ctx, answer, sub); err != nil {
		return Answer{}, err
	}
	return answer, fault.Point(ctx, "accept", "before_answer")
}

// commit is the transaction of [Service.Accept].
func (s *Service) commit(ctx context.Context, orders []order) (answers []Answer, err error) {
	var conflicts int
	err = s.cfg.Txn.ForBatches().InTx(ctx, "accept", func(ctx context.Context, tx pgx.Tx) (err error) {
		answers, conflicts, err = s.acceptIn(ctx, tx, orders)
		return err
	})
	if err == nil {
		s.cfg.Metrics.FirstSentConflicts.Add(float64(conflicts))
	}
	return answers, err
}

// acceptIn stores orders in tx. It also counts the orders whose time of first sending is proved wrong.
func (s *Service) acceptIn(ctx context.Context, tx pgx.Tx, orders []order) (answers []Answer, conflicts int, err error) {
	if err := s.pressure.Signal(ctx, tx); err != nil {
		return nil, 0, err
	}
	if answers, err = s.insert(ctx, tx, orders); err != nil {
		return nil, 0, err
	}
	conflicts, err = recovery.RecordFirstSent(ctx, tx, statedTimes(orders, answers))
	return answers, conflicts, err
}

// statedTimes returns the times of first sending that new and repeated orders state. A refused order is left out,
// because its time is not that of the intent that it conflicts with.
func statedTimes(orders []order, answers []Answer) (stated []recovery.FirstSent) {
	for i := range orders {
		at, a := orders[i].FirstSentAt, &answers[i]
		if !at.IsZero() && slices.Contains([]AnswerKind{Accepted, InProgress, Doubtful, Final}, a.Kind) {
			stated = append(stated, recovery.FirstSent{IntentID: a.IntentID, At: at, Repeat: a.Kind != Accepted})
		}
	}
	return stated
}

// insert stores the orders whose key and parcel are both free. Unique constraints decide that, so two concurrent
// requests can never both succeed. It locks all keys and then all parcels, each in a fixed order, so that batches
// cannot deadlock.
func (s *Service) insert(ctx context.Context, tx pgx.Tx, orders []order) ([]Answer, error) {
	keyed, err := insertKeys(ctx, tx, orders)
	if err != nil {
		return nil, err
	}
	if err := fault.Point(ctx, "accept", "keys_taken"); err != nil {
		return nil, err
	}
	accepted, stopped, err := insertIntents(ctx, tx, keyed)
	if err != nil {
		return nil, err
	}
	if err := fault.Point(ctx, "accept", "intents_inserted"); err != nil {
		return nil, err
	}
	if err := insertMetadata(ctx, tx, keyed, accepted); err != nil {
		return nil, err
	}
	if err := insertSkipped(ctx, tx, keyed, accepted); err != nil {
		return nil, err
	}
	if err := recordCancellations(ctx, tx, keyed, accepted); err != nil {
		return nil, err
	}
	if err := deleteUnusedKeys(ctx, tx, keyed, accepted); err != nil {
		return nil, err
	}
	purchases := make([]river.InsertManyParams, 0, len(accepted))
	for i := range keyed {
		if o := &keyed[i]; accepted[o.intentID] && !o.rolledBack {
			purchases = append(purchases, river.InsertManyParams{
				Args:       jobs.BuyLabel{IntentID: o.intentID, Carrier: o.Carrier},
				InsertOpts: &river.InsertOpts{Priority: int(o.class())},
			})
		}
	}
	if err := jobs.InsertParams(ctx, tx, s.cfg.River, purchases); err != nil {
		return nil, err
	}
	if err := fault.Point(ctx, "accept", "jobs_inserted"); err != nil {
		return nil, err
	}
	return s.answerAll(ctx, tx, orders, accepted, stopped)
}

// answerAll returns an answer for each order. For one that was not accepted, it reads the intent that has the
// order's key or parcel.
func (s *Service) answerAll(ctx context.Context, tx pgx.Tx, orders []order, accepted, stopped map[uuid.UUID]bool) ([]Answer, error) {
	answers := make([]Answer, len(orders))
	var refused []int
	var queries []statusQuery
	for i := range orders {
		if o := &orders[i]; accepted[o.intentID] {
			answers[i] = Answer{Kind: Accepted, IntentID: o.intentID}
		} else {
			refused = append(refused, i)
			queries = append(queries, statusQuery{key: o.key(), parcel: o.Parcel, pieces: o.Shipment.PieceCount()})
		}
	}
	statuses, err := readStatuses(ctx, tx, queries)
	if err != nil {
		return nil, err
	}
	var free []int
	for n, i := range refused {
		switch existing := statuses[n]; {
		case existing == nil && stopped[orders[i].intentID]:
			answers[i] = Answer{Kind: Stopped}
		case existing == nil:
			free = append(free, i)
		case existing.IntentID == orders[i].intentID: // An earlier try of this transaction has committed.
			answers[i] = Answer{Kind: Accepted, IntentID: existing.IntentID}
		default:
			if answers[i], err = existing.answer(orders[i].Submission); err != nil {
				return nil, err
			}
		}
	}
	return answers, s.insertAgain(ctx, tx, orders, free, answers)
}

// insertAgain retries the orders at the given indexes. Each shares its key with an earlier order of the batch that
// was refused, so the key is free again. Every round decides at least one order per key.
func (s *Service) insertAgain(ctx context.Context, tx pgx.Tx, orders []order, indexes []int, answers []Answer) error {
	if len(indexes) == 0 {
		return nil
	}
	if len(indexes) == len(orders) {
		return fmt.Errorf("%w: label intent %s: neither its key nor its parcel is taken", txn.ErrBroken, orders[0].intentID)
	}
	again := make([]order, len(indexes))
	for n, i := range indexes {
		again[n] = orders[i]
	}
	decided, err := s.insert(ctx, tx, again)
	for n, answer := range decided {
		answers[indexes[n]] = answer
	}
	return err
}
