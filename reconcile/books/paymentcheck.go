package books

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"waybill/carrier/invoice"
	"waybill/reconcile/store"
)

// The limits of a payment.
const (
	// MaxReference is the number of characters in a reference.
	MaxReference = 100
	// MaxCents is the largest amount in either direction, in minor units.
	MaxCents = 1e15
	// MaxEarlyDays is how long before its invoice a payment may be dated without confirmation. It allows for
	// a payment in advance, and catches a mistyped year.
	MaxEarlyDays = 60
)

// Errors for a payment that needs confirmation. They are wrapped together with [store.ErrConflict].
var (
	ErrOverpayment  = errors.New("confirm the overpayment to record it anyway")
	ErrEarlyPayment = errors.New("correct the date, or confirm it to record the payment anyway")
)

// Confirmations accept payments that are probably mistakes.
type Confirmations struct {
	// Overpay accepts an amount beyond the invoice's unpaid total.
	Overpay bool
	// Early accepts a date more than [MaxEarlyDays] before the invoice's.
	Early bool
}

// validated checks the fields that do not depend on the invoice, and returns the payment as it is stored.
func (p Payment) validated(today invoice.Date) (_ Payment, err error) {
	if p.Reference = strings.Join(strings.Fields(p.Reference), " "); p.Difference && p.Reference == "" {
		p.Reference = "difference"
	}
	switch p.Signature, err = p.checked(false); {
	case err != nil:
		return p, err
	case p.Difference && p.Why == "":
		return p, invalid("a difference needs a reason, such as a settlement discount")
	case p.Cents == 0:
		return p, invalid("the amount must not be zero")
	case p.Cents < -MaxCents || p.Cents > MaxCents:
		return p, invalid("the amount is too large, so check its digits")
	case p.Reference == "" || utf8.RuneCountInString(p.Reference) > MaxReference || invoice.Damaged(p.Reference):
		return p, invalid("the reference must identify the payment in 1 to %d characters", MaxReference)
	case p.PaidOn > today+1: // It is already tomorrow in some time zones.
		return p, invalid("the payment date %s is in the future: record a payment once it is made", p.PaidOn)
	}
	return p, nil
}

// sharesReference reports whether another payment of the same invoice counts and has p's reference. A
// difference may have the reference of the payment that left it.
func (p Payment) sharesReference(o Payment) bool {
	return o.Reversal == nil && o.Difference == p.Difference && o.comparableReference() == p.comparableReference()
}

func referenceTaken(by Payment) error {
	return conflict("%s %d of %s on %s already has this reference", by.Type(), by.ID, amount(by.Cents, by.Currency), by.PaidOn)
}

// check refuses a payment that does not suit its invoice, unless a person has confirmed it.
func (p Payment) check(i store.Invoice, confirmed Confirmations) error {
	left := fmt.Sprintf("invoice %s has %s left to pay", i.InvoiceNo, amount(i.ToPayCents, i.Currency))
	if i.UnpaidCents() > max(i.ToPayCents, 0) {
		left += fmt.Sprintf(" (%s including the withheld amount)", amount(i.UnpaidCents(), i.Currency))
	}
	within := func(balance int64) bool { return p.Cents >= min(balance, 0) && p.Cents <= max(balance, 0) }
	// Paying the exact total releases any credit that was deducted from the invoice.
	inFull := i.PaidCents == 0 && p.Cents == i.TotalCents-i.RecordedCents
	// A refund may also take back credit that has been applied to other invoices.
	due := within(i.ToPayCents) || within(i.UnpaidCents()) || inFull || p.Cents < 0 && within(i.PayCents-i.PaidCents)
	var doubt error
	switch {
	case i.Prepaid:
		return conflict("invoice %s was debited from a prepaid account, so there is nothing to pay", i.InvoiceNo)
	case p.Difference && !within(i.ToPayCents):
		return conflict("%s, so a difference of %s does not fit: it must have the same sign, and must not be larger", left, amount(p.Cents, i.Currency))
	case !due && !confirmed.Overpay:
		doubt = fmt.Errorf("%s, not %s; %w", left, amount(p.Cents, i.Currency), ErrOverpayment)
	}
	// A withdrawn invoice has no date of its own.
	if days := i.Date - p.PaidOn; days > MaxEarlyDays && !i.Withdrawn && !confirmed.Early {
		early := fmt.Errorf("the date %s is %d days before invoice %s of %s; %w", p.PaidOn, int32(days), i.InvoiceNo, i.Date, ErrEarlyPayment)
		if doubt != nil {
			early = fmt.Errorf("%w. Also, %w", doubt, early)
		}
		doubt = early
	}
	if doubt != nil {
		return conflict("%w", doubt)
	}
	return nil
}
