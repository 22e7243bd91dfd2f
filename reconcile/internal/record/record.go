// Package record maps findings and dates to and from their database columns.
package record

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgtype/zeronull"

	"waybill/carrier/invoice"
	"waybill/internal/columns"
	"waybill/reconcile"
)

// field is a column of the findings table, with the value to write and the destination to read into.
type field struct {
	name        string
	value, dest any
}

func fields(f *reconcile.Finding) []field {
	return []field{
		{"finding_id", f.ID, &f.ID},
		{"carrier", f.Carrier, &f.Carrier},
		{"kind", f.Kind, &f.Kind},
		{"severity", f.Severity, &f.Severity},
		{"why", f.Why, &f.Why},
		{"account", f.Account, &f.Account},
		{"invoice_no", f.InvoiceNo, &f.InvoiceNo},
		{"invoice_date", Day(f.InvoiceDate), Date(&f.InvoiceDate)},
		{"line_no", f.LineNo, &f.LineNo},
		{"tracking_no", f.TrackingNo, &f.TrackingNo},
		{"reference", f.Reference, &f.Reference},
		{"order_id", f.OrderID, &f.OrderID},
		{"order_text", f.OrderText, &f.OrderText},
		{"shop", f.Shop, &f.Shop},
		{"parcel_no", f.ParcelNo, &f.ParcelNo},
		{"label_version", f.LabelVersion, &f.LabelVersion},
		{"label_id", f.LabelID, &f.LabelID},
		{"intent_id", f.IntentID, &f.IntentID},
		{"billed_cents", f.Billed.Cents, &f.Billed.Cents},
		{"expected_cents", f.Expected.Cents, &f.Expected.Cents},
		{"difference_cents", f.Difference.Cents, &f.Difference.Cents},
		{"currency", f.Stake().Currency, &f.Billed.Currency},
		{"expected_currency", f.Expected.Currency, &f.Expected.Currency},
		{"charge_text", f.Text, &f.Text},
		{"dispute_by", Day(f.DisputeBy), Date(&f.DisputeBy)},
		{"other_invoice_no", f.OtherInvoiceNo, &f.OtherInvoiceNo},
		{"voided_at", zeronull.Timestamptz(f.VoidedAt), (*zeronull.Timestamptz)(&f.VoidedAt)},
		{"advice", f.Advice, &f.Advice},
		{"source_file", f.Source.File, &f.Source.File},
		{"source_row", f.Source.Row, &f.Source.Row},
		{"provisional", f.Provisional, &f.Provisional},
		{"content", f.Content, (*zeronull.Int8)(&f.Content)},
		{"hold_cents", f.Hold(), nil},
		{"tax_cents", f.Tax, &f.Tax},
		{"credited_cents", f.Credited, &f.Credited},
		{"settled", f.Settled, &f.Settled},
		{"cause", f.CauseOrKind(), &f.Cause},
		{"review_group", f.ReviewGroup(), nil},
		{"parcels", f.Parcels, &f.Parcels},
		{"parts", f.Parts, &f.Parts},
		{"key", f.GroupKey, &f.GroupKey},
		{"state", f.State, &f.State},
		{"first_seen", Day(f.FirstSeen), Date(&f.FirstSeen)},
		{"disputed_on", Day(f.DisputedOn), Date(&f.DisputedOn)},
		{"written_off_on", Day(f.WrittenOffOn), Date(&f.WrittenOffOn)},
	}
}

var names = columns.Values(fields(new(reconcile.Finding)), func(f *field) string { return f.name })

// Columns are the columns of the findings table that [Scan] reads.
var Columns = strings.Join(names, ", ")

// Facts are the columns that an evaluation computes: those between finding_id and state.
var Facts = strings.Join(names[1:slices.Index(names, "state")], ", ")

// Withdrawn selects the hashes of the files that do not count.
const Withdrawn = `(
	SELECT sha256 FROM (SELECT DISTINCT ON (sha256) * FROM invoice_withdrawals ORDER BY sha256, withdrawal_id DESC) AS w WHERE withdrawn
)`

// Values returns a finding in the order of [Columns].
func Values(f reconcile.Finding) []any {
	return columns.Values(fields(&f), func(f *field) any { return f.value })
}

// Scan reads [Columns].
func Scan(row pgx.CollectableRow) (reconcile.Finding, error) { return ScanWith(row) }

// ScanWith reads [Columns], and the columns after them into more.
func ScanWith(row pgx.CollectableRow, more ...any) (f reconcile.Finding, err error) {
	err = row.Scan(append(columns.Values(fields(&f), func(f *field) any { return f.dest }), more...)...)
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
var StoredColumns = Columns + `, coalesce(cleared_from, ''), decided_cents`

// ScanStored reads [StoredColumns].
func ScanStored(row pgx.CollectableRow) (s Stored, err error) {
	var decided *int64
	s.Finding, err = ScanWith(row, &s.Decision, &decided)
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
	return ChangeAll(ctx, tx, []string{f.ID}, []int64{f.Stake().Amount()}, to, "", actor, why)
}

// ChangeAll is [Change] for many findings and the amounts of their stakes. action is empty unless a person has decided.
// A write-off takes effect on the latest day that has been reconciled, so that the accruals of earlier days stay as they were.
func ChangeAll(ctx context.Context, tx pgx.Tx, ids []string, cents []int64, to reconcile.State, action, actor, why string) error {
	_, err := tx.Exec(ctx, `
		WITH reconciled AS MATERIALIZED (SELECT carrier, max(as_of) AS as_of FROM reconcile_runs GROUP BY 1), changed AS (
			UPDATE findings f
			SET state = $3, decided_cents = d.cents, cleared_on = NULL, cleared_from = NULL, dormant = false,
				disputed_on = CASE $3 WHEN 'disputed' THEN coalesce(disputed_on, (now() AT TIME ZONE 'UTC')::date) END,
				written_off_on = CASE WHEN $4::text = 'write_off' THEN greatest(last_seen, (SELECT as_of FROM reconciled WHERE carrier = f.carrier)) END
			FROM unnest($1::text[], $2::bigint[]) AS d (id, cents)
			WHERE finding_id = d.id
		)
		INSERT INTO finding_changes (finding_id, state, action, actor, why) SELECT unnest($1::text[]), $3, $4, $5, $6`, ids, cents, to, action, actor, why)
	return err
}

// Suspend opens a finding that exceeds its decision, and keeps the decision for when it no longer does.
func Suspend(ctx context.Context, tx pgx.Tx, s Stored, actor, why string) error {
	_, err := tx.Exec(ctx, `
		UPDATE findings SET state = 'open', cleared_on = NULL, cleared_from = $2, decided_cents = $3 WHERE finding_id = $1`,
		s.ID, s.Decision, s.Covered.Amount())
	return cmp.Or(err, Note(ctx, tx, s.ID, reconcile.Open, "", actor, why))
}

// Resume gives a finding its suspended decision again.
func Resume(ctx context.Context, tx pgx.Tx, s Stored, actor, why string) error {
	_, err := tx.Exec(ctx, `UPDATE findings SET state = $2, cleared_from = NULL WHERE finding_id = $1`, s.ID, s.Decision)
	return cmp.Or(err, Note(ctx, tx, s.ID, s.Decision, "", actor, why))
}

// Note appends to a finding's history. action is empty unless the entry is a person's decision.
func Note(ctx context.Context, tx pgx.Tx, id string, state reconcile.State, action, actor, why string) error {
	_, err := tx.Exec(ctx, `INSERT INTO finding_changes (finding_id, state, action, actor, why) VALUES ($1, $2, $3, $4, $5)`, id, state, action, actor, why)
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
	// Movements is for the statement of a prepaid account.
	Movements Movements `json:"movements"`
	// Causes explain the difference from the quoted prices, largest first.
	Causes []reconcile.CauseTotal `json:"causes,omitempty"`
	// Refunds is [reconcile.Payable.Refunds].
	Refunds *reconcile.FixedOffsets `json:"refunds,omitempty"`
}

// RoutinePrefix precedes the cause in the outcome of a routine difference in reconcile_results.
const RoutinePrefix = "routine "

// Published returns a condition that a row "r" of reconcile_results belongs to the run with a number, and not to an earlier or
// an unfinished one.
func Published(run string) string {
	return `(r.added_by > ` + run + `) IS NOT TRUE AND (r.removed_by <= ` + run + `) IS NOT TRUE`
}
