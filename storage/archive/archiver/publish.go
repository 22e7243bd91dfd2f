package archiver

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"waybill/internal/fault"
	"waybill/storage/archive"
)

// publish moves the committed files from the staging folder to where query engines see them. Every step can be repeated.
func (a *Archiver) publish(ctx context.Context) error {
	return a.inTurn(ctx, func(tx pgx.Tx) error { return a.publishIn(ctx, tx) })
}

func (a *Archiver) publishIn(ctx context.Context, tx pgx.Tx) error {
	files, err := archive.Files(ctx, tx, `NOT f.published`)
	if err != nil || len(files) == 0 {
		return err
	}
	if err := a.requireOwner(ctx, tx); err != nil {
		return err
	}
	// The marker comes first, so that a database without these files can never overlook them.
	if err := a.markLatest(ctx, tx); err != nil {
		return err
	}
	if err := fault.Point(ctx, "archive", "marker_written"); err != nil {
		return err
	}
	for _, f := range files {
		if err := a.publishFile(ctx, f); err != nil {
			return fmt.Errorf("publishing %s: %w", f.Key(), err)
		}
		if _, err := tx.Exec(ctx, `UPDATE archive_files SET published = true WHERE file_id = $1`, f.ID); err != nil {
			return err
		}
	}
	return fault.Point(ctx, "archive", "staging_cleared")
}

func (a *Archiver) publishFile(ctx context.Context, f archive.File) error {
	content, err := f.Read(ctx, a.store)
	if err != nil {
		return err
	}
	if _, err := a.write(ctx, f, f.Key(), content); err != nil {
		return err
	}
	if err := fault.Point(ctx, "archive", "file_published"); err != nil {
		return err
	}
	return a.delete(ctx, f.StagingKey())
}

func (a *Archiver) delete(ctx context.Context, key string) error {
	ctx, cancel := context.WithTimeout(ctx, archive.Timeout)
	defer cancel()
	return a.store.Delete(ctx, key)
}
