package reconcile

import (
	"errors"
	"fmt"
	"io"
	"os"

	"waybill/carrier/sheet"
	"waybill/internal/command"
	"waybill/internal/spreadsheet"
	"waybill/reconcile/books"
	"waybill/reconcile/ingest"
	"waybill/storage/audit"
)

type importPaymentsCommand struct {
	File        string        `arg:"" help:"A CSV file or XLSX workbook with the columns invoice_no, amount, date and reference. At most 50,000 rows and 32 MiB."`
	Preview     bool          `help:"Check the file and list what each row would do, but record nothing."`
	Overpay     bool          `help:"Accept amounts above an invoice's unpaid total."`
	Early       bool          `help:"Accept dates more than 60 days before the invoice's."`
	DateOrder   string        `placeholder:"ORDER" help:"day-first or month-first, for a file whose dates are ambiguous."`
	DecimalMark string        `placeholder:"MARK" help:"point or comma, for a file whose amounts are ambiguous."`
	Actor       actorFlag     `embed:""`
	Database    databaseFlags `embed:""`
}

// maxPrintedProblems keeps the output short for a file that is wrong throughout.
const maxPrintedProblems = 100

// Run imports the file, or prints why it cannot.
func (c *importPaymentsCommand) Run(p *command.Process, x *exit) error {
	content, err := readPaymentFile(c.File)
	if err != nil {
		return x.with(p.Ctx, usageError(fmt.Errorf("%s: %w", c.File, ingest.Fault(err))))
	}
	file := books.PaymentFile{
		Content: content, Options: sheet.Options{DateOrder: c.DateOrder, DecimalMark: c.DecimalMark},
		Confirmations: books.Confirmations{Overpay: c.Overpay, Early: c.Early}, Actor: c.Actor.name(),
	}
	if c.Preview {
		return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b books.Books) error { return previewPayments(p, b, file) }))
	}
	return x.with(p.Ctx, c.Database.withBooks(p.Ctx, func(b books.Books) error {
		im, err := b.ImportPayments(p.Ctx, file)
		if printProblems(p.Stderr, im); err == nil {
			printOutcomes(p.Stderr, "Imported", im)
		}
		return err
	}))
}

// readPaymentFile reads one byte more than the limit, which is enough to refuse a larger file.
func readPaymentFile(path string) ([]byte, error) {
	file, err := os.Open(path) //nolint:gosec // G304: the user names the file.
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	return io.ReadAll(io.LimitReader(file, books.MaxPaymentBytes+1))
}

func previewPayments(p *command.Process, b books.Books, file books.PaymentFile) error {
	im, err := b.PreviewPayments(p.Ctx, file)
	if err != nil {
		return err
	}
	im = im.Confirmed(file.Confirmations)
	if printProblems(p.Stderr, im); len(im.Problems) > 0 {
		return usageError(fmt.Errorf("%s must be corrected or confirmed before the file can be imported", audit.Count(int64(len(im.Problems)), "row")))
	}
	printRow(p.Stderr, "row", "outcome", "state", "paid_on", "carrier", "account", "invoice_no", "amount", "reference", "type")
	for _, r := range im.Rows {
		printRow(p.Stdout, r.No, r.Outcome, r.State(), r.PaidOn, r.Carrier, r.Account, r.InvoiceNo, money(r.Cents, r.Currency), r.Reference, r.Type())
	}
	printOutcomes(p.Stderr, "Nothing was changed. The file has", im)
	return nil
}

func printProblems(w io.Writer, im books.PaymentImport) {
	for _, note := range im.Notes {
		fmt.Fprintf(w, "Note: %s.\n", spreadsheet.Printable(note))
	}
	for n, problem := range im.Problems {
		if n == maxPrintedProblems {
			fmt.Fprintf(w, "And %d more.\n", len(im.Problems)-n)
			break
		}
		fmt.Fprintf(w, "Row %d: %s%s.\n", problem.Row, spreadsheet.Printable(problem.Message), confirmationFlags(problem.Needs))
	}
}

func printOutcomes(w io.Writer, lead string, im books.PaymentImport) {
	fmt.Fprintf(w, "%s %s.\n", lead, im.Summary())
	for _, t := range im.Totals() {
		fmt.Fprintf(w, "New in %s: %s paid, %s in differences.\n", t.Currency, money(t.PaidCents, t.Currency), money(t.DifferenceCents, t.Currency))
	}
	if n := im.WithoutInvoice(); n > 0 {
		fmt.Fprintf(w, "New payments whose invoice is withdrawn or not imported: %d. They count as credit until it is imported.\n", n)
	}
}

type exportPaymentsCommand struct {
	Carrier  string        `placeholder:"NAME" help:"Only payments to this carrier."`
	From     string        `placeholder:"YYYY-MM-DD" help:"Only payments dated on or after this day."`
	To       string        `placeholder:"YYYY-MM-DD" help:"Only payments dated on or before this day."`
	Database databaseFlags `embed:""`
}

// Run prints the payments, oldest first.
func (c *exportPaymentsCommand) Run(p *command.Process, x *exit) error {
	var wrong problems
	filter := books.PaymentFilter{Carrier: c.Carrier, From: wrong.date("--from", c.From), To: wrong.date("--to", c.To)}
	if len(wrong) > 0 {
		return x.with(p.Ctx, usageError(errors.Join(wrong...)))
	}
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		payments, err := b.AllPayments(p.Ctx, filter)
		if err != nil {
			return err
		}
		if len(payments) > books.MaxPaymentRows {
			fmt.Fprintf(p.Stderr, "An import takes at most %d rows. To restore from exports, make several with --from and --to.\n", books.MaxPaymentRows)
		}
		return books.WritePayments(p.Stdout, payments)
	}))
}
