package store

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// FixEarlierPayments is [Store.FixPayments] for all of a carrier's payments, if a release without allocations has evaluated it last.
func (s *Store) FixEarlierPayments(ctx context.Context, carrierName, actor string) error {
	var earlier bool
	err := s.db.QueryRow(ctx, `SELECT EXISTS (SELECT FROM invoice_totals WHERE carrier = $1 AND recorded_cents IS NULL)`, carrierName).Scan(&earlier)
	if err != nil || !earlier {
		return err
	}
	return s.allocating(ctx, actor, "automatic", nil, func(a allocator) error { return a.fixPayments(ctx, `carrier = $1`, carrierName) })
}

// CreditedWithoutAmount returns the carrier's findings that a release without allocations has marked as credited.
func (s *Store) CreditedWithoutAmount(ctx context.Context, carrierName string) ([]string, error) {
	rows, _ := s.db.Query(ctx, `
		SELECT finding_id FROM findings f WHERE carrier = $1 AND `+record.CreditedWithoutAmount+`
		ORDER BY (SELECT max(change_id) FROM finding_changes c WHERE c.finding_id = f.finding_id), finding_id`, carrierName)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// AllocateEarlierCredits applies [Credit] to the findings of [Store.CreditedWithoutAmount], as of the day of each decision.
// A finding that the credits do not settle needs review again. The carrier's credits must have been evaluated.
func (s *Store) AllocateEarlierCredits(ctx context.Context, carrierName, actor string) error {
	ids, err := s.CreditedWithoutAmount(ctx, carrierName)
	if err != nil {
		return err
	}
	return s.allocating(ctx, actor, "it was marked as credited", ids, func(a allocator) error {
		ids, err := a.CreditedWithoutAmount(ctx, carrierName) // A person may have decided before the lock.
		for i := 0; i < len(ids) && err == nil; i++ {
			err = a.allocateEarlierCredit(ctx, ids[i])
		}
		return err
	})
}

func (a allocator) allocateEarlierCredit(ctx context.Context, id string) error {
	f, history, err := a.Finding(ctx, id)
	if err != nil {
		return err
	}
	var decided invoice.Date
	for _, change := range slices.Backward(history) {
		if change.State != reconcile.CreditedBack {
			if change.State == reconcile.Disputed { // The decision had replaced a dispute, which continues.
				f.DisputedOn = invoice.DateOf(change.At, time.UTC)
				_, err = a.tx.Exec(ctx, `UPDATE findings SET disputed_on = $2 WHERE finding_id = $1`, id, record.Day(f.DisputedOn))
			}
			break
		}
		decided = invoice.DateOf(change.At, time.UTC)
	}
	if err == nil {
		err = record.Uncredit(ctx, a.tx, f, a.actor, "a credit now needs an amount")
	}
	if err != nil {
		return err
	}
	open, err := a.candidate(ctx, id)
	if err == nil {
		_, err = a.credit(ctx, open, decided)
	}
	if errors.Is(err, errCreditsUsed) {
		return record.Note(ctx, a.tx, id, open.State, "", a.actor, "no unallocated credit is left for it")
	}
	return err
}
