package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"waybill/carrier"
	"waybill/internal/finance"
	"waybill/internal/operations/audit"
	"waybill/internal/platform/command"
	"waybill/reconcile/invoice"
	"waybill/reconcile/store"
)

type invoicesCommand struct {
	Carrier  string        `placeholder:"NAME" help:"Only this carrier's invoices."`
	Open     bool          `help:"Only invoices with a remaining balance or a hold."`
	Database databaseFlags `embed:""`
}

// Run prints the invoices as CSV, newest first.
func (c *invoicesCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b finance.Books) error {
		name, err := store.New(b.DB).CarrierID(p.Ctx, c.Carrier)
		if err != nil {
			return err
		}
		invoices, err := store.New(b.DB).AllInvoices(p.Ctx, store.InvoiceFilter{Carrier: name, Open: c.Open})
		if err != nil {
			return err
		}
		return finance.WriteInvoices(p.Stdout, invoices)
	}))
}

type paymentsCommand struct {
	Record  recordPaymentCommand   `cmd:"" help:"Record a payment against an invoice. It is safe to repeat."`
	List    listPaymentsCommand    `cmd:"" help:"List payments, oldest first."`
	Reverse reversePaymentCommand  `cmd:"" help:"Undo a payment that was recorded by mistake."`
	Opening openingPaymentsCommand `cmd:"" help:"Mark a carrier's older invoices as paid, when you start to record payments."`
}

type recordPaymentCommand struct {
	Invoice   string        `arg:"" help:"The invoice's number, or its id from the invoices command."`
	Amount    string        `required:"" placeholder:"30.00" help:"The amount in the invoice's currency. For a refund from the carrier, write --amount=-30.00."`
	Reference string        `required:"" placeholder:"TEXT" help:"The bank's reference, which tells a repeat from a second payment."`
	Date      string        `placeholder:"YYYY-MM-DD" help:"The day of the payment. Default: today (UTC)."`
	Carrier   string        `placeholder:"NAME" help:"The invoice's carrier, if the number is not unique."`
	Overpay   bool          `help:"Accept an amount above the remaining balance."`
	Why       string        `placeholder:"TEXT" help:"A note."`
	Actor     actorFlag     `embed:""`
	Database  databaseFlags `embed:""`
}

// Run records the payment and prints the remaining balance.
func (c *recordPaymentCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.withBooks(p.Ctx, func(b finance.Books) error {
		i, err := c.invoice(p.Ctx, b)
		if err != nil {
			return err
		}
		n := finance.NewPayment{InvoiceID: i.ID(), Reference: c.Reference, Overpay: c.Overpay, Signature: finance.Signature{Actor: c.Actor.name(), Why: c.Why}}
		var wrong problems
		n.Cents, err = carrier.ParseCents(c.Amount, i.Currency)
		wrong.add("--amount", err)
		if c.Date != "" {
			n.PaidOn, err = invoice.ParseDate(c.Date)
			wrong.add("--date", err)
		}
		if len(wrong) > 0 {
			return usageError(errors.Join(wrong...))
		}
		payment, created, err := b.Pay(p.Ctx, n)
		if errors.Is(err, finance.ErrOverpayment) {
			err = fmt.Errorf("%w (--overpay)", err)
		}
		if err == nil {
			i, err = store.New(b.DB).Invoice(p.Ctx, n.InvoiceID)
		}
		if err != nil {
			return err
		}
		verb := "is recorded"
		if !created {
			verb = "was already recorded"
		}
		fmt.Fprintf(p.Stderr, "Payment %d %s. Invoice %s has %s left to pay and %s withheld.\n", payment.ID, verb, i.InvoiceNo,
			money(i.ToPayCents, i.Currency), money(i.HoldCents, i.Currency))
		return nil
	}))
}

func (c *recordPaymentCommand) invoice(ctx context.Context, b finance.Books) (store.Invoice, error) {
	name, nameErr := store.New(b.DB).CarrierID(ctx, c.Carrier)
	all, err := store.New(b.DB).AllInvoices(ctx, store.InvoiceFilter{Carrier: name})
	var found store.Invoice
	var choices []string
	for _, i := range all {
		if i.ID() == c.Invoice || invoice.Canonical(i.InvoiceNo) == invoice.Canonical(c.Invoice) {
			found, choices = i, append(choices, fmt.Sprintf("%s (%s, account %s, %s)", i.ID(), i.Carrier, i.Account, i.Currency))
		}
	}
	switch {
	case nameErr != nil, err != nil, len(choices) == 0:
		return found, cmp.Or(nameErr, err, store.NotFound(fmt.Sprintf("invoice %.60q", c.Invoice)))
	case len(choices) > 1:
		return found, usageError(fmt.Errorf("several invoices have this number, so give an id: %s", strings.Join(choices, ", ")))
	}
	return found, nil
}

type listPaymentsCommand struct {
	Carrier  string        `placeholder:"NAME" help:"Only payments to this carrier."`
	Database databaseFlags `embed:""`
}

// Run prints one payment per line.
func (c *listPaymentsCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b finance.Books) error {
		name, err := store.New(b.DB).CarrierID(p.Ctx, c.Carrier)
		if err != nil {
			return err
		}
		payments, err := b.AllPayments(p.Ctx, name)
		printRow(p.Stderr, "payment_id", "state", "paid_on", "carrier", "account", "invoice_no", "amount", "reference", "actor")
		for _, paid := range payments {
			state := "recorded"
			if paid.Reversal != nil {
				state = "reversed"
			}
			printRow(p.Stdout, paid.ID, state, paid.PaidOn, paid.Carrier, paid.Account, paid.InvoiceNo, money(paid.Cents, paid.Currency), paid.Reference, paid.Actor)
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
	return x.with(p.Ctx, c.Database.withBooks(p.Ctx, func(b finance.Books) error {
		paid, changed, err := b.ReversePayment(p.Ctx, c.ID, finance.Signature{Actor: c.Actor.name(), Why: c.Why})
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

// Run records the approved amount of each invoice that has no payment yet.
func (c *openingPaymentsCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.withBooks(p.Ctx, func(b finance.Books) error {
		last, err := invoice.ParseDate(c.Through)
		if err != nil || c.Carrier == "" {
			return usageError(errors.New("give a carrier, and --through as YYYY-MM-DD"))
		}
		name, err := store.New(b.DB).CarrierID(p.Ctx, c.Carrier)
		if err != nil {
			return err
		}
		recorded, err := b.PayThrough(p.Ctx, name, last, finance.Signature{Actor: c.Actor.name(), Why: c.Why})
		if err == nil {
			fmt.Fprintf(p.Stderr, "Recorded %s. See `waybill reconcile payments list`.\n", audit.Count(int64(len(recorded)), "payment"))
		}
		return err
	}))
}
