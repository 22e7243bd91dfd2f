package store

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// A payment or a close relies on automatic allocations: the credits that settle charges, and the credit notes and
// overpayments that are deducted from invoices. The functions in this file store those allocations, so that they no
// longer move. Each payment and each close stores all that it relies on, so that reversing or reopening one does not
// release what another relies on. Call each in the transaction that stores the payment or the close, afterwards.

// FixMonth freezes the automatic allocations up to a month's last day. Call it after storing the close, in the same
// transaction.
func (s *Store) FixMonth(ctx context.Context, last invoice.Date, actor string) error {
	return s.allocating(ctx, actor, "automatic", nil, func(a allocator) error {
		batch := new(pgx.Batch)
		batch.Queue(fmt.Sprintf(fixCreditsQuery, `applied_on <= $3`), closeName(last), a.actor, record.Day(last))
		return a.fixOffsets(ctx, batch, func(o reconcile.Offset) []string {
			if max(o.From.Date, o.To.Date) > last {
				return nil
			}
			return []string{closeName(last)}
		})
	})
}

// ReleaseMonth undoes [Store.FixMonth] for a month that is being reopened.
func (s *Store) ReleaseMonth(ctx context.Context, last invoice.Date, actor string) error {
	return s.allocating(ctx, actor, "the month was reopened", nil, func(a allocator) error {
		_, err := a.reverse(ctx, `fixed_by <> '' AND fixed_by = $3`, closeName(last))
		return err
	})
}

func closeName(last invoice.Date) string { return "close " + last.String() }

// FixPayments freezes the automatic allocations that the payments after the given id rely on, and releases those of
// reversed payments. Call it after storing the payments, in the same transaction.
func (s *Store) FixPayments(ctx context.Context, after int64, actor string) error {
	return s.allocating(ctx, actor, "the payment was reversed", nil, func(a allocator) error {
		_, err := a.reverse(ctx, `
			fixed_by <> '' AND fixed_by = ANY (ARRAY(SELECT 'payment ' || reverses FROM invoice_payments WHERE payment_id > $3))`, after)
		if err != nil {
			return err
		}
		return a.fixPayments(ctx, `payment_id > $1`, after)
	})
}

// fixPayments stores the allocations of the invoice of each payment that counts and meets a condition.
func (a allocator) fixPayments(ctx context.Context, where string, arg any) error {
	rows, _ := a.tx.Query(ctx, `
		SELECT carrier, account, invoice_no, currency, 'payment ' || payment_id FROM invoice_payments p
		WHERE reverses IS NULL AND NOT EXISTS (SELECT FROM invoice_payments r WHERE r.reverses = p.payment_id) AND `+where+`
		ORDER BY payment_id`, arg)
	batch, names := new(pgx.Batch), make(map[reconcile.InvoiceKey][]string)
	var paid reconcile.InvoiceKey
	var name string
	_, err := pgx.ForEachRow(rows, []any{&paid.Carrier, &paid.Account, &paid.InvoiceNo, &paid.Currency, &name}, func() error {
		names[paid.Canonical()] = append(names[paid.Canonical()], name)
		batch.Queue(fmt.Sprintf(fixCreditsQuery, `invoice_ids @> ARRAY[$3]`), name, a.actor, paid.ID())
		return nil
	})
	if err != nil || len(names) == 0 {
		return err
	}
	return a.fixOffsets(ctx, batch, func(o reconcile.Offset) []string {
		return slices.Concat(names[o.To.Canonical()], names[o.From.Canonical()])
	})
}

// fixOffsets adds each offset to a batch, once for each name that fixedBy returns, and sends the batch.
func (a allocator) fixOffsets(ctx context.Context, batch *pgx.Batch, fixedBy func(reconcile.Offset) []string) error {
	_, settled, err := a.settledInvoices(ctx, InvoiceFilter{})
	if err != nil {
		return err
	}
	for _, o := range settled.offsets {
		for _, name := range fixedBy(o) {
			batch.Queue(fixOffsetQuery, name, a.actor, o.From.Carrier, o.From.ID(), o.To.ID(), o.Cents)
		}
	}
	return a.tx.SendBatch(ctx, batch).Close()
}

// notFixedYet is true of an allocation "p" that the payment or close $1 has to store. A close need not repeat an earlier
// close, because that month cannot be reopened first.
const notFixedYet = `NOT EXISTS (
	SELECT FROM ` + record.Allocations + ` a
	WHERE (a.source_id, a.target_id) = (p.source_id, p.target_id) AND a.cents >= p.cents
		AND (fixed_by = $1 OR starts_with(fixed_by, 'close') AND starts_with($1, 'close'))
)`

const fixOffsetQuery = insertAllocation + `
	SELECT $3, source_id, target_id, '', cents, 0, NULL, '', $1, NULL, $2, ''
	FROM (VALUES ($4::text, $5::text, $6::bigint)) AS p (source_id, target_id, cents)
	WHERE ` + notFixedYet

// fixCreditsQuery stores what credits settle automatically. Its placeholder selects them.
const fixCreditsQuery = insertAllocation + `
	SELECT carrier, source_id, target_id, key, cents, tax, NULL, '', $1, NULL, $2, ''
	FROM (
		SELECT carrier, credit_id AS source_id, finding_id AS target_id, key, sum(cents) AS cents, sum(tax_cents) AS tax FROM applied_credits
		WHERE allocation_id IS NULL AND %s
		GROUP BY 1, 2, 3, 4
	) AS p
	WHERE ` + notFixedYet
