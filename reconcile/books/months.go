package books

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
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

// ClosedMonth is one close of a month.
type ClosedMonth struct {
	Month Month
	// Revision is 1 for the month's first close, and increases each time that the month is closed again.
	Revision int
	Signature
	ClosedAt time.Time
	// Detailed is false if an earlier release closed the month, without detail per invoice and payment.
	Detailed bool
	// Reopened is nil while the close is in force.
	Reopened *Reopening
}

// Reopening says who reopened a month, and why.
type Reopening struct {
	Signature
	At time.Time
}

// Journal is the entries of one month, with the ledger balances that they lead to.
type Journal struct {
	Month Month
	// Closed is nil for a preview.
	Closed  *ClosedMonth
	Entries []Entry
	// Balances is empty for a close that was reopened.
	Balances []LedgerBalance
	// Warnings is the checklist. A closed month has the one with which it was closed.
	Warnings []Warning

	// details divides Entries by document. Only a preview has it: a closed month's is read when it is exported.
	details []Entry
}

// ClosedMonths lists the closed months, newest first.
func (b Books) ClosedMonths(ctx context.Context) ([]ClosedMonth, error) {
	return b.closes(ctx, `r.month IS NULL`)
}

// ReopenedMonths lists the closes that were reopened, newest month first. Their journals can still be exported.
func (b Books) ReopenedMonths(ctx context.Context) ([]ClosedMonth, error) {
	return b.closes(ctx, `r.month IS NOT NULL`)
}

func (b Books) closes(ctx context.Context, where string, args ...any) ([]ClosedMonth, error) {
	rows, _ := b.DB.Query(ctx, `
		SELECT c.month - date '1970-01-01', c.revision, c.actor, c.why, c.closed_at, c.detailed,
			CASE WHEN r.month IS NOT NULL THEN json_build_object('Actor', r.actor, 'Why', r.why, 'At', r.reopened_at) END
		FROM month_closes c LEFT JOIN month_reopenings r USING (month, revision)
		WHERE `+where+`
		ORDER BY c.month DESC, c.revision DESC`, args...)
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (m ClosedMonth, err error) {
		err = row.Scan((*int32)(&m.Month), &m.Revision, &m.Actor, &m.Why, &m.ClosedAt, &m.Detailed, &m.Reopened)
		return m, err
	})
}

// Journal returns the frozen journal of one close of a month, even if the month was reopened since. That journal
// never changes. Revision 0 means the close that is in force.
func (b Books) Journal(ctx context.Context, month Month, revision int) (Journal, error) {
	found, err := b.closes(ctx, `c.month = `+day("$1")+` AND (c.revision = $2::bigint OR $2 = 0 AND r.month IS NULL)`, int32(month), revision)
	switch {
	case err != nil:
		return Journal{}, err
	case len(found) == 0 && revision != 0:
		return Journal{}, store.NotFound(fmt.Sprintf("revision %d of %s", revision, month))
	case len(found) == 0:
		return Journal{}, store.NotFound("closed month " + month.String())
	}
	j := Journal{Month: month, Closed: &found[0]}
	err = b.DB.QueryRow(ctx, `SELECT warnings FROM month_closes WHERE month = `+day("$1")+` AND revision = $2`,
		int32(month), j.Closed.Revision).Scan(&j.Warnings)
	if err != nil {
		return j, err
	}
	if j.Entries, err = b.entries(ctx, summaryRows, found); err != nil || j.Closed.Reopened != nil {
		return j, err
	}
	earlier, err := b.closes(ctx, `r.month IS NULL AND c.month < `+day("$1"), int32(month))
	if err != nil {
		return j, err
	}
	before, err := b.entries(ctx, summaryRows, earlier)
	j.Balances = trialBalance(before, j.Entries)
	return j, err
}

// The sources of [Books.entries]. A close without detail has its summary in place of it.
const (
	summaryRows = `SELECT *, '' AS invoice_no, '' AS reference, NULL::date AS document_date FROM month_entries`
	detailRows  = `TABLE month_details UNION ALL ` + summaryRows + ` WHERE (month, revision) IN (SELECT month, revision FROM month_closes WHERE NOT detailed)`
)

// entries reads the rows of the closes, oldest first.
func (b Books) entries(ctx context.Context, source string, closes []ClosedMonth) ([]Entry, error) {
	var months []time.Time
	var revisions []int
	for _, c := range closes {
		months, revisions = append(months, c.Month.FirstDay().Start(time.UTC)), append(revisions, c.Revision)
	}
	rows, _ := b.DB.Query(ctx, `
		SELECT entry_no, period, type, carrier, account, shop, currency, debit, credit,
			invoice_no, reference, coalesce(document_date - date '1970-01-01', 0), debit_code, credit_code, cents
		FROM (`+source+`) AS e
		WHERE month = ANY ($1) AND (month, revision) IN (SELECT * FROM unnest($1::date[], $2::integer[]))
		ORDER BY month, entry_no`, months, revisions)
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Entry])
}
