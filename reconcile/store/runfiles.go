package store

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"
)

// RunsWithFiles is the number of a carrier's latest runs that keep the files of their reports.
const RunsWithFiles = 60

// RunFiles returns the stored files of a run's report. There are none for a run that is older than
// [RunsWithFiles], or that an earlier release made.
func (s *Store) RunFiles(ctx context.Context, id int64) (fs.FS, error) {
	var packed []byte
	err := s.db.QueryRow(ctx, `SELECT report_files FROM reconcile_log WHERE run_id = $1 AND report IS NOT NULL`, id).Scan(&packed)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return nil, NotFound("report")
	case err != nil:
		return nil, err
	case packed == nil:
		return new(zip.Reader), nil
	}
	return zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
}

// packFiles returns a ZIP archive, or nil if there are no files.
func packFiles(files map[string][]byte) ([]byte, error) {
	if len(files) == 0 {
		return nil, nil
	}
	var packed bytes.Buffer
	archive := zip.NewWriter(&packed)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		w, err := archive.Create(name)
		if err == nil {
			_, err = w.Write(files[name])
		}
		if err != nil {
			return nil, err
		}
	}
	err := archive.Close()
	return packed.Bytes(), err
}
