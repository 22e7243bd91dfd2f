package store

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// Downloads returns the version of each file already collected from a source, by name.
func (s *Store) Downloads(ctx context.Context, source string) (map[string]string, error) {
	var versions map[string]string
	err := s.db.QueryRow(ctx, `SELECT jsonb_object_agg(name, version) FROM invoice_downloads WHERE source = $1`, source).Scan(&versions)
	return versions, err
}

// MarkDownloaded records that a version of a source's file has been ingested.
func (s *Store) MarkDownloaded(ctx context.Context, source, name, version string) error {
	_, err := s.db.Exec(ctx, `
		INSERT INTO invoice_downloads VALUES ($1, $2, $3) ON CONFLICT (source, name) DO UPDATE SET version = $3`, source, name, version)
	return err
}

// UnreportedFiles returns the hashes of the files from a source that no finished night has counted as new.
func (s *Store) UnreportedFiles(ctx context.Context, source string) ([]string, error) {
	rows, _ := s.db.Query(ctx, `SELECT DISTINCT sha256 FROM invoice_files WHERE unreported_source = $1 AND NOT superseded`, source)
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

// MarkReported records that a finished night has counted files as new.
func (s *Store) MarkReported(ctx context.Context, hashes []string) error {
	_, err := s.db.Exec(ctx, `UPDATE invoice_files SET unreported_source = NULL WHERE unreported_source IS NOT NULL AND sha256 = ANY ($1)`, hashes)
	return err
}
