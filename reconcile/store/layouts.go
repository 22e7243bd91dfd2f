package store

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile/ingest"
)

// LastMapping returns a number that grows whenever a person imports a file with a column map of their choice.
// It is 0 if nobody has.
func (s *Store) LastMapping(ctx context.Context) (id int64, err error) {
	err = s.db.QueryRow(ctx, `SELECT coalesce(max(file_id), 0) FROM invoice_files WHERE reading @> '{"Layout": {"Chosen": true}}'`).Scan(&id)
	if err != nil {
		return 0, fmt.Errorf("looking for column maps: %w", err)
	}
	return id, nil
}

// Recall returns a function that finds the column map for a file. A file keeps the map that was chosen for it, or
// that has read all of its rows, so that a change for later files does not alter an imported invoice. Any other
// file gets the map last chosen for its headings, preferably for the given carrier.
func (s *Store) Recall(carrier string) ingest.Recall {
	return func(ctx context.Context, headings, sha256 string) (*ingest.Layout, error) {
		var layout ingest.Layout
		var own bool
		err := s.db.QueryRow(ctx, `
			SELECT reading -> 'Layout', sha256 = $2 AS own
			FROM invoice_files
			WHERE reading #>> '{Layout,Headings}' = $1
				AND (reading @> '{"Layout": {"Chosen": true}}' OR sha256 = $2 AND lines > 0 AND rejected = 0)
			ORDER BY own DESC, carrier = $3 DESC, file_id DESC
			LIMIT 1`, headings, sha256, carrier).Scan(&layout, &own)
		switch layout.Chosen = false; {
		case errors.Is(err, pgx.ErrNoRows):
			return nil, nil //nolint:nilnil // Most files need no map.
		case err != nil:
			return nil, fmt.Errorf("looking for a column map: %w", err)
		case own:
			return &layout, nil
		}
		return layout.ForAnotherFile(), nil
	}
}
