package accept

import (
	"context"
	"slices"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/outbox/internal/txn"
)

// Check returns the answers that one caller's submissions would get if each round were accepted after the one before. It inserts them
// as [Service.Accept] does and rolls back, so the same constraints decide and nothing is stored. No round may be empty.
func (s *Service) Check(ctx context.Context, rounds ...[]Submission) ([]Answer, error) {
	if len(rounds) == 0 {
		return nil, nil
	}
	orders, own := make([][]order, len(rounds)), map[uuid.UUID]bool{}
	for i, round := range rounds {
		for _, sub := range round {
			o, err := newOrder(sub, s.cfg.Now())
			if err != nil {
				return nil, err
			}
			o.rolledBack = true
			orders[i], own[o.intentID] = append(orders[i], o), true
		}
	}
	answers, err := s.insertAndRollBack(ctx, orders)
	if err != nil {
		return nil, txn.ReadError("check", err)
	}
	for i, sub := range slices.Concat(rounds...) {
		if answers[i], err = s.resolveArchived(ctx, answers[i], sub); err != nil {
			return nil, err
		}
		if a := &answers[i]; own[a.IntentID] {
			a.IntentID, a.SameBatch = uuid.Nil(), a.Kind != Accepted
		}
	}
	return answers, nil
}

func (s *Service) insertAndRollBack(ctx context.Context, rounds [][]order) (answers []Answer, err error) {
	release, err := s.cfg.Checks.Acquire(ctx, rounds[0][0].CallerID)
	if err != nil {
		return nil, err
	}
	defer release()
	err = s.cfg.Txn.Rehearse(ctx, func(ctx context.Context, tx pgx.Tx) error {
		for _, orders := range rounds {
			decided, err := s.insert(ctx, tx, orders)
			if err != nil {
				return err
			}
			answers = append(answers, decided...)
		}
		return nil
	})
	if changedMeanwhile(err) {
		err = txn.Transient(err)
	}
	return answers, err
}
