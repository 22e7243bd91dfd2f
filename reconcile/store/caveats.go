package store

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/books/caveat"
)

// CaveatFacts returns what the warnings about a carrier's amounts to pay depend on. An empty name selects all carriers.
func (s *Store) CaveatFacts(ctx context.Context, carrierName string) (caveat.Facts, error) {
	credits, creditsErr := s.Credits(ctx, CreditFilter{Carrier: carrierName, Unallocated: true})
	names, err := s.Names(ctx)
	if err := cmp.Or(creditsErr, err); err != nil {
		return caveat.Facts{}, err
	}
	facts := caveat.Facts{Name: names.Name, Opening: make(map[reconcile.InvoiceKey]bool)}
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
