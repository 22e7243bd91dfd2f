package finance

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/operations/audit"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/invoice"
	"waybill/reconcile/store"
)

// Month is a calendar month, stored as its first day. The zero value is no month.
type Month invoice.Date

// ParseMonth reads YYYY-MM.
func ParseMonth(text string) (Month, error) {
	first, err := invoice.ParseDate(text + "-01")
	if err != nil {
		return 0, invalid("a month must be written YYYY-MM, such as 2026-03")
	}
	return Month(first), nil
}

// MonthOf returns the month of a day.
func MonthOf(d invoice.Date) Month {
	t := d.Start(time.UTC)
	return Month(invoice.DateOf(t.AddDate(0, 0, 1-t.Day()), time.UTC))
}

// String returns YYYY-MM.
func (m Month) String() string { return m.FirstDay().Start(time.UTC).Format("2006-01") }

// FirstDay returns the first day of the month.
func (m Month) FirstDay() invoice.Date { return invoice.Date(m) }

// LastDay returns the last day of the month.
func (m Month) LastDay() invoice.Date { return m.Next().FirstDay() - 1 }

// Next returns the following month.
func (m Month) Next() Month { return MonthOf(m.FirstDay() + 31) }

// ClosedMonth says who closed a month.
type ClosedMonth struct {
	Month Month
	Signature
	ClosedAt time.Time
}

// Journal is the entries of one month, with the ledger balances that they lead to.
type Journal struct {
	Month Month
	// Closed is nil for a preview.
	Closed   *ClosedMonth
	Entries  []Entry
	Balances []LedgerBalance
}

// ClosedMonths lists the closed months, newest first.
func (b Books) ClosedMonths(ctx context.Context) ([]ClosedMonth, error) {
	rows, _ := b.DB.Query(ctx, `SELECT month - date '1970-01-01', actor, why, closed_at FROM closed_months ORDER BY month DESC`)
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (m ClosedMonth, err error) {
		return m, row.Scan((*int32)(&m.Month), &m.Actor, &m.Why, &m.ClosedAt)
	})
}

// Journal returns the frozen journal of a closed month. It never changes.
func (b Books) Journal(ctx context.Context, month Month) (Journal, error) {
	closed, err := b.ClosedMonths(ctx)
	at := slices.IndexFunc(closed, func(c ClosedMonth) bool { return c.Month == month })
	switch {
	case err != nil:
		return Journal{}, err
	case at < 0:
		return Journal{}, store.NotFound("closed month " + month.String())
	}
	before, err := b.entries(ctx, 0, month-1)
	if err != nil {
		return Journal{}, err
	}
	entries, err := b.entries(ctx, month, month)
	return Journal{Month: month, Closed: &closed[at], Entries: entries, Balances: trialBalance(before, entries)}, err
}

// Preview returns the journal that closing the month would freeze now, and changes nothing. The month
// need not have ended. For a closed month it returns [Books.Journal].
func (b Books) Preview(ctx context.Context, month Month) (Journal, error) {
	j, _, err := b.prepare(ctx, month, false)
	return j, err
}

// prepare also returns the latest closed month that the journal builds on, or 0.
func (b Books) prepare(ctx context.Context, month Month, mustHaveEnded bool) (j Journal, latest Month, err error) {
	closed, err := b.ClosedMonths(ctx)
	earlier := Opening
	if len(closed) > 0 {
		latest, earlier = closed[0].Month, Adjustment
	}
	switch today := invoice.DateOf(b.Now(), time.UTC); {
	case err != nil:
		return j, 0, err
	case slices.ContainsFunc(closed, func(c ClosedMonth) bool { return c.Month == month }):
		j, err = b.Journal(ctx, month)
		return j, latest, err
	case month < latest:
		return j, 0, conflict("%s is in the opening balances of %s, the first closed month", month, closed[len(closed)-1].Month)
	case latest != 0 && month != latest.Next():
		return j, 0, conflict("months are closed in order, and %s is next", latest.Next())
	case month.FirstDay() > today+1, mustHaveEnded && month.LastDay() > today:
		return j, 0, conflict("%s has not ended yet", month)
	}
	before, err := b.entries(ctx, 0, latest)
	if err != nil {
		return j, 0, err
	}
	entries, err := b.compute(ctx, month, before, earlier, mustHaveEnded)
	return Journal{Month: month, Entries: entries, Balances: trialBalance(before, entries)}, latest, err
}

// Close freezes a month's journal, and reports whether this call did so. It cannot be undone: whatever
// changes later is an adjustment in the next month. The signature's reason is optional.
func (b Books) Close(ctx context.Context, month Month, by Signature) (j Journal, changed bool, err error) {
	return b.close(ctx, month, by, func(Journal) bool { return true })
}

// CloseAsPreviewed is [Books.Close], on the condition that the journal has the [Journal.Digest] of a preview.
func (b Books) CloseAsPreviewed(ctx context.Context, month Month, digest string, by Signature) (j Journal, changed bool, err error) {
	return b.close(ctx, month, by, func(j Journal) bool { return j.Digest() == digest })
}

// Digest identifies the journal's entries.
func (j Journal) Digest() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%s %#v", j.Month, j.Entries)))
}

func (b Books) close(ctx context.Context, month Month, by Signature, expected func(Journal) bool) (j Journal, changed bool, err error) {
	if by, err = by.checked(false); err != nil {
		return j, false, err
	}
	j, latest, err := b.prepare(ctx, month, true)
	if err != nil || j.Closed != nil {
		return j, false, err
	}
	if !expected(j) {
		return j, false, conflict("the figures changed after the preview, so the month was not closed; preview it again")
	}
	err = pgx.BeginFunc(ctx, b.DB, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `SELECT pg_advisory_xact_lock(hashtextextended('waybill close', 0))`); err != nil {
			return err
		}
		switch now, err := (Books{DB: tx}).ClosedMonths(ctx); {
		case err != nil, slices.ContainsFunc(now, func(c ClosedMonth) bool { return c.Month == month }):
			return err
		case len(now) > 0 && now[0].Month != latest:
			return conflict("%s was closed meanwhile", now[0].Month)
		}
		changed = true
		return freeze(ctx, tx, j, by)
	})
	if err != nil {
		return Journal{}, false, err
	}
	j, err = b.Journal(ctx, month)
	return j, changed, err
}

func freeze(ctx context.Context, tx pgx.Tx, j Journal, by Signature) error {
	first := j.Month.FirstDay().Start(time.UTC)
	_, err := tx.Exec(ctx, `INSERT INTO closed_months (month, actor, why) VALUES ($1, $2, $3)`, first, by.Actor, by.Why)
	if err == nil {
		_, err = tx.CopyFrom(ctx, pgx.Identifier{"journal_entries"}, []string{
			"month", "entry_no", "period", "type", "carrier", "account", "shop", "currency", "debit", "credit", "debit_code", "credit_code", "cents",
		}, pgx.CopyFromSlice(len(j.Entries), func(i int) ([]any, error) {
			e := j.Entries[i]
			return []any{first, e.No, e.Period, e.Type, e.Carrier, e.Account, e.Shop, e.Currency, e.Debit, e.Credit, e.DebitCode, e.CreditCode, e.Cents}, nil
		}))
	}
	if err != nil {
		return fmt.Errorf("closing %s: %w", j.Month, err)
	}
	return audit.Record(audit.WithReason(audit.WithActor(ctx, by.Actor), by.Why), tx, audit.CloseMonth, j.Month.String(), "")
}

// entries reads the entries of the closed months from first to last.
func (b Books) entries(ctx context.Context, first, last Month) ([]Entry, error) {
	rows, _ := b.DB.Query(ctx, `
		SELECT entry_no, period, type, carrier, account, shop, currency, debit, credit, debit_code, credit_code, cents
		FROM journal_entries WHERE month BETWEEN `+day("$1")+` AND `+day("$2")+` ORDER BY month, entry_no`, int32(first), int32(last))
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Entry])
}

func conflictIfNeverRun(name string, err error) error {
	if errors.Is(err, evaluate.ErrNeverRun) {
		return conflict("%s has not been reconciled since the upgrade, so its rules are not known: wait for the nightly run", name)
	}
	return err
}
