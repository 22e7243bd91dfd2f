package books

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile/books/ledger"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

// Preview returns the journal that closing the month would freeze now, and changes nothing. The month
// need not have ended. For a closed month it returns [Books.Journal].
func (b Books) Preview(ctx context.Context, month Month) (Journal, error) {
	j, _, err := b.prepare(ctx, month, false)
	return j, err
}

// prepare also returns the latest close that the journal builds on, or the zero value.
func (b Books) prepare(ctx context.Context, month Month, mustHaveEnded bool) (j Journal, latest ClosedMonth, err error) {
	closed, err := b.ClosedMonths(ctx)
	earlier := Opening
	if len(closed) > 0 {
		latest, earlier = closed[0], Adjustment
	}
	switch today := invoice.DateOf(b.Now(), time.UTC); {
	case err != nil:
		return j, latest, err
	case includes(closed, month):
		j, err = b.Journal(ctx, month, 0)
		return j, latest, err
	case month < latest.Month:
		return j, latest, conflict("%s is in the opening balances of %s, the first closed month; to close it separately, first reopen every closed month",
			month, closed[len(closed)-1].Month)
	case latest.Month != 0 && month != latest.Month.Next():
		return j, latest, conflict("months are closed in order, and %s is next", latest.Month.Next())
	case month.FirstDay() > today+1, mustHaveEnded && month.LastDay() > today:
		return j, latest, conflict("%s has not ended yet", month)
	}
	before, beforeErr := b.entries(ctx, summaryRows, closed)
	details, err := b.entries(ctx, detailRows, closed)
	if err := cmp.Or(beforeErr, err); err != nil {
		return j, latest, err
	}
	err = b.Turns.evaluate(ctx, func() (err error) {
		if err = b.Evaluator.Upgrade(ctx); err == nil {
			j, err = b.compute(ctx, month, details, earlier, mustHaveEnded)
		}
		if errors.Is(err, ledger.ErrNeedsFull) {
			b.Full = true
			j, err = b.compute(ctx, month, details, earlier, mustHaveEnded)
		}
		return err
	})
	j.Balances = trialBalance(before, j.Entries)
	return j, latest, err
}

func includes(closes []ClosedMonth, month Month) bool {
	return slices.ContainsFunc(closes, func(c ClosedMonth) bool { return c.Month == month })
}

// AsPreviewed returns a condition for [Books.Close]: that the journal has the [Journal.Digest] of a preview.
func AsPreviewed(digest string) func(Journal) error {
	return func(j Journal) error {
		if j.Digest() != digest {
			return conflict("the checklist or the figures changed after the preview, so the month was not closed; preview it again")
		}
		return nil
	}
}

// Digest identifies the journal's entries and warnings.
func (j Journal) Digest() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %#v %#v", j.Month, j.Entries, j.Warnings)))
}

// Close freezes a month's journal whatever its warnings, and reports whether this call did so. Whatever changes later
// is an adjustment in the next month. The signature's reason is optional.
//
// If confirm is set, it must accept the journal. No lock is held while it runs, so it may wait for a person. It is not
// called for a month that is already closed.
func (b Books) Close(ctx context.Context, month Month, by Signature, confirm func(Journal) error) (j Journal, changed bool, err error) {
	if by, err = by.checked(false); err != nil {
		return j, false, err
	}
	j, latest, err := b.prepare(ctx, month, true)
	if err != nil || j.Closed != nil {
		return j, false, err
	}
	if confirm != nil {
		if err := confirm(j); err != nil {
			return j, false, err
		}
	}
	err = b.changeMonths(ctx, func(tx pgx.Tx, closed []ClosedMonth) error {
		switch now := append(closed, ClosedMonth{})[0]; {
		case includes(closed, month):
			return nil
		case now.Month != latest.Month || now.Revision != latest.Revision:
			return conflict("another month was closed or reopened meanwhile; preview %s again", month)
		}
		changed = true
		return freeze(ctx, tx, j, by)
	})
	if err != nil {
		return Journal{}, false, err
	}
	j, err = b.Journal(ctx, month, 0)
	return j, changed, err
}

// changeMonths runs one close or reopening at a time, in one transaction. It passes the closed months, newest first.
func (b Books) changeMonths(ctx context.Context, change func(tx pgx.Tx, closed []ClosedMonth) error) error {
	return pgx.BeginFunc(ctx, b.DB, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `SELECT pg_advisory_xact_lock(hashtextextended('waybill close', 0))`); err != nil {
			return err
		}
		closed, err := Books{DB: tx}.ClosedMonths(ctx)
		if err != nil {
			return err
		}
		return change(tx, closed)
	})
}

// freeze records everything that a close makes true.
func freeze(ctx context.Context, tx pgx.Tx, j Journal, by Signature) error {
	c := ClosedMonth{Month: j.Month}
	err := tx.QueryRow(ctx, `
		INSERT INTO month_closes (month, actor, why, detailed, warnings) VALUES (`+day("$1")+`, $2, $3, true, $4) RETURNING revision`,
		int32(j.Month), by.Actor, by.Why, j.Warnings).Scan(&c.Revision)
	if err == nil {
		err = insertEntries(ctx, tx, "month_entries", entryColumns, c, j.Entries)
	}
	if err == nil {
		err = insertEntries(ctx, tx, "month_details", detailColumns, c, j.details)
	}
	if err == nil {
		err = store.New(tx).FixMonth(ctx, j.Month.LastDay(), by.Actor)
	}
	if err != nil {
		return fmt.Errorf("closing %s: %w", j.Month, err)
	}
	return auditMonth(ctx, tx, audit.CloseMonth, c, by)
}

var (
	entryColumns = []string{
		"month", "revision", "entry_no", "period", "type", "carrier", "account", "shop", "currency", "debit", "credit", "debit_code", "credit_code", "cents",
	}
	detailColumns = slices.Concat(entryColumns, []string{"invoice_no", "reference", "document_date"})
)

func insertEntries(ctx context.Context, tx pgx.Tx, table string, columns []string, c ClosedMonth, entries []Entry) error {
	_, err := tx.CopyFrom(ctx, pgx.Identifier{table}, columns, pgx.CopyFromSlice(len(entries), func(i int) ([]any, error) {
		e := entries[i]
		var date *time.Time
		if e.Date != 0 {
			date = new(e.Date.Start(time.UTC))
		}
		return []any{
			c.Month.FirstDay().Start(time.UTC), c.Revision, e.No, e.Period, e.Type, e.Carrier, e.Account, e.Shop, e.Currency,
			e.Debit, e.Credit, e.DebitCode, e.CreditCode, e.Cents, e.InvoiceNo, e.Reference, date,
		}[:len(columns)], nil
	}))
	return err
}

func auditMonth(ctx context.Context, tx pgx.Tx, action audit.Action, c ClosedMonth, by Signature) error {
	return audit.Record(audit.WithReason(audit.WithActor(ctx, by.Actor), by.Why), tx, action, c.Month.String(), fmt.Sprint("revision ", c.Revision))
}

func conflictIfNeverRun(name string, err error) error {
	if errors.Is(err, evaluate.ErrNeverRun) {
		return conflict("%s has not been reconciled since the upgrade, so its rules are not known: wait for the nightly run", name)
	}
	return err
}
