// Package record maps findings and dates to and from their database columns.
package record

import (
	"cmp"
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"waybill/reconcile"
	"waybill/reconcile/invoice"
)

// Facts are the columns of the findings table that an evaluation computes.
const Facts = `carrier, kind, severity, why, account, invoice_no, invoice_date, line_no, tracking_no,
	reference, order_id, order_text, shop, parcel_no, label_version, label_id, intent_id, billed_cents, expected_cents,
	difference_cents, currency, expected_currency, charge_text, dispute_by, other_invoice_no, voided_at, advice,
	source_file, source_row, provisional, content, hold_cents, tax_cents, credited_cents`

// Columns are the columns of the findings table that [Scan] reads.
const Columns = `finding_id, ` + Facts + `, state, first_seen, disputed_on, written_off_on`

// Withdrawn selects the hashes of the files that do not count.
const Withdrawn = `(
	SELECT sha256 FROM (SELECT DISTINCT ON (sha256) * FROM invoice_withdrawals ORDER BY sha256, withdrawal_id DESC) AS w WHERE withdrawn
)`

// Values returns a finding in the order of [Columns].
func Values(f reconcile.Finding) []any {
	var voided *time.Time
	if !f.VoidedAt.IsZero() {
		voided = &f.VoidedAt
	}
	return []any{
		f.ID, f.Carrier, f.Kind, f.Severity, f.Why, f.Account, f.InvoiceNo, Day(f.InvoiceDate), f.LineNo, f.TrackingNo,
		f.Reference, f.OrderID, f.OrderText, f.Shop, f.ParcelNo, f.LabelVersion, f.LabelID, f.IntentID, f.Billed.Cents, f.Expected.Cents,
		f.Difference.Cents, f.Stake().Currency, f.Expected.Currency, f.Text, Day(f.DisputeBy), f.OtherInvoiceNo, voided, f.Advice,
		f.Source.File, f.Source.Row, f.Provisional, f.Content, f.Hold(), f.Tax, f.Credited,
		f.State, Day(f.FirstSeen), Day(f.DisputedOn), Day(f.WrittenOffOn),
	}
}

// Scan reads [Columns].
func Scan(row pgx.CollectableRow) (reconcile.Finding, error) { return scan(row) }

func scan(row pgx.CollectableRow, more ...any) (f reconcile.Finding, err error) {
	var voided pgtype.Timestamptz
	var content pgtype.Int8
	err = row.Scan(append([]any{
		&f.ID, &f.Carrier, &f.Kind, &f.Severity, &f.Why, &f.Account, &f.InvoiceNo, Date(&f.InvoiceDate), &f.LineNo, &f.TrackingNo,
		&f.Reference, &f.OrderID, &f.OrderText, &f.Shop, &f.ParcelNo, &f.LabelVersion, &f.LabelID, &f.IntentID, &f.Billed.Cents, &f.Expected.Cents,
		&f.Difference.Cents, &f.Billed.Currency, &f.Expected.Currency, &f.Text, Date(&f.DisputeBy), &f.OtherInvoiceNo, &voided, &f.Advice,
		&f.Source.File, &f.Source.Row, &f.Provisional, &content, nil, &f.Tax, &f.Credited,
		&f.State, Date(&f.FirstSeen), Date(&f.DisputedOn), Date(&f.WrittenOffOn),
	}, more...)...)
	f.VoidedAt, f.Content = voided.Time, content.Int64
	if f.Difference.Cents != 0 {
		f.Difference.Currency = f.Billed.Currency
	}
	return f, err
}

// Stored is a finding with the decision that it has, or had when it cleared or grew.
type Stored struct {
	reconcile.Finding
	// Decision is empty if there is none. Covered is what it was about.
	Decision reconcile.State
	Covered  reconcile.Stake
}

// StoredColumns are the columns that [ScanStored] reads.
const StoredColumns = Columns + `, coalesce(cleared_from, ''), decided_cents`

// ScanStored reads [StoredColumns].
func ScanStored(row pgx.CollectableRow) (s Stored, err error) {
	var decided *int64
	s.Finding, err = scan(row, &s.Decision, &decided)
	if s.State.Decided() {
		s.Decision = s.State
	}
	if !s.Decision.Decided() {
		s.Decision = ""
	}
	if s.Covered = s.Stake(); decided != nil {
		s.Covered.Billed, s.Covered.Difference = *decided, *decided
	}
	return s, err
}

// Day returns a date as a query argument; 0 is NULL.
func Day(d invoice.Date) pgtype.Date { return pgtype.Date{Time: d.Start(time.UTC), Valid: d != 0} }

// Date returns a scan target for a date; NULL is 0.
func Date(d *invoice.Date) pgtype.DateScanner { return (*date)(d) }

type date invoice.Date

// ScanDate implements [pgtype.DateScanner].
func (d *date) ScanDate(v pgtype.Date) error {
	if *d = 0; v.Valid {
		*d = date(invoice.DateOf(v.Time, time.UTC))
	}
	return nil
}

// Change gives a finding a new state, which covers its current amount, and appends to its history.
func Change(ctx context.Context, tx pgx.Tx, f reconcile.Finding, to reconcile.State, actor, why string) error {
	_, err := tx.Exec(ctx, `
		UPDATE findings
		SET state = $2, decided_cents = $3, cleared_on = NULL, cleared_from = NULL, written_off_on = NULL,
			disputed_on = CASE $2 WHEN 'disputed' THEN (now() AT TIME ZONE 'UTC')::date END
		WHERE finding_id = $1`, f.ID, to, f.Stake().Amount())
	if err != nil {
		return err
	}
	return Note(ctx, tx, f.ID, to, actor, why)
}

// Suspend opens a finding that exceeds its decision, and keeps the decision for when it no longer does.
func Suspend(ctx context.Context, tx pgx.Tx, s Stored, actor, why string) error {
	_, err := tx.Exec(ctx, `
		UPDATE findings SET state = 'open', cleared_on = NULL, cleared_from = $2, decided_cents = $3 WHERE finding_id = $1`,
		s.ID, s.Decision, s.Covered.Amount())
	return cmp.Or(err, Note(ctx, tx, s.ID, reconcile.Open, actor, why))
}

// Resume gives a finding its suspended decision again.
func Resume(ctx context.Context, tx pgx.Tx, s Stored, actor, why string) error {
	_, err := tx.Exec(ctx, `UPDATE findings SET state = $2, cleared_from = NULL WHERE finding_id = $1`, s.ID, s.Decision)
	return cmp.Or(err, Note(ctx, tx, s.ID, s.Decision, actor, why))
}

// Note appends to a finding's history.
func Note(ctx context.Context, tx pgx.Tx, id string, state reconcile.State, actor, why string) error {
	_, err := tx.Exec(ctx, `INSERT INTO finding_changes (finding_id, state, actor, why) VALUES ($1, $2, $3, $4)`, id, state, actor, why)
	return err
}

// InvoiceDetail is the detail column of invoice_totals.
type InvoiceDetail struct {
	// Copies are the ids of the copies that count. MergeKey names their duplicate rows in reconcile_merges.
	Copies   []int64 `json:"copies"`
	MergeKey string  `json:"merge_key,omitempty"`
	// Informative is true if the informative lines count.
	Informative bool `json:"informative,omitempty"`
	// Buckets has the totals by bucket name.
	Buckets map[string]reconcile.Sum `json:"buckets"`
	// Repeated sums the feed transactions that count on another day.
	Repeated reconcile.Sum `json:"repeated"`
}
