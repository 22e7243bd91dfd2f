package evaluate

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// Upgrade evaluates the carriers that a release without allocations has evaluated last, or whose findings it has
// marked as credited. A dry run needs that first, because it cannot store their allocations.
func (s Service) Upgrade(ctx context.Context) error {
	session, err := Open(ctx, s.Config, Keep)
	if err != nil {
		return err
	}
	rows, _ := session.db.Query(ctx, `
		SELECT carrier FROM invoice_totals WHERE recorded_cents IS NULL
		UNION
		SELECT carrier FROM findings f WHERE `+record.CreditedWithoutAmount)
	names, err := pgx.CollectRows(rows, pgx.RowTo[string])
	session.Close(ctx)
	for _, name := range names {
		if err := s.Refresh(ctx, name); err != nil && !errors.Is(err, ErrNeverRun) {
			return fmt.Errorf("updating %s after the upgrade: %w", name, err)
		}
	}
	return err
}

// upgrade converts what a release without allocations has stored: it fixes the offsets that its payments relied on,
// and gives an amount to each finding that it marked as credited. That needs the credits, and so an evaluation of its own.
func (s *Session) upgrade(ctx context.Context, r Request) error {
	if s.mode != Keep {
		return nil
	}
	err := s.FixEarlierPayments(ctx, r.Carrier, Actor)
	if err != nil {
		return err
	}
	if ids, err := s.CreditedWithoutAmount(ctx, r.Carrier); err != nil || len(ids) == 0 {
		return err
	}
	r.Progress, r.OnBalance = nil, nil
	outcome, err := s.evaluate(ctx, r, func(reconcile.Finding) error { return nil })
	if err != nil || outcome.LookBack {
		return err
	}
	return s.AllocateEarlierCredits(ctx, r.Carrier, Actor)
}
