package reconcile

import (
	"errors"
	"fmt"
	"slices"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/internal/command"
	"waybill/reconcile/books"
	"waybill/reconcile/books/caveat"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

type invoicesCommand struct {
	Carrier  string        `placeholder:"NAME" help:"Only this carrier's invoices."`
	Open     bool          `help:"Only invoices with a remaining balance or a hold."`
	Database databaseFlags `embed:""`
}

// Run prints the invoices as CSV, newest first.
func (c *invoicesCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		list, err := b.AllInvoices(p.Ctx, store.InvoiceFilter{Carrier: c.Carrier, Open: c.Open})
		if err != nil {
			return err
		}
		if printWarnings(p.Stderr, list.Warnings()); slices.Contains(list.Caveats.Codes(), caveat.UnallocatedCredits) {
			fmt.Fprintln(p.Stderr, "  See `waybill reconcile credits list`.")
		}
		return books.WriteInvoices(p.Stdout, list)
	}))
}

type paymentsCommand struct {
	Record     recordPaymentCommand   `cmd:"" help:"Record a payment against an invoice. It is safe to repeat."`
	Difference differenceCommand      `cmd:"" help:"Clear a settlement discount or a small remainder, without moving money. It is safe to repeat."`
	Import     importPaymentsCommand  `cmd:"" help:"Record all payments in a CSV file or a workbook, or none. It is safe to repeat."`
	Export     exportPaymentsCommand  `cmd:"" help:"Print payments as CSV, in the format that import reads."`
	List       listPaymentsCommand    `cmd:"" help:"List payments, oldest first."`
	Reverse    reversePaymentCommand  `cmd:"" help:"Undo a payment or a difference that was recorded by mistake."`
	Opening    openingPaymentsCommand `cmd:"" help:"Mark a carrier's older invoices as paid in full, when you start to record payments."`
}

// entryFlags are what a payment and a difference have in common.
type entryFlags struct {
	Invoice  string        `arg:"" help:"The invoice's number, or its id from the invoices command."`
	Date     string        `placeholder:"YYYY-MM-DD" help:"The day of the payment. Default: today (UTC)."`
	Carrier  string        `placeholder:"NAME" help:"The invoice's carrier, if the number is not unique."`
	Early    bool          `help:"Accept a date more than 60 days before the invoice's."`
	Actor    actorFlag     `embed:""`
	Database databaseFlags `embed:""`
}

type recordPaymentCommand struct {
	Amount    string     `required:"" placeholder:"30.00" help:"The amount in the invoice's currency. For a refund from the carrier, write --amount=-30.00."`
	Reference string     `required:"" placeholder:"TEXT" help:"The bank's reference, which tells a repeat from a second payment."`
	Overpay   bool       `help:"Accept an amount above the invoice's unpaid total, which includes any withheld amount."`
	Why       string     `placeholder:"TEXT" help:"A note."`
	Entry     entryFlags `embed:""`
}

// Run records the payment and prints the remaining balance.
func (c *recordPaymentCommand) Run(p *command.Process, x *exit) error {
	n := books.NewPayment{Reference: c.Reference, Overpay: c.Overpay, Signature: books.Signature{Why: c.Why}}
	return x.with(p.Ctx, c.Entry.record(p, "Payment", c.Amount, n))
}

type differenceCommand struct {
	Amount    string     `required:"" placeholder:"2.00" help:"The part of the remaining balance to clear. If the invoice is overpaid, write --amount=-2.00."`
	Why       string     `required:"" placeholder:"TEXT" help:"The reason, such as '2% settlement discount'."`
	Reference string     `placeholder:"TEXT" help:"A reference, which tells a repeat from a second difference on the invoice."`
	Entry     entryFlags `embed:""`
}

// Run records the difference and prints the remaining balance.
func (c *differenceCommand) Run(p *command.Process, x *exit) error {
	n := books.NewPayment{Reference: c.Reference, Difference: true, Signature: books.Signature{Why: c.Why}}
	return x.with(p.Ctx, c.Entry.record(p, "Difference", c.Amount, n))
}

// record completes n from the flags, and records it.
func (c entryFlags) record(p *command.Process, noun, amount string, n books.NewPayment) error {
	return c.Database.withBooks(p.Ctx, func(b books.Books) error {
		i, err := b.FindInvoice(p.Ctx, books.InvoiceQuery{Invoice: c.Invoice, Carrier: c.Carrier})
		if err != nil {
			return err
		}
		var wrong problems
		n.InvoiceID, n.Early, n.Actor = i.ID(), c.Early, c.Actor.name()
		n.Cents, err = carrier.ParseCents(amount, i.Currency)
		wrong.add("--amount", err)
		n.PaidOn = wrong.date("--date", c.Date)
		if len(wrong) > 0 {
			return usageError(errors.Join(wrong...))
		}
		payment, created, err := b.Pay(p.Ctx, n)
		if err != nil {
			needs := books.Confirmations{Overpay: errors.Is(err, books.ErrOverpayment), Early: errors.Is(err, books.ErrEarlyPayment)}
			return fmt.Errorf("%w%s", err, confirmationFlags(needs))
		}
		left, err := b.Balance(p.Ctx, n.InvoiceID)
		if err != nil {
			return err
		}
		verb := "is recorded"
		if !created {
			verb = "was already recorded"
		}
		fmt.Fprintf(p.Stderr, "%s %d %s. Invoice %s has %s left to pay and %s withheld.\n", noun, payment.ID, verb, i.InvoiceNo,
			money(left.ToPayCents, i.Currency), money(left.HoldCents, i.Currency))
		printWarnings(p.Stderr, left.Warnings)
		return nil
	})
}

// confirmationFlags names the flags that give the confirmations, for the end of a message.
func confirmationFlags(needs books.Confirmations) string {
	switch {
	case needs.Overpay && needs.Early:
		return " (--overpay and --early)"
	case needs.Overpay:
		return " (--overpay)"
	case needs.Early:
		return " (--early)"
	}
	return ""
}

// date parses an optional date, and adds a problem if it is malformed.
func (p *problems) date(flag, text string) invoice.Date {
	if text == "" {
		return 0
	}
	day, err := invoice.ParseDate(text)
	p.add(flag, err)
	return day
}

type listPaymentsCommand struct {
	Carrier  string        `placeholder:"NAME" help:"Only payments to this carrier."`
	Database databaseFlags `embed:""`
}

// Run prints one payment per line.
func (c *listPaymentsCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		payments, err := b.AllPayments(p.Ctx, books.PaymentFilter{Carrier: c.Carrier})
		printRow(p.Stderr, "payment_id", "state", "paid_on", "carrier", "account", "invoice_no", "amount", "reference", "actor", "type")
		for _, paid := range payments {
			row := []any{paid.ID, paid.State(), paid.PaidOn, paid.Carrier, paid.Account, paid.InvoiceNo, money(paid.Cents, paid.Currency), paid.Reference, paid.Actor}
			if paid.Difference { // Other rows end with the actor, because scripts may read the rest of the line as that.
				row = append(row, paid.Type())
			}
			printRow(p.Stdout, row...)
		}
		return err
	}))
}

type reversePaymentCommand struct {
	ID       int64         `arg:"" name:"payment-id" help:"An id from payments list."`
	Why      string        `required:"" placeholder:"TEXT" help:"The reason, such as 'wrong invoice'."`
	Actor    actorFlag     `embed:""`
	Database databaseFlags `embed:""`
}

// Run reverses the payment.
func (c *reversePaymentCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.withBooks(p.Ctx, func(b books.Books) error {
		paid, changed, err := b.ReversePayment(p.Ctx, c.ID, books.Signature{Actor: c.Actor.name(), Why: c.Why})
		if err != nil {
			return err
		}
		verb := "is reversed"
		if !changed {
			verb = "was already reversed"
		}
		fmt.Fprintf(p.Stderr, "Payment %d of %s on invoice %s %s.\n", paid.ID, money(paid.Cents, paid.Currency), paid.InvoiceNo, verb)
		return nil
	}))
}

type openingPaymentsCommand struct {
	Carrier  string        `required:"" placeholder:"NAME" help:"The carrier."`
	Through  string        `required:"" placeholder:"YYYY-MM-DD" help:"The date of the last invoice that has been paid."`
	Why      string        `required:"" placeholder:"TEXT" help:"The reason, such as 'matches the statement of 31 March'."`
	Actor    actorFlag     `embed:""`
	Database databaseFlags `embed:""`
}

// Run records the total of each invoice that has no payment yet.
func (c *openingPaymentsCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.withBooks(p.Ctx, func(b books.Books) error {
		last, err := invoice.ParseDate(c.Through)
		if err != nil || c.Carrier == "" {
			return usageError(errors.New("give a carrier, and --through as YYYY-MM-DD"))
		}
		recorded, err := b.PayThrough(p.Ctx, c.Carrier, last, books.Signature{Actor: c.Actor.name(), Why: c.Why})
		if err == nil {
			fmt.Fprintf(p.Stderr, "Recorded %s. See `waybill reconcile payments list`.\n", audit.Count(int64(len(recorded)), "payment"))
		}
		return err
	}))
}
