package store

import (
	"cmp"
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/invoice"
)

// A payment or a close relies on automatic allocations: the credits that settle charges, and the credit notes and
// overpayments that are deducted from invoices. The functions in this file store those allocations, so that they no
// longer move. Call each in the transaction that stores the payment or the close, afterwards.

// FixMonth stores the automatic allocations up to the last day of a month that is being closed.
func (s *Store) FixMonth(ctx context.Context, last invoice.Date, actor string) error {
	return s.allocating(ctx, actor, "automatic", nil, func(a allocator) error {
		batch := new(pgx.Batch)
		batch.Queue(fmt.Sprintf(fixCreditsQuery, `applied_on <= $3`), closeName(last), a.actor, record.Day(last))
		return a.fixOffsets(ctx, batch, func(o reconcile.Offset) string {
			if max(o.From.Date, o.To.Date) > last {
				return ""
			}
			return closeName(last)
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

// FixPayments stores the automatic allocations of the invoices whose payments have changed after the given payment id,
// and releases those of the payments that have been reversed since.
func (s *Store) FixPayments(ctx context.Context, after int64, actor string) error {
	return s.allocating(ctx, actor, "the payment was reversed", nil, func(a allocator) error {
		_, err := a.reverse(ctx, `
			fixed_by <> '' AND fixed_by = ANY (ARRAY(SELECT 'payment ' || reverses FROM invoice_payments WHERE payment_id > $3))`, after)
		if err != nil {
			return err
		}
		return a.fixPayments(ctx, `max(payment_id) > $1`, after)
	})
}

// fixPayments attributes the allocations of each invoice that meets a condition to the invoice's latest payment.
func (a allocator) fixPayments(ctx context.Context, having string, arg any) error {
	rows, _ := a.tx.Query(ctx, `
		SELECT carrier, min(account), min(invoice_no), currency, coalesce('payment ' || max(payment_id) FILTER (WHERE counts), '')
		FROM invoice_payments p,
			LATERAL (SELECT reverses IS NULL AND NOT EXISTS (SELECT FROM invoice_payments r WHERE r.reverses = p.payment_id)) AS c (counts)
		GROUP BY carrier, reconcile_key(account), reconcile_key(invoice_no), currency
		HAVING bool_or(counts) AND `+having, arg)
	batch, names := new(pgx.Batch), make(map[reconcile.InvoiceKey]string)
	var paid reconcile.InvoiceKey
	var name string
	_, err := pgx.ForEachRow(rows, []any{&paid.Carrier, &paid.Account, &paid.InvoiceNo, &paid.Currency, &name}, func() error {
		names[paid.Canonical()] = name
		batch.Queue(fmt.Sprintf(fixCreditsQuery, `invoice_ids @> ARRAY[$3]`), name, a.actor, paid.ID())
		return nil
	})
	if err != nil || len(names) == 0 {
		return err
	}
	return a.fixOffsets(ctx, batch, func(o reconcile.Offset) string { return cmp.Or(names[o.To.Canonical()], names[o.From.Canonical()]) })
}

// fixOffsets adds to a batch each offset for which fixedBy returns a name, and sends the batch.
func (a allocator) fixOffsets(ctx context.Context, batch *pgx.Batch, fixedBy func(reconcile.Offset) string) error {
	_, offsets, err := a.settledInvoices(ctx, InvoiceFilter{})
	if err != nil {
		return err
	}
	for _, o := range offsets {
		if name := fixedBy(o); name != "" {
			batch.Queue(insertAllocation+`VALUES ($1, $2, $3, '', $4, 0, NULL, '', $5, NULL, $6, '')`,
				o.From.Carrier, o.From.ID(), o.To.ID(), o.Cents, name, a.actor)
		}
	}
	return a.tx.SendBatch(ctx, batch).Close()
}

// fixCreditsQuery stores what credits settle beyond what is already fixed. Its placeholder selects them.
const fixCreditsQuery = insertAllocation + `
	SELECT carrier, credit_id, finding_id, key, p.cents - f.cents, least(greatest(p.tax - f.tax, 0), p.cents - f.cents), NULL, '', $1, NULL, $2, ''
	FROM (
		SELECT carrier, credit_id, finding_id, key, sum(cents) AS cents, sum(tax_cents) AS tax FROM applied_credits
		WHERE allocation_id IS NULL AND %s
		GROUP BY 1, 2, 3, 4
	) AS p, LATERAL (
		SELECT coalesce(sum(cents), 0) AS cents, coalesce(sum(tax_cents), 0) AS tax FROM ` + record.Allocations + ` a
		WHERE source_id = credit_id AND target_id = finding_id AND fixed_by <> ''
	) AS f
	WHERE p.cents > f.cents`
