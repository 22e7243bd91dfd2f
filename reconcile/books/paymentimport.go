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
	"waybill/carrier/sheet"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

// PaymentFile is a CSV file or an XLSX workbook with one payment in each row.
type PaymentFile struct {
	Content []byte
	// SpareMemory refuses a workbook that would take hundreds of megabytes to read.
	SpareMemory bool
	// Options resolve ambiguous dates and amounts.
	Options sheet.Options
	// Confirmations apply to all rows.
	Confirmations
	Actor string
	// Seen, if set, must equal the [PaymentImport.Digest] of the import, so that it does what its preview showed.
	Seen string
}

// RowOutcome is what an import does with a row.
type RowOutcome string

// The outcomes of a row.
const (
	// RowNew is recorded. If the row's state is reversed, it is recorded together with its reversal.
	RowNew RowOutcome = "new"
	// RowReverses reverses a payment that still counts, because the row's state is reversed.
	RowReverses RowOutcome = "reverses"
	// RowKnown is already recorded.
	RowKnown RowOutcome = "known"
	// RowReversedSince was recorded and later reversed. It stays reversed.
	RowReversedSince RowOutcome = "reversed_since"
)

// PaymentRow is a row of a payments file. Its ID is 0 unless the payment is stored.
type PaymentRow struct {
	No int
	Payment
	Outcome RowOutcome
	// Exported is true for an unchanged row from [WritePayments]. Such a payment was accepted once, so it is
	// not compared with its invoice again: the balance that it was checked against may have changed since.
	Exported bool
	// NoInvoice is true if the row's invoice is withdrawn or not stored. The payment then counts as credit.
	NoInvoice bool
}

// RowProblem says why a row prevents the import.
type RowProblem struct {
	Row     int
	Message string
	// Needs has the confirmations that would accept the row. It is the zero value if the row must be corrected.
	Needs Confirmations
}

// PaymentImport describes the import of a payments file. Rows and problems are in the order of the file.
type PaymentImport struct {
	Rows     []PaymentRow
	Problems []RowProblem
	// Notes describe skipped rows, unused columns and assumptions.
	Notes []string
}

// Count returns the number of rows with an outcome.
func (im PaymentImport) Count(outcome RowOutcome) (n int) {
	for _, row := range im.Rows {
		if row.Outcome == outcome {
			n++
		}
	}
	return n
}

// Summary counts the rows by outcome, such as "3 rows: 2 new, 1 already recorded".
func (im PaymentImport) Summary() string {
	text := fmt.Sprintf("%s: %d new, %d already recorded", audit.Count(int64(len(im.Rows)), "row"), im.Count(RowNew), im.Count(RowKnown))
	if n := im.Count(RowReverses); n > 0 {
		text += fmt.Sprintf(", %d reversing a recorded payment", n)
	}
	if n := im.Count(RowReversedSince); n > 0 {
		text += fmt.Sprintf(", %d reversed earlier and not recorded again", n)
	}
	return text
}

// WithoutInvoice counts the new payments that will count although their invoice is withdrawn or not stored.
func (im PaymentImport) WithoutInvoice() (n int) {
	for _, row := range im.Rows {
		if row.Outcome == RowNew && row.NoInvoice && row.Reversal == nil {
			n++
		}
	}
	return n
}

// Needs returns the confirmations that the problems ask for, and whether they resolve all problems.
func (im PaymentImport) Needs() (needs Confirmations, enough bool) {
	for _, p := range im.Problems {
		needs = Confirmations{Overpay: needs.Overpay || p.Needs.Overpay, Early: needs.Early || p.Needs.Early}
	}
	return needs, !slices.ContainsFunc(im.Problems, func(p RowProblem) bool { return p.Needs == Confirmations{} })
}

// Digest identifies what the import does, and which rows need confirmation.
func (im PaymentImport) Digest() string {
	h := sha256.New()
	for _, row := range im.Rows {
		fmt.Fprintln(h, row.identity(), row.Outcome)
	}
	fmt.Fprintln(h, im.Problems)
	return fmt.Sprintf("%x", h.Sum(nil)[:16])
}

// Totals sums the new rows.
func (im PaymentImport) Totals() []PaymentTotal {
	var added []Payment
	for _, row := range im.Rows {
		if row.Outcome == RowNew {
			added = append(added, row.Payment)
		}
	}
	return SumPayments(added)
}

// PreviewPayments returns what [Books.ImportPayments] would do. It changes nothing. Its problems include
// the rows that need confirmation, whether or not the file has it.
func (b Books) PreviewPayments(ctx context.Context, f PaymentFile) (im PaymentImport, err error) {
	by, byErr := Signature{Actor: f.Actor}.checked(false)
	if err := f.Options.Validate(); err != nil {
		return im, invalid("%v", err)
	}
	invoices, invoicesErr := b.indexInvoices(ctx)
	names, namesErr := store.New(b.DB).Names(ctx)
	stored, err := b.AllPayments(ctx, PaymentFilter{})
	if err := cmp.Or(byErr, invoicesErr, namesErr, err); err != nil {
		return im, err
	}
	table, err := paymentTable(f.Content, f.SpareMemory)
	if err == nil {
		table.Options = f.Options
		reader := paymentReader{invoices: invoices, carrierID: names.ID, actor: by.Actor, today: invoice.DateOf(b.Now(), time.UTC), result: &im}
		err = reader.read(table)
	}
	if fault, ok := errors.AsType[*invoice.FileError](err); ok {
		err = invalid("%s", fault.Advice)
	}
	if err != nil {
		return PaymentImport{}, err
	}
	planImport(&im, invoices, stored)
	return im, nil
}

// ImportPayments records all rows of a file, or none. If rows prevent it, the result lists their problems and
// the error wraps [store.ErrInvalid]. Importing a file again changes nothing, even if one of its payments
// has been reversed since.
func (b Books) ImportPayments(ctx context.Context, f PaymentFile) (im PaymentImport, err error) {
	err = b.changePayments(ctx, func(tx pgx.Tx) error {
		if im, err = (Books{DB: tx, Now: b.Now}).PreviewPayments(ctx, f); err != nil {
			return err
		}
		if f.Seen != "" && f.Seen != im.Digest() {
			return conflict("payments or balances have changed since the preview, so check the file again")
		}
		if im = im.Confirmed(f.Confirmations); len(im.Problems) > 0 {
			return invalid("no payment was recorded, because %s must be corrected or confirmed", audit.Count(int64(len(im.Problems)), "row"))
		}
		for _, row := range im.inOrder() {
			if err := writeRow(ctx, tx, row); err != nil {
				return fmt.Errorf("importing row %d: %w", row.No, err)
			}
		}
		return nil
	})
	return im, err
}

// Confirmed returns the import without the problems that the confirmations resolve.
func (im PaymentImport) Confirmed(c Confirmations) PaymentImport {
	im.Problems = slices.DeleteFunc(slices.Clone(im.Problems), func(p RowProblem) bool {
		return p.Needs != Confirmations{} && (c.Overpay || !p.Needs.Overpay) && (c.Early || !p.Needs.Early)
	})
	return im
}

func writeRow(ctx context.Context, tx pgx.Tx, row *PaymentRow) error {
	if row.Outcome == RowNew {
		if err := insertPayment(ctx, tx, &row.Payment, nil, audit.Pay); err != nil {
			return err
		}
	}
	if row.Outcome == RowReverses || row.Outcome == RowNew && row.Reversal != nil {
		return reverse(ctx, tx, row.Payment, *row.Reversal)
	}
	return nil
}
