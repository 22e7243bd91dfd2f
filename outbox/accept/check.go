package accept

import (
	"context"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/txn"
)

// Check returns the answers that one caller's submissions would get if they were accepted together, and stores nothing. It inserts
// them as [Service.Accept] does and rolls back, so the same constraints decide. Of two submissions for one parcel, the first wins.
func (s *Service) Check(ctx context.Context, subs []Submission) ([]Answer, error) {
	if len(subs) == 0 {
		return nil, nil
	}
	orders, own := make([]order, len(subs)), make(map[uuid.UUID]bool, len(subs))
	for i, sub := range subs {
		o, err := newOrder(sub, s.cfg.Now())
		if err != nil {
			return nil, err
		}
		o.rolledBack = true
		orders[i], own[o.intentID] = o, true
	}
	answers, err := s.insertAndRollBack(ctx, orders)
	if err != nil {
		return nil, txn.ReadError("check", err)
	}
	for i := range answers {
		if answers[i], err = s.resolveArchived(ctx, answers[i], subs[i]); err != nil {
			return nil, err
		}
		if a := &answers[i]; own[a.IntentID] {
			a.IntentID, a.SameBatch = uuid.Nil(), a.Kind != Accepted
		}
	}
	return answers, nil
}

func (s *Service) insertAndRollBack(ctx context.Context, orders []order) (answers []Answer, err error) {
	release, err := s.cfg.Checks.Acquire(ctx, orders[0].CallerID)
	if err != nil {
		return nil, err
	}
	defer release()
	err = s.cfg.Txn.Rehearse(ctx, func(ctx context.Context, tx pgx.Tx) (err error) {
		answers, err = s.insert(ctx, tx, orders)
		return err
	})
	if changedMeanwhile(err) {
		err = txn.Transient(err)
	}
	return answers, err
}
