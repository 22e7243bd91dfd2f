package store

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/invoice"
)

// Reliance is a payment or a close. It relies on some automatic allocations, which must then no longer move.
type Reliance struct {
	// Name is unique among those that have not been released, such as "payment 12" or "close 2026-03".
	Name  string
	Actor string
	// Invoice is the invoice that was paid. Through is the last day that was closed. Exactly one is set.
	Invoice reconcile.InvoiceKey
	Through invoice.Date
}

// PaymentName returns the [Reliance.Name] of a payment.
func PaymentName(id int64) string { return fmt.Sprint("payment ", id) }

// Fix stores the automatic allocations that payments or a close rely on: the credits that settle charges, and the
// credit notes and overpayments that are deducted from invoices. Call it in the transaction that stores them, afterwards.
func (s *Store) Fix(ctx context.Context, all ...Reliance) error {
	if len(all) == 0 {
		return nil
	}
	return s.allocating(ctx, all[0].Actor, "automatic", nil, func(a allocator) error {
		_, offsets, err := a.settledInvoices(ctx, InvoiceFilter{})
		if err != nil {
			return err
		}
		batch := new(pgx.Batch)
		for _, r := range all {
			paid := r.Invoice.ID()
			batch.Queue(fixCreditsQuery, r.Name, a.actor, r.Invoice.Carrier, paid, record.Day(r.Through))
			offsets = slices.DeleteFunc(offsets, func(o reconcile.Offset) bool {
				relied := max(o.From.Date, o.To.Date) <= r.Through || o.From.Canonical() == r.Invoice.Canonical() || o.To.Canonical() == r.Invoice.Canonical()
				if relied {
					batch.Queue(insertAllocation+`VALUES ($1, $2, $3, '', $4, 0, NULL, '', $5, NULL, $6, '')`,
						o.From.Carrier, o.From.ID(), o.To.ID(), o.Cents, r.Name, a.actor)
				}
				return relied
			})
		}
		return a.tx.SendBatch(ctx, batch).Close()
	})
}

// fixCreditsQuery stores what the credits of an invoice, or those up to a day, settle beyond what is already fixed.
const fixCreditsQuery = insertAllocation + `
	SELECT carrier, credit_id, finding_id, key, p.cents - f.cents, least(greatest(p.tax - f.tax, 0), p.cents - f.cents), NULL, '', $1, NULL, $2, ''
	FROM (
		SELECT carrier, credit_id, finding_id, key, sum(cents) AS cents, sum(tax_cents) AS tax FROM applied_credits
		WHERE allocation_id IS NULL AND (carrier = $3 AND invoice_ids @> ARRAY[$4] OR applied_on <= $5)
		GROUP BY 1, 2, 3, 4
	) AS p, LATERAL (
		SELECT coalesce(sum(cents), 0) AS cents, coalesce(sum(tax_cents), 0) AS tax FROM ` + record.Allocations + ` a
		WHERE source_id = credit_id AND target_id = finding_id AND fixed_by <> ''
	) AS f
	WHERE p.cents > f.cents`

// Release undoes [Store.Fix] for a payment that is reversed, or a month that is reopened.
func (s *Store) Release(ctx context.Context, name, actor string) error {
	return s.allocating(ctx, actor, "released", nil, func(a allocator) error {
		_, err := a.reverse(ctx, `fixed_by = $3 AND fixed_by <> ''`, name)
		return err
	})
}
