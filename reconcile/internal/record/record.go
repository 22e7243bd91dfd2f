// Package record maps findings and dates to and from their database columns.
package record

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"

	"waybill/reconcile"
	"waybill/reconcile/invoice"
)

// Columns are the columns of the findings table that [Scan] reads.
const Columns = `finding_id, carrier, kind, severity, why, account, invoice_no, invoice_date, line_no, tracking_no,
	reference, order_id, order_text, shop, parcel_no, label_version, label_id, intent_id, billed_cents, expected_cents,
	difference_cents, currency, expected_currency, charge_text, dispute_by, other_invoice_no, voided_at, advice,
	source_file, source_row, provisional, content, hold_cents, state, first_seen`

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
		f.Source.File, f.Source.Row, f.Provisional, f.Content, f.Hold(), f.State, Day(f.FirstSeen),
	}
}

// Scan reads [Columns].
func Scan(row pgx.CollectableRow) (f reconcile.Finding, err error) {
	var voided pgtype.Timestamptz
	var content pgtype.Int8
	err = row.Scan(
		&f.ID, &f.Carrier, &f.Kind, &f.Severity, &f.Why, &f.Account, &f.InvoiceNo, Date(&f.InvoiceDate), &f.LineNo, &f.TrackingNo,
		&f.Reference, &f.OrderID, &f.OrderText, &f.Shop, &f.ParcelNo, &f.LabelVersion, &f.LabelID, &f.IntentID, &f.Billed.Cents, &f.Expected.Cents,
		&f.Difference.Cents, &f.Billed.Currency, &f.Expected.Currency, &f.Text, Date(&f.DisputeBy), &f.OtherInvoiceNo, &voided, &f.Advice,
		&f.Source.File, &f.Source.Row, &f.Provisional, &content, nil, &f.State, Date(&f.FirstSeen))
	f.VoidedAt, f.Content = voided.Time, content.Int64
	if f.Difference.Cents != 0 {
		f.Difference.Currency = f.Billed.Currency
	}
	return f, err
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

// Change sets the state of a finding and appends to its history.
func Change(ctx context.Context, tx pgx.Tx, id string, to reconcile.State, actor, why string) error {
	_, err := tx.Exec(ctx, `
		WITH changed AS (UPDATE findings SET state = $2, cleared_on = NULL WHERE finding_id = $1 AND state <> $2)
		INSERT INTO finding_changes (finding_id, state, actor, why) VALUES ($1, $2, $3, $4)`, id, to, actor, why)
	return err
}
