package store

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile/ingest"
	"waybill/reconcile/internal/record"
)

// Partners are the accounts that are reconciled together, because an invoice of one can bill the labels of another.
type Partners struct {
	// Names has their ids, in order. Resellers has those that buy through a reseller.
	Names, Resellers []string
	// TaxQuoters has those whose prices could include tax: see [reconcile.TaxBasis].
	TaxQuoters []string
	// Billers has those whose invoices count, which leaves out the partners that the nightly configuration skips.
	Billers []string
}

// Partners returns an account together with its partners. It needs no configuration, so that every command agrees: the
// kinds and numbers of accounts come from the labels, the account names, and the options with which files were read.
func (s *Store) Partners(ctx context.Context, name string) (p Partners, err error) {
	o, err := s.withFilings(ctx, ingest.Options{}, "")
	if err != nil {
		return p, err
	}
	rows, _ := s.db.Query(ctx, `SELECT carrier, kind, '{}'::text[], '' FROM account_names WHERE latest`)
	known, err := pgx.CollectRows(rows, pgx.RowToStructByPos[ingest.Entry])
	rows, _ = s.db.Query(ctx, `SELECT options FROM invoice_files WHERE NOT superseded GROUP BY 1 ORDER BY max(file_id) DESC`)
	readings, readErr := pgx.CollectRows(rows, pgx.RowTo[string])
	for _, options := range readings {
		known = append(known, ingest.EntriesOf(options)...)
	}
	for _, f := range o.Filings {
		known = append(known, ingest.Entry{Name: f.Entry, Accounts: []string{f.Account}})
	}
	entries, entriesErr := s.withLabelAccounts(ctx, known)
	if err := cmp.Or(err, readErr, entriesErr); err != nil {
		return p, fmt.Errorf("finding the accounts that share invoices: %w", err)
	}
	p.Names = ingest.Partners(name, entries, o.Filings)
	p.Billers = slices.DeleteFunc(slices.Clone(p.Names), func(n string) bool { return n != name && slices.Contains(o.Skipped, n) })
	for _, e := range entries {
		if e.Resells() && slices.Contains(p.Names, e.Name) {
			p.Resellers = append(p.Resellers, e.Name)
		}
		if e.QuotedTax() && slices.Contains(p.Names, e.Name) {
			p.TaxQuoters = append(p.TaxQuoters, e.Name)
		}
	}
	return p, nil
}

// withFilings adds where invoices are already stored to the options, oldest first. The filings of the file with the given hash
// come before all others, so that reading a file again does not move it away from its payments and decisions.
func (s *Store) withFilings(ctx context.Context, o ingest.Options, sha256 string) (_ ingest.Options, err error) {
	rows, _ := s.db.Query(ctx, `
		SELECT i.carrier, coalesce(f.format, ''), i.account, bool_or($1 <> '' AND f.sha256 = $1 AND (
			(SELECT sum(cents) <> 0 FROM invoice_payments p WHERE (p.carrier, reconcile_key(p.invoice_no)) = (i.carrier, reconcile_key(i.invoice_no)))
			OR EXISTS (SELECT FROM findings d WHERE (d.carrier, d.invoice_no, d.state) = (i.carrier, i.invoice_no, 'disputed'))
		)) IS TRUE
		FROM invoices i LEFT JOIN invoice_files f USING (file_id)
		WHERE NOT i.superseded AND coalesce(f.sha256, '') NOT IN `+record.Withdrawn+`
		GROUP BY 1, 2, 3
		ORDER BY bool_or(f.sha256 = $1) IS NOT TRUE, min(i.first_as_of), 1, 2, 3`, sha256)
	if o.Filings, err = pgx.CollectRows(rows, pgx.RowToStructByPos[ingest.Filing]); err == nil {
		o.Skipped, err = s.skipped(ctx)
	}
	return o, err
}

// skipped returns the accounts that the nightly configuration skips. A role that may not read the settings sees none.
func (s *Store) skipped(ctx context.Context) ([]string, error) {
	var readable bool
	if err := s.db.QueryRow(ctx, `SELECT has_table_privilege('reconcile_checkpoints', 'SELECT')`).Scan(&readable); err != nil || !readable {
		return nil, err
	}
	rows, _ := s.db.Query(ctx, `SELECT carrier FROM reconcile_checkpoints WHERE skipped`)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}
