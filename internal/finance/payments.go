package finance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"waybill/internal/operations/audit"
	"waybill/reconcile"
	"waybill/reconcile/invoice"
	"waybill/reconcile/store"
)

// Payment is money paid against an invoice. A negative one is a refund from the carrier.
type Payment struct {
	ID int64
	reconcile.InvoiceKey
	Cents  int64
	PaidOn invoice.Date
	// Reference is the bank's or the accounting system's.
	Reference string
	Signature
	RecordedAt time.Time
	// Reversal says who undid the payment, or is nil.
	Reversal *Signature
}

// NewPayment is a request to record a payment. Its Why is optional.
type NewPayment struct {
	// InvoiceID is a [reconcile.InvoiceKey.ID].
	InvoiceID string
	// Cents is in the invoice's currency. Currency, if set, must be that currency.
	Cents    int64
	Currency string
	// PaidOn is today (UTC) if 0.
	PaidOn    invoice.Date
	Reference string
	// Overpay accepts an amount beyond the remaining balance.
	Overpay bool
	Signature
}

// ErrOverpayment is wrapped, with [store.ErrConflict], by the error for a payment that needs [NewPayment.Overpay].
var ErrOverpayment = errors.New("confirm the overpayment to record it anyway")

// The limits of a payment: characters in its reference, and minor units in either direction.
const (
	MaxReference = 100
	MaxCents     = 1e15
)

// Pay records a payment, and reports whether it is new. A repeat with the same invoice, reference and
// amount changes nothing.
func (b Books) Pay(ctx context.Context, n NewPayment) (p Payment, created bool, err error) {
	today := invoice.DateOf(b.Now(), time.UTC)
	p = Payment{Cents: n.Cents, PaidOn: cmp.Or(n.PaidOn, today), Reference: strings.Join(strings.Fields(n.Reference), " ")}
	switch p.Signature, err = n.checked(false); {
	case err != nil:
		return p, false, err
	case p.Cents == 0 || p.Cents < -MaxCents || p.Cents > MaxCents:
		return p, false, invalid("the amount must not be zero, and must be at most 10^15 minor units")
	case p.Reference == "" || utf8.RuneCountInString(p.Reference) > MaxReference || invoice.Damaged(p.Reference):
		return p, false, invalid("the reference must identify the payment in 1 to %d characters", MaxReference)
	case p.PaidOn > today+1: // It is already tomorrow in some time zones.
		return p, false, invalid("the payment date %s is in the future: record a payment once it is made", p.PaidOn)
	}
	err = b.changePayments(ctx, func(tx pgx.Tx) error {
		i, err := store.New(tx).Invoice(ctx, n.InvoiceID)
		if err != nil {
			return err
		}
		earlier, err := Books{DB: tx}.Payments(ctx, i.InvoiceKey)
		at := slices.IndexFunc(earlier, func(o Payment) bool { return o.Reversal == nil && strings.EqualFold(o.Reference, p.Reference) })
		switch {
		case err != nil:
			return err
		case n.Currency != "" && !strings.EqualFold(n.Currency, i.Currency):
			return invalid("the payment is in %.3s, but invoice %s is in %s", n.Currency, i.InvoiceNo, i.Currency)
		case at >= 0 && (earlier[at].Cents != p.Cents || n.PaidOn != 0 && earlier[at].PaidOn != p.PaidOn):
			return conflict("payment %d of %s on %s already has this reference", earlier[at].ID, amount(earlier[at].Cents, i.Currency), earlier[at].PaidOn)
		case at >= 0:
			p = earlier[at]
			return nil
		}
		if err := n.fits(i); err != nil {
			return err
		}
		p.InvoiceKey, created = i.InvoiceKey, true
		return insertPayment(ctx, tx, &p, nil, audit.Pay)
	})
	return p, created && err == nil, err
}

// fits refuses a payment that would leave the invoice overpaid, or a refund that is not due.
func (n NewPayment) fits(i store.Invoice) error {
	switch {
	case i.Prepaid:
		return conflict("invoice %s was debited from a prepaid account, so there is nothing to pay", i.InvoiceNo)
	case n.Overpay, n.Cents > 0 && n.Cents <= i.ToPayCents, n.Cents < 0 && n.Cents >= min(i.ToPayCents, i.PayCents-i.PaidCents):
		return nil
	}
	return fmt.Errorf("%w: invoice %s has %s left to pay, not %s; %w", store.ErrConflict, i.InvoiceNo,
		amount(i.ToPayCents, i.Currency), amount(n.Cents, i.Currency), ErrOverpayment)
}

// PayThrough records that a carrier's invoices up to a day were paid as approved, each on its due date or
// today if that is earlier. It is for invoices from before payments were recorded, and skips those that
// have one. Credit notes get negative payments, so that they do not offset later invoices.
func (b Books) PayThrough(ctx context.Context, carrierName string, last invoice.Date, by Signature) (recorded []Payment, err error) {
	if by, err = by.checked(true); err != nil {
		return nil, err
	}
	today := invoice.DateOf(b.Now(), time.UTC)
	err = b.changePayments(ctx, func(tx pgx.Tx) error {
		invoices, err := store.New(tx).AllInvoices(ctx, store.InvoiceFilter{Carrier: carrierName, To: last})
		if err != nil || len(invoices) == 0 {
			return cmp.Or(err, invalid("carrier %.60q has no invoice up to %s", carrierName, last))
		}
		for _, i := range slices.Backward(invoices) {
			if i.PayCents == 0 || i.PaidCents != 0 {
				continue
			}
			p := Payment{InvoiceKey: i.InvoiceKey, Cents: i.PayCents, PaidOn: min(cmp.Or(i.Due, i.Date), today), Reference: "opening balance", Signature: by}
			if err := insertPayment(ctx, tx, &p, nil, audit.Pay); err != nil {
				return err
			}
			recorded = append(recorded, p)
		}
		return nil
	})
	return recorded, err
}

// ReversePayment undoes a payment that was recorded by mistake, as of its own date, and reports whether
// it still counted.
func (b Books) ReversePayment(ctx context.Context, id int64, by Signature) (p Payment, changed bool, err error) {
	if by, err = by.checked(true); err != nil {
		return p, false, err
	}
	err = b.changePayments(ctx, func(tx pgx.Tx) error {
		found, err := payments(ctx, tx, `p.payment_id = $1`, id)
		if err != nil || len(found) == 0 {
			return cmp.Or(err, store.NotFound("payment"))
		}
		if p = found[0]; p.Reversal != nil {
			return nil
		}
		reversal := p
		reversal.Cents, reversal.Signature, p.Reversal, changed = -p.Cents, by, &by, true
		return insertPayment(ctx, tx, &reversal, &id, audit.Reverse)
	})
	return p, changed && err == nil, err
}

// changePayments runs one change at a time, so that two payments cannot both take the same remaining balance.
func (b Books) changePayments(ctx context.Context, change func(pgx.Tx) error) error {
	return pgx.BeginFunc(ctx, b.DB, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `SELECT pg_advisory_xact_lock(hashtextextended('waybill payments', 0))`); err != nil {
			return err
		}
		return change(tx)
	})
}

func insertPayment(ctx context.Context, tx pgx.Tx, p *Payment, reverses *int64, action audit.Action) error {
	err := tx.QueryRow(ctx, `
		INSERT INTO invoice_payments (carrier, account, invoice_no, currency, cents, paid_on, reference, reverses, actor, why)
		VALUES ($1, $2, $3, $4, $5, `+day("$6")+`, $7, $8, $9, $10)
		RETURNING payment_id, recorded_at`,
		p.Carrier, p.Account, p.InvoiceNo, p.Currency, p.Cents, int32(p.PaidOn), p.Reference, reverses, p.Actor, p.Why).Scan(&p.ID, &p.RecordedAt)
	if err != nil {
		return fmt.Errorf("recording the payment: %w", err)
	}
	return audit.Record(audit.WithReason(audit.WithActor(ctx, p.Actor), p.Why), tx, action, p.InvoiceNo,
		fmt.Sprintf("%s to %s on %s, reference %s", amount(p.Cents, p.Currency), p.Carrier, p.PaidOn, p.Reference))
}

// Payments returns the payments of an invoice, oldest first, including those that were reversed.
func (b Books) Payments(ctx context.Context, i reconcile.InvoiceKey) ([]Payment, error) {
	return payments(ctx, b.DB, `
		(p.carrier, reconcile_key(p.account), reconcile_key(p.invoice_no), p.currency) = ($1, reconcile_key($2), reconcile_key($3), $4)`,
		i.Carrier, i.Account, i.InvoiceNo, i.Currency)
}

// AllPayments returns the payments to a carrier, or to all if the name is empty, oldest first.
func (b Books) AllPayments(ctx context.Context, carrierName string) ([]Payment, error) {
	if invoice.Damaged(carrierName) {
		return nil, invalid("the carrier must be text")
	}
	return payments(ctx, b.DB, `$1 IN ('', p.carrier)`, carrierName)
}

func payments(ctx context.Context, db store.DB, where string, args ...any) ([]Payment, error) {
	rows, _ := db.Query(ctx, `
		SELECT p.payment_id AS id, p.carrier, p.account, p.invoice_no, p.currency, p.cents,
			p.paid_on - date '1970-01-01' AS paid_on, p.reference, p.actor, p.why, p.recorded_at,
			CASE WHEN r.actor <> '' THEN json_build_object('Actor', r.actor, 'Why', r.why) END AS reversal
		FROM invoice_payments p LEFT JOIN invoice_payments r ON r.reverses = p.payment_id
		WHERE p.reverses IS NULL AND `+where+`
		ORDER BY p.paid_on, p.payment_id`, args...)
	return pgx.CollectRows(rows, pgx.RowToStructByName[Payment])
}
