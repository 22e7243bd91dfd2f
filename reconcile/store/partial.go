package store

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile/ingest"
	"waybill/storage/audit"
)

// earlierVersions selects the other contents that count under some names. A file that has faults takes the place only of
// a version with no more lines, so that it loses nothing that was read.
const earlierVersions = `
	SELECT name, sha256, max((reading ->> 'Bytes')::bigint), sum(lines)::bigint
	FROM invoice_files
	WHERE name = ANY ($1) AND sha256 <> $2 AND NOT superseded AND reading ? 'Bytes'
	GROUP BY 1, 2 HAVING NOT $3 OR sum(lines) <= $4`

// supersedePartial takes versions out of reconciliation, and returns their carriers. An invoice keeps the day on which it was
// first received, because a dispute deadline may count from it.
const supersedePartial = `
	WITH files AS (
		UPDATE invoice_files SET superseded = true WHERE sha256 = ANY ($1) AND NOT superseded AND ($2 = '' OR carrier IN ($2, $3))
		RETURNING file_id, carrier
	), copies AS (
		UPDATE invoices SET superseded = true WHERE file_id IN (SELECT file_id FROM files) RETURNING carrier, account, invoice_no, first_as_of
	), received AS (
		UPDATE invoices i SET first_as_of = c.first_as_of FROM copies c
		WHERE i.file_id = ANY ($4) AND (i.carrier, i.account, i.invoice_no) = (c.carrier, c.account, c.invoice_no) AND c.first_as_of < i.first_as_of
	)
	SELECT DISTINCT carrier FROM files`

// replacePartial lets a stored file replace the versions of it that were read while it was still arriving. It also applies to a known file,
// because an import may have been interrupted before this step, or the file may have been sent again.
func (s *Store) replacePartial(ctx context.Context, f *ingest.File, stored *File, onlyCarrier string) error {
	if len(stored.IDs) == 0 {
		return nil
	}
	rows, _ := s.db.Query(ctx, earlierVersions, f.Names(), f.SHA256, stored.Refused != nil || stored.Rejected > 0, stored.Lines)
	versions, err := pgx.CollectRows(rows, pgx.RowToStructByPos[ingest.Version])
	if err != nil {
		return err
	}
	partial, err := f.Completes(versions)
	if err != nil || len(partial) == 0 {
		return err
	}
	return pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		rows, _ := tx.Query(ctx, supersedePartial, partial, onlyCarrier, Unassigned, slices.Collect(maps.Values(stored.IDs)))
		carriers, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if err != nil || len(carriers) == 0 {
			return err
		}
		stored.EarlierCarriers = append(stored.EarlierCarriers, carriers...)
		stored.Notes = append(stored.Notes, "it replaces a version that was read while the file was still arriving")
		return audit.Record(ctx, tx, audit.Import, f.Name, fmt.Sprintf("replaces the incomplete version with SHA-256 %.12s", partial[len(partial)-1]))
	})
}
