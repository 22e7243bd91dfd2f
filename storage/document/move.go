package document

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/connlimit"
	"waybill/internal/fault"
	"waybill/storage/objectstore"
)

// moveBatch is the number of documents that Move holds in memory per table.
const moveBatch = 64

// InPostgres counts the documents that are not in object storage.
func (s *Store) InPostgres(ctx context.Context) (n int64, err error) {
	err = s.db.QueryRow(ctx, `
		SELECT (SELECT count(*) FROM label_documents WHERE object_key IS NULL)
			+ (SELECT count(*) FROM label_forms WHERE object_key IS NULL)`).Scan(&n)
	return n, err
}

// Move moves a batch of documents from Postgres to object storage and returns its size, which is 0
// when none are left or the database does not own the store. It is safe to interrupt, repeat and run
// concurrently.
func (s *Store) Move(ctx context.Context) (int, error) {
	if !s.uploads() {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if s.stores != nil {
		if _, err := s.stores.Owned(ctx); err != nil {
			return 0, unlessNotOwner(err)
		}
	}
	var files []File
	for _, table := range tables {
		// A random sample of the oldest rows keeps concurrent movers from uploading the same documents.
		rows, _ := s.db.Query(ctx, `
			SELECT * FROM (
				SELECT label_id, file_no, kind, format, content, 0 AS copies FROM `+table+`
				WHERE object_key IS NULL ORDER BY label_id LIMIT 32 * $1
			) AS oldest
			ORDER BY random() LIMIT $1`, moveBatch)
		var err error
		if files, err = pgx.AppendRows(files, rows, pgx.RowToStructByPos[File]); err != nil {
			return 0, fmt.Errorf("reading documents to move: %w", err)
		}
	}
	return len(files), objectstore.InParallel(files, func(f File) error { return s.move(connlimit.With(ctx, connlimit.Slow, "move documents"), f) })
}

// move reads the object back before it removes the only other copy.
func (s *Store) move(ctx context.Context, f File) error {
	if s.stores != nil {
		if _, err := s.stores.Owned(ctx); err != nil { // A slow batch outlasts one proof.
			return err
		}
	}
	if err := s.upload(ctx, &f); err != nil {
		return err
	}
	if _, err := s.download(ctx, f); err != nil {
		return err
	}
	if err := fault.Point(ctx, "move", "object_verified"); err != nil {
		return err
	}
	tag, err := s.db.Exec(ctx, `
		UPDATE `+table(f.No)+` SET content = NULL, object_key = $3, sha256 = $4
		WHERE label_id = $1 AND file_no = $2 AND object_key IS NULL`, f.LabelID, f.No, f.objectKey, f.sum)
	if err != nil {
		return fmt.Errorf("recording the moved document of label %s: %w", f.LabelID, err)
	}
	if tag.RowsAffected() == 0 {
		return s.objects.Delete(ctx, *f.objectKey) // The row was erased or moved in the meantime.
	}
	return nil
}

// unlessNotOwner hides the lack of ownership from a periodic task. Package objectstore reports it.
func unlessNotOwner(err error) error {
	if errors.Is(err, objectstore.ErrNotOwner) {
		return nil
	}
	return err
}
