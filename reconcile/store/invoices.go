package store

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/internal/record"
	"waybill/reconcile/invoice"
)

// Invoice is an invoice, or one day of a feed, as last evaluated. Amounts are in minor units.
type Invoice struct {
	reconcile.InvoiceKey
	Date invoice.Date
	// StatedCents is nil if the file states no total.
	StatedCents                     *int64
	Lines, LineCents, TransferCents int64
	Foots                           bool
	// PayCents and HoldCents add up to TotalCents. They reflect decisions immediately.
	TotalCents, PayCents, HoldCents int64

	id string
}

// InvoiceFilter selects invoices. Empty fields match everything.
type InvoiceFilter struct {
	Carrier, Account, InvoiceNo string
	// From and To are the first and last invoice date.
	From, To invoice.Date
	Paging
}

// Invoices returns one page of invoices, newest first.
func (s *Store) Invoices(ctx context.Context, f InvoiceFilter) (Page[Invoice], error) {
	after, err := f.after("invoices")
	if err := cmp.Or(err, checkText(f.Carrier, f.Account, f.InvoiceNo)); err != nil {
		return Page[Invoice]{}, err
	}
	rows, _ := s.db.Query(ctx, `
		SELECT invoice_id::text, carrier, account, invoice_no, currency, invoice_date, stated_cents, lines, cents, transfer_cents, foots,
			coalesce(stated_cents, cents), (
				SELECT least(coalesce(sum(f.hold_cents), 0), greatest(coalesce(i.stated_cents, i.cents), 0))::bigint
				FROM findings f
				WHERE f.carrier = i.carrier AND f.currency = i.currency AND f.hold_cents > 0
					AND reconcile_key(f.invoice_no) = reconcile_key(i.invoice_no) AND reconcile_key(f.account) = reconcile_key(i.account)
					-- An accepted version stays on hold until it has been evaluated.
					AND (f.state IN ('new', 'open', 'disputed') OR f.state <> 'cleared' AND EXISTS (
						SELECT FROM invoice_contents c WHERE c.carrier = f.carrier AND c.digest = f.content AND c.accepted
					))
			)
		FROM invoice_totals i
		WHERE $1 IN ('', carrier) AND reconcile_key($2) IN ('', reconcile_key(account)) AND reconcile_key($3) IN ('', reconcile_key(invoice_no))
			AND invoice_date BETWEEN coalesce($4, invoice_date) AND coalesce($5, invoice_date)
			AND ($7 = '' OR (invoice_date - date '1970-01-01', invoice_id::text) < ($6::bigint, $7))
		ORDER BY invoice_date DESC, 1 DESC
		LIMIT $8`, f.Carrier, f.Account, f.InvoiceNo, record.Day(f.From), record.Day(f.To), after.key, after.id, f.limit()+1)
	items, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (i Invoice, err error) {
		err = row.Scan(&i.id, &i.Carrier, &i.Account, &i.InvoiceNo, &i.Currency, record.Date(&i.Date), &i.StatedCents, &i.Lines,
			&i.LineCents, &i.TransferCents, &i.Foots, &i.TotalCents, &i.HoldCents)
		i.PayCents = i.TotalCents - i.HoldCents
		return i, err
	})
	return pageOf(items, f.Paging, func(i Invoice) cursor { return cursor{"invoices", int64(i.Date), i.id} }), err
}
