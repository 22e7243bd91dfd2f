package books

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

// Payment is money paid against an invoice. A negative one is a refund from the carrier.
type Payment struct {
	ID int64
	reconcile.InvoiceKey
	Cents  int64
	PaidOn invoice.Date
	// Reference is the bank's or the accounting system's.
	Reference string
	// Difference is true if no money moved: the entry clears a settlement discount or a small remainder.
	Difference bool
	Signature
	RecordedAt time.Time
	// Reversal says who undid the payment, or is nil.
	Reversal *Signature
}

// Type is "payment", "refund" or "difference".
func (p Payment) Type() string {
	switch {
	case p.Difference:
		return "difference"
	case p.Cents < 0:
		return "refund"
	}
	return "payment"
}

// State is "recorded" or "reversed".
func (p Payment) State() string {
	if p.Reversal != nil {
		return "reversed"
	}
	return "recorded"
}

// NewPayment is a request to record a payment. Its Why is optional, except for a difference.
type NewPayment struct {
	// InvoiceID is a [reconcile.InvoiceKey.ID].
	InvoiceID string
	// Cents is in the invoice's currency. Currency, if set, must be that currency.
	Cents    int64
	Currency string
	// PaidOn is today (UTC) if 0.
	PaidOn invoice.Date
	// Reference is optional for a difference.
	Reference string
	// Difference records a [Payment.Difference]. It can never exceed the remaining balance.
	Difference bool
	// Overpay accepts an amount beyond the invoice's unpaid total.
	Overpay bool
	// Early accepts a date more than [MaxEarlyDays] before the invoice's.
	Early bool
	Signature
}

// Pay records a payment, and reports whether it is new. A repeat with the same invoice, reference and
// amount changes nothing. If the payment needs both confirmations, the error matches both.
func (b Books) Pay(ctx context.Context, n NewPayment) (p Payment, created bool, err error) {
	today := invoice.DateOf(b.Now(), time.UTC)
	p, err = Payment{
		Cents: n.Cents, PaidOn: cmp.Or(n.PaidOn, today), Reference: n.Reference, Difference: n.Difference, Signature: n.Signature,
	}.validated(today)
	if err != nil {
		return p, false, err
	}
	err = b.changePayments(ctx, func(tx pgx.Tx) error {
		i, err := Books{DB: tx}.Invoice(ctx, n.InvoiceID)
		if err != nil {
			return err
		}
		earlier, err := Books{DB: tx}.Payments(ctx, i.InvoiceKey)
		at := slices.IndexFunc(earlier, p.sharesReference)
		switch {
		case err != nil:
			return err
		case n.Currency != "" && !strings.EqualFold(n.Currency, i.Currency):
			return invalid("the payment is in %.3s, but invoice %s is in %s", n.Currency, i.InvoiceNo, i.Currency)
		case at >= 0 && (earlier[at].Cents != p.Cents || n.PaidOn != 0 && earlier[at].PaidOn != p.PaidOn):
			return referenceTaken(earlier[at])
		case at >= 0:
			p = earlier[at]
			return nil
		}
		if err := p.check(i, Confirmations{Overpay: n.Overpay, Early: n.Early}); err != nil {
			return err
		}
		p.InvoiceKey, created = i.InvoiceKey, true
		return insertPayment(ctx, tx, &p, nil, audit.Pay)
	})
	return p, created && err == nil, err
}

// openingReference marks the payments of [Books.PayThrough].
const openingReference = "opening balance"

// PayThrough records that a carrier's invoices up to a day were paid in full, each on its due date or
// today if that is earlier. It is for invoices from before payments were recorded, and skips those that
// have one. Credit notes get negative payments, so that they do not offset later invoices.
//
// The payments include withheld amounts, so that no later decision makes an invoice payable. A repeat completes an
// invoice whose opening payment is less than its total.
func (b Books) PayThrough(ctx context.Context, carrierName string, last invoice.Date, by Signature) (recorded []Payment, err error) {
	if err := b.resolve(ctx, &carrierName); err != nil {
		return nil, err
	}
	if by, err = by.checked(true); err != nil {
		return nil, err
	}
	today := invoice.DateOf(b.Now(), time.UTC)
	err = b.changePayments(ctx, func(tx pgx.Tx) error {
		invoices, err := store.New(tx).AllInvoices(ctx, store.InvoiceFilter{Carrier: carrierName, To: last})
		if err != nil || len(invoices) == 0 {
			return cmp.Or(err, invalid("carrier %.60q has no invoice up to %s", carrierName, last))
		}
		earlier, err := payments(ctx, tx, `p.carrier = $1 AND p.reference = $2 AND r.payment_id IS NULL`, carrierName, openingReference)
		if err != nil {
			return err
		}
		for _, i := range slices.Backward(invoices) {
			owed := i.TotalCents - i.RecordedCents - i.PaidCents
			incomplete := owed > 0 && slices.ContainsFunc(earlier, func(p Payment) bool { return p.Canonical() == i.Canonical() })
			if owed == 0 || i.Prepaid || i.Withdrawn || i.PaidCents != 0 && !incomplete {
				continue
			}
			p := Payment{InvoiceKey: i.InvoiceKey, Cents: owed, PaidOn: min(cmp.Or(i.Due, i.Date), today), Reference: openingReference, Signature: by}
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
		p.Reversal, changed = &by, true
		return reverse(ctx, tx, p, by)
	})
	return p, changed && err == nil, err
}

func reverse(ctx context.Context, tx pgx.Tx, p Payment, by Signature) error {
	reversal := p
	reversal.Cents, reversal.Signature = -p.Cents, by
	return insertPayment(ctx, tx, &reversal, &p.ID, audit.Reverse)
}

// changePayments runs one change at a time, so that two payments cannot both take the same remaining balance.
// It then fixes the allocations that the new payments rely on.
func (b Books) changePayments(ctx context.Context, change func(pgx.Tx) error) error {
	return pgx.BeginFunc(ctx, b.DB, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `SELECT pg_advisory_xact_lock(hashtextextended('waybill payments', 0))`); err != nil {
			return err
		}
		var before int64
		if err := tx.QueryRow(ctx, `SELECT coalesce(max(payment_id), 0) FROM invoice_payments`).Scan(&before); err != nil {
			return err
		}
		if err := change(tx); err != nil {
			return err
		}
		return store.New(tx).FixPayments(ctx, before, evaluate.Actor)
	})
}

// insertPayment is the only function that writes a payment, a difference or a reversal.
func insertPayment(ctx context.Context, tx pgx.Tx, p *Payment, reverses *int64, action audit.Action) error {
	err := tx.QueryRow(ctx, `
		INSERT INTO invoice_payments (carrier, account, invoice_no, currency, cents, paid_on, reference, reverses, actor, why, difference)
		VALUES ($1, $2, $3, $4, $5, `+day("$6")+`, $7, $8, $9, $10, $11)
		RETURNING payment_id, recorded_at`,
		p.Carrier, p.Account, p.InvoiceNo, p.Currency, p.Cents, int32(p.PaidOn), p.Reference, reverses, p.Actor, p.Why, p.Difference,
	).Scan(&p.ID, &p.RecordedAt)
	if err != nil {
		return fmt.Errorf("recording the payment: %w", err)
	}
	format := "%s to %s on %s, reference %s"
	if p.Difference {
		format = "difference of %s with %s on %s, reference %s"
	}
	return audit.Record(audit.WithReason(audit.WithActor(ctx, p.Actor), p.Why), tx, action, p.InvoiceNo,
		fmt.Sprintf(format, amount(p.Cents, p.Currency), p.Carrier, p.PaidOn, p.Reference))
}

// Payments returns the payments of an invoice, oldest first, including those that were reversed.
func (b Books) Payments(ctx context.Context, i reconcile.InvoiceKey) ([]Payment, error) {
	return payments(ctx, b.DB, `
		(p.carrier, reconcile_key(p.account), reconcile_key(p.invoice_no), p.currency) = ($1, reconcile_key($2), reconcile_key($3), $4)`,
		i.Carrier, i.Account, i.InvoiceNo, i.Currency)
}

// PaymentFilter selects payments. Empty fields match everything.
type PaymentFilter struct {
	Carrier, Reference string
	// From and To are the first and last payment date.
	From, To invoice.Date
}

// AllPayments returns the payments that match, oldest first, including those that were reversed.
func (b Books) AllPayments(ctx context.Context, f PaymentFilter) ([]Payment, error) {
	if err := b.resolve(ctx, &f.Carrier); err != nil {
		return nil, err
	}
	if invoice.Damaged(f.Carrier) || invoice.Damaged(f.Reference) {
		return nil, invalid("the carrier and the reference must be text")
	}
	return payments(ctx, b.DB, `
		$1 IN ('', p.carrier) AND lower($2) IN ('', lower(p.reference)) AND p.paid_on BETWEEN `+day("$3")+` AND `+day("$4"),
		f.Carrier, f.Reference, int32(f.From), int32(cmp.Or(f.To, 1<<30)))
}

func payments(ctx context.Context, db store.DB, where string, args ...any) ([]Payment, error) {
	rows, _ := db.Query(ctx, `
		SELECT p.payment_id AS id, p.carrier, p.account, p.invoice_no, p.currency, p.cents,
			p.paid_on - date '1970-01-01' AS paid_on, p.reference, p.difference, p.actor, p.why, p.recorded_at,
			CASE WHEN r.actor <> '' THEN json_build_object('Actor', r.actor, 'Why', r.why) END AS reversal
		FROM invoice_payments p LEFT JOIN invoice_payments r ON r.reverses = p.payment_id
		WHERE p.reverses IS NULL AND `+where+`
		ORDER BY p.paid_on, p.payment_id`, args...)
	return pgx.CollectRows(rows, pgx.RowToStructByName[Payment])
}
