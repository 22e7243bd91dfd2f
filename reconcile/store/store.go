// Package store keeps reconciliation's data in Postgres. It saves ingested files, lists findings,
// invoices and runs, and records people's decisions. Package evaluate computes the findings.
//
// Invoice lines have no foreign keys. Postgres would check them for every imported line, and only reconciliation writes these tables.
package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/reconcile/ingest"
)

// DB is a pool, a connection or a transaction.
type DB interface {
	Begin(ctx context.Context) (pgx.Tx, error)
	Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error)
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}

// Store is safe for concurrent use if its DB is a pool.
type Store struct{ db DB }

// New returns a store.
func New(db DB) *Store { return &Store{db: db} }

// Errors caused by the request. They are wrapped in a message that can be shown to the user.
var (
	ErrNotFound = errors.New("finding not found")
	ErrInvalid  = errors.New("invalid request")
	ErrConflict = errors.New("nothing was changed")
)

// NotFound returns an error that matches [ErrNotFound], for a record other than a finding.
func NotFound(what string) error { return notFoundError(what) }

type notFoundError string

func (e notFoundError) Error() string { return string(e) + " not found" }

func (notFoundError) Is(target error) bool { return target == ErrNotFound }

// Unassigned is the carrier of files that could not be read far enough to tell whose they are.
const Unassigned = "unassigned"

// Entries adds the carriers and accounts found on labels to the configured entries, and replaces each
// name with its account's id.
func (s *Store) Entries(ctx context.Context, configured []ingest.Entry) ([]ingest.Entry, error) {
	names, err := s.Names(ctx)
	if err != nil {
		return nil, err
	}
	return s.withLabelAccounts(ctx, byID(names, configured))
}

// withLabelAccounts merges the entries that have one id, and adds the carriers and accounts found on labels.
func (s *Store) withLabelAccounts(ctx context.Context, known []ingest.Entry) ([]ingest.Entry, error) {
	// A loose index scan: one probe per account.
	rows, _ := s.db.Query(ctx, `
		WITH RECURSIVE found AS (
			(SELECT carrier, account FROM labels ORDER BY 1, 2 LIMIT 1)
			UNION ALL
			SELECT n.* FROM found f, LATERAL (
				SELECT carrier, account FROM labels WHERE (carrier, account) > (f.carrier, f.account) ORDER BY 1, 2 LIMIT 1
			) AS n
		)
		SELECT carrier, '', ARRAY[account], '' FROM (TABLE found UNION TABLE archived_accounts) AS sold`)
	all, err := pgx.AppendRows(known, rows, pgx.RowToStructByPos[ingest.Entry])
	if err != nil {
		return nil, fmt.Errorf("listing carrier accounts: %w", err)
	}
	slices.SortStableFunc(all, func(a, b ingest.Entry) int { return cmp.Compare(a.Name, b.Name) })
	var entries []ingest.Entry
	for _, e := range all {
		if len(entries) == 0 || entries[len(entries)-1].Name != e.Name {
			entries = append(entries, ingest.Entry{Name: e.Name})
		}
		last := &entries[len(entries)-1]
		last.Kind, last.Currency = cmp.Or(last.Kind, e.Kind), cmp.Or(last.Currency, e.Currency)
		last.Accounts = slices.Compact(slices.Sorted(slices.Values(append(last.Accounts, e.Accounts...))))
	}
	return entries, nil
}

// Carriers lists the carriers that have stored files or have been evaluated.
func (s *Store) Carriers(ctx context.Context) ([]string, error) {
	rows, _ := s.db.Query(ctx, `
		SELECT carrier FROM invoice_files WHERE NOT superseded UNION SELECT carrier FROM reconcile_runs ORDER BY 1`)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// Billers lists the carriers that have labels or files, except those that the nightly configuration skips.
func (s *Store) Billers(ctx context.Context) ([]string, error) {
	entries, entriesErr := s.Entries(ctx, nil)
	names, namesErr := s.Carriers(ctx)
	skipped, err := s.skipped(ctx)
	for _, e := range entries {
		names = append(names, e.Name)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == Unassigned || slices.Contains(skipped, name) })
	return slices.Compact(slices.Sorted(slices.Values(names))), cmp.Or(entriesErr, namesErr, err)
}
