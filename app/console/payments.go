package console

import (
	"cmp"
	"errors"
	"fmt"

	"waybill/carrier"
	"waybill/reconcile/books"
	"waybill/reconcile/store"
)

// paymentForm holds the values of the form that records a payment.
type paymentForm struct {
	Amount, Date, Reference, Why string
	// Overpay is the value of the checkbox that confirms an overpayment. It is empty if none is needed.
	Overpay string
	// Early is the same for a date long before the invoice's.
	Early string
	// Difference is true if the form records a difference instead.
	Difference bool
}

// paymentForm proposes the remaining balance and today, or repeats the input that was refused.
func (c *Console) paymentForm(r *request, i store.Invoice, refusal error) paymentForm {
	difference := r.field("type") == "difference"
	if refusal == nil {
		form := paymentForm{Date: r.today().String(), Difference: difference}
		if i.ToPayCents != 0 {
			form.Amount = carrier.Money{Cents: i.ToPayCents, Currency: i.Currency}.Decimal()
		}
		return form
	}
	form := paymentForm{Amount: r.field("amount"), Date: r.field("date"), Reference: r.field("reference"), Why: r.field("why"), Difference: difference}
	if errors.Is(refusal, books.ErrOverpayment) || r.field("overpay") != "" {
		form.Overpay = overpayment(form.Amount, i)
	}
	if errors.Is(refusal, books.ErrEarlyPayment) || r.field("early") != "" {
		form.Early = form.Date
	}
	return form
}

// overpayment identifies what the user confirms. Another amount or balance needs a new confirmation.
func overpayment(amount string, i store.Invoice) string {
	return fmt.Sprintf("%s:%d", amount, i.ToPayCents)
}

func (r *request) signature() books.Signature {
	return books.Signature{Actor: r.user.Actor, Why: r.field("why")}
}

func (c *Console) recordPayment(r *request) (string, error) {
	i, err := c.invoice(r)
	if err != nil {
		return "", err
	}
	n := books.NewPayment{
		InvoiceID: i.ID(), Reference: r.field("reference"), Signature: r.signature(),
		Difference: r.field("type") == "difference",
		Overpay:    r.field("overpay") == overpayment(r.field("amount"), i), Early: r.field("early") != "" && r.field("early") == r.field("date"),
	}
	if n.Cents, err = carrier.ParseCents(r.field("amount"), i.Currency); err != nil {
		example := carrier.Money{Cents: 123450, Currency: i.Currency}.Decimal()
		return "", invalid("Enter the amount in %s, such as %s, without a currency sign or thousands separators.", i.Currency, example)
	}
	if n.PaidOn, err = r.date("date"); err != nil {
		return "", err
	}
	n.PaidOn = cmp.Or(n.PaidOn, r.today())
	p, created, err := c.Books.Pay(r.Context(), n)
	switch {
	case err != nil:
		return "", err
	case !created:
		return "This " + p.Type() + " was already recorded, so it was not added again.", nil
	case p.Difference:
		return "Cleared a difference of " + money(p.Cents, p.Currency) + ".", nil
	case p.Cents < 0:
		return "Recorded a refund of " + money(-p.Cents, p.Currency) + ".", nil
	}
	return "Recorded a payment of " + money(p.Cents, p.Currency) + ".", nil
}

func (c *Console) reversePayment(r *request) (string, error) {
	p, changed, err := c.Books.ReversePayment(r.Context(), r.pathNumber("id"), r.signature())
	if !changed {
		return "This payment was already reversed.", err
	}
	return "Reversed the " + p.Type() + " of " + money(p.Cents, p.Currency) + ".", err
}
