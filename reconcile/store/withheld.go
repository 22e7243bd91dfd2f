package store

import (
	"context"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
)

// withWithheld divides what findings withhold from an invoice's lines among its causes.
func (s *Store) withWithheld(ctx context.Context, i Invoice, causes []reconcile.CauseTotal) ([]reconcile.CauseTotal, error) {
	add := func(cause string, cents int64) {
		if at := slices.IndexFunc(causes, func(c reconcile.CauseTotal) bool { return string(c.Cause) == cause }); at >= 0 {
			causes[at].Withheld += cents
		}
	}
	rows, _ := s.db.Query(ctx, `
		SELECT coalesce(parts, jsonb_build_array(jsonb_build_object('cause', cause, 'cents', 1))), sum(hold_cents - tax_cents), sum(tax_cents)
		FROM findings
		WHERE carrier = $1 AND reconcile_key(invoice_no) = reconcile_key($2) AND reconcile_key(account) = reconcile_key($3)
			AND currency = $4 AND hold_cents > 0 AND hold_cents < $5 AND state IN ('new', 'open', 'disputed', 'credited')
		GROUP BY 1`, i.Carrier, i.InvoiceNo, i.Account, i.Currency, int64(reconcile.HoldAll))
	var parts reconcile.Parts
	var net, tax int64
	_, err := pgx.ForEachRow(rows, []any{&parts, &net, &tax}, func() error {
		add(string(reconcile.TaxOrDuty), tax)
		for _, p := range parts.Divide(net) {
			add(p.Cause, p.Cents)
		}
		parts = nil // The next row must not inherit a field that its JSON omits.
		return nil
	})
	return causes, err
}
