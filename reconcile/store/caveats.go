package store

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/books/caveat"
	"waybill/reconcile/internal/record"
)

// CaveatFacts returns what the warnings about a carrier's amounts to pay depend on. An empty name selects all carriers.
func (s *Store) CaveatFacts(ctx context.Context, carrierName string) (caveat.Facts, error) {
	credits, creditsErr := s.Credits(ctx, CreditFilter{Carrier: carrierName, Unallocated: true})
	unread, unreadErr := s.UnreadRows(ctx, carrierName)
	names, err := s.Names(ctx)
	if err := cmp.Or(creditsErr, unreadErr, err); err != nil {
		return caveat.Facts{}, err
	}
	facts := caveat.Facts{Name: names.Name, Unread: unread, Opening: make(map[reconcile.InvoiceKey]bool)}
	for _, c := range credits {
		facts.Credits = append(facts.Credits, caveat.Credit{InvoiceKey: c.InvoiceKey, Date: c.Date, Cents: c.Unallocated()})
	}
	// Another payment or a reversal shows that a person has checked the invoice.
	rows, _ := s.db.Query(ctx, `
		SELECT carrier, account, invoice_no, currency FROM invoices i
		WHERE $1 IN ('', carrier) AND earlier_state = 'opening' AND NOT EXISTS (
			SELECT FROM invoice_payments p
			WHERE (p.carrier, reconcile_key(p.invoice_no), reconcile_key(p.account)) = (i.carrier, reconcile_key(i.invoice_no), reconcile_key(i.account))
				AND (p.reference <> 'opening balance' OR p.reverses IS NOT NULL)
		)`, carrierName)
	keys, err := pgx.CollectRows(rows, pgx.RowToStructByPos[reconcile.InvoiceKey])
	for _, key := range keys {
		facts.Opening[key.Canonical()] = true
	}
	return facts, err
}

// UnreadRows returns [caveat.Facts.Unread]. A row that names no invoice may belong to any in its file. A row stops counting once its
// finding is acknowledged or has cleared.
func (s *Store) UnreadRows(ctx context.Context, carrierName string) (map[reconcile.InvoiceKey]int64, error) {
	rows, _ := s.db.Query(ctx, `
		WITH unread AS (
			SELECT file_id, invoice_hash, count(*) AS rows
			FROM invoice_files f JOIN invoice_rejections r USING (file_id)
			WHERE $1 IN ('', f.carrier) AND f.lines > 0 AND r.row_no > 0 AND NOT f.superseded AND f.sha256 NOT IN `+record.Withdrawn+`
				AND (f.carrier, ('x' || left(f.sha256, 16))::bit(64)::bigint, r.row_no) NOT IN (
					SELECT carrier, content, source_row FROM findings
					WHERE reconcile_key(invoice_no) = '' AND kind IN ('row_rejected', 'id_corrupted') AND content IS NOT NULL
					GROUP BY 1, 2, 3 HAVING bool_and(state IN ('acknowledged', 'cleared'))
				)
			GROUP BY 1, 2
		)
		SELECT carrier, account, invoice_no, currency, invoice_hash, rows
		FROM unread JOIN invoices USING (file_id) WHERE stated_cents IS NULL`, carrierName)
	unread := make(map[reconcile.InvoiceKey]int64)
	var key reconcile.InvoiceKey
	var hash, count int64
	_, err := pgx.ForEachRow(rows, []any{&key.Carrier, &key.Account, &key.InvoiceNo, &key.Currency, &hash, &count}, func() error {
		if hash == 0 || hash == invoice.NumberHash(key.InvoiceNo) {
			unread[key.Canonical()] += count
		}
		return nil
	})
	return unread, err
}
