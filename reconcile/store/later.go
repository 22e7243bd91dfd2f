package store

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/internal/record"
)

// LaterInvoice is an imported invoice that does not count yet, because it is dated after its account's latest evaluation.
type LaterInvoice struct {
	reconcile.InvoiceKey
	Date invoice.Date
	// TotalCents is in minor units.
	TotalCents       int64
	FileID, FileName string
}

// LaterInvoices returns the later invoices that match, earliest first. It ignores the paging.
func (s *Store) LaterInvoices(ctx context.Context, f InvoiceFilter) ([]LaterInvoice, error) {
	if err := checkText(f.Carrier, f.Account); err != nil {
		return nil, err
	}
	rows, _ := s.db.Query(ctx, `
		SELECT i.carrier, account, invoice_no, currency, invoice_date - date '1970-01-01', coalesce(stated_cents, cents), left(sha256, 12), name
		FROM (SELECT carrier, max(as_of) AS as_of FROM reconcile_runs WHERE $1 IN ('', carrier) GROUP BY 1) AS r
		JOIN invoices i ON i.carrier = r.carrier AND i.invoice_date > r.as_of
		JOIN invoice_files USING (file_id)
		WHERE NOT i.superseded AND sha256 NOT IN `+record.Withdrawn+` AND reconcile_key($2) IN ('', reconcile_key(account))
		ORDER BY invoice_date, invoice_id`, f.Carrier, f.Account)
	later, err := pgx.CollectRows(rows, pgx.RowToStructByPos[LaterInvoice])
	return slices.DeleteFunc(later, func(l LaterInvoice) bool {
		return !f.matches(Invoice{InvoiceKey: l.InvoiceKey, Date: l.Date, ToPayCents: l.TotalCents})
	}), err
}
