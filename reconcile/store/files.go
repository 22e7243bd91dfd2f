package store

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/storage/audit"
)

// StoredFile is an imported file, with all carriers that it has lines for.
type StoredFile struct {
	// ID is the start of the SHA-256 of its content.
	ID, Name, Format string
	Carriers         []string
	Received         invoice.Date
	Lines, Rejected  int64
	// Invoices has up to ten of its invoice numbers.
	Invoices []string

	Withdrawn bool
	// ChangedAt, Actor and Why describe its latest withdrawal or restoration. ChangedAt is nil without one.
	ChangedAt  *time.Time
	Actor, Why string

	sha256 string
	order  int64
}

// FileFilter selects files. Empty fields match everything.
type FileFilter struct {
	Carrier string
	// Name matches any part of the name, ignoring case.
	Name string
	Paging
}

// Files returns one page of the imported files, newest first.
func (s *Store) Files(ctx context.Context, f FileFilter) (Page[StoredFile], error) {
	after, err := f.after("files")
	if err := cmp.Or(err, checkText(f.Carrier, f.Name)); err != nil {
		return Page[StoredFile]{}, err
	}
	items, err := s.storedFiles(ctx, `bool_or($1 IN ('', f.carrier)) AND bool_or(strpos(lower(f.name), lower($2)) > 0)
		AND ($3::bigint = 0 OR min(f.file_id) < $3)`, new(f.limit()+1), f.Carrier, f.Name, after.key)
	return pageOf(items, f.Paging, func(last StoredFile) cursor { return cursor{"files", last.order, "-"} }), err
}

func (s *Store) storedFiles(ctx context.Context, having string, limit *int, args ...any) ([]StoredFile, error) {
	type fileRow struct {
		StoredFile
		SHA256  string
		FirstID int64
	}
	rows, _ := s.db.Query(ctx, `
		SELECT f.*, w.withdrawn IS TRUE AS withdrawn, w.recorded_at AS changed_at,
			coalesce(w.actor, '') AS actor, coalesce(w.why, '') AS why,
			ARRAY(
				SELECT invoice_no FROM invoices i JOIN invoice_files o USING (file_id)
				WHERE o.sha256 = f.sha256 AND NOT o.superseded GROUP BY 1 ORDER BY length(invoice_no), 1 LIMIT 10
			) AS invoices
		FROM (
			SELECT f.sha256, min(f.file_id) AS first_id, min(f.name) AS name, max(f.format) AS format,
				array_agg(f.carrier ORDER BY f.carrier) AS carriers, min(f.first_as_of) - date '1970-01-01' AS received,
				sum(f.lines)::bigint AS lines, max(f.rejected) AS rejected
			FROM invoice_files f WHERE NOT f.superseded
			GROUP BY f.sha256 HAVING `+having+`
			ORDER BY 2 DESC LIMIT `+fmt.Sprint("$", len(args)+1)+`
		) AS f
		LEFT JOIN LATERAL (SELECT * FROM invoice_withdrawals WHERE sha256 = f.sha256 ORDER BY withdrawal_id DESC LIMIT 1) AS w ON true
		ORDER BY first_id DESC`, append(args, limit)...)
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (StoredFile, error) {
		f, err := pgx.RowToStructByNameLax[fileRow](row)
		f.ID, f.sha256, f.order = f.SHA256[:min(len(f.SHA256), fileIDLength)], f.SHA256, f.FirstID
		return f.StoredFile, err
	})
}

// fileIDLength is the number of hexadecimal digits in a file's id, as in the audit log.
const fileIDLength = 12

// File returns a file by its id, its whole SHA-256, or a name that only one file has.
func (s *Store) File(ctx context.Context, idOrName string) (StoredFile, error) {
	if invoice.Damaged(idOrName) {
		return StoredFile{}, NotFound("file")
	}
	found, err := s.storedFiles(ctx, `length($1) >= $2 AND starts_with(f.sha256, lower($1)) OR bool_or(f.name = $1)`, new(5), idOrName, fileIDLength)
	switch {
	case err != nil, len(found) == 0:
		return StoredFile{}, cmp.Or(err, NotFound(fmt.Sprintf("file %.80q", idOrName)))
	case len(found) > 1:
		var ids []string
		for _, f := range found {
			ids = append(ids, f.ID)
		}
		return StoredFile{}, fmt.Errorf("%w: several files are named %q, so give an id, such as %s", ErrInvalid, idOrName, strings.Join(ids, " or "))
	}
	return found[0], nil
}

// Withdrawal takes a file out of reconciliation, or with Restore puts it back. All texts are required.
type Withdrawal struct {
	// File is an argument of [Store.File].
	File       string
	Restore    bool
	Actor, Why string
}

// Withdraw records a withdrawal or restoration, and reports whether it changed anything. It applies to
// the file's content, under any name and from any source. Findings and totals follow at the next
// evaluation of the file's carriers. Until then, the invoices of a withdrawn file are held.
func (s *Store) Withdraw(ctx context.Context, w Withdrawal) (file StoredFile, changed bool, err error) {
	if w.Actor, w.Why, err = signature(w.Actor, w.Why); err != nil {
		return file, false, err
	}
	err = pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `SELECT pg_advisory_xact_lock(hashtextextended('waybill withdraw', 0))`); err != nil {
			return err
		}
		if file, err = New(tx).File(ctx, w.File); err != nil || file.Withdrawn != w.Restore {
			return err
		}
		changed, file.Withdrawn = true, !w.Restore
		if _, err := tx.Exec(ctx, `INSERT INTO invoice_withdrawals (sha256, withdrawn, actor, why) VALUES ($1, $2, $3, $4)`,
			file.sha256, file.Withdrawn, w.Actor, w.Why); err != nil {
			return err
		}
		action := audit.Withdraw
		if w.Restore {
			action = audit.Restore
		}
		return audit.Record(audit.WithReason(audit.WithActor(ctx, w.Actor), w.Why), tx, action, file.Name, "SHA-256 "+file.ID)
	})
	return file, changed && err == nil, err
}
