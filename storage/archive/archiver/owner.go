package archiver

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/storage/archive"
	"waybill/storage/audit"
)

// markerKey names the file that says which file was published last. A database that does not know that file is a
// restore, a copy or a stranger, and would archive rows a second time.
const markerKey = "_waybill-archive.json"

type marker struct {
	// Latest is the checksum of that file, or empty.
	Latest string `json:"latest"`
}

// ErrNotOwner means that the archive and the database do not belong together.
var ErrNotOwner = errors.New("nothing was archived")

func notOwner(why string) error {
	return fmt.Errorf("%w: %s. If WAYBILL_ARCHIVE is right and no other database uses it, run `waybill archive take-over`", ErrNotOwner, why)
}

// markLatest writes the marker with the database's newest file.
func (a *Archiver) markLatest(ctx context.Context, tx pgx.Tx) error {
	var m marker
	if err := tx.QueryRow(ctx, `SELECT coalesce(max(sha256), '') FROM archive_files AS f WHERE `+archive.Latest).Scan(&m.Latest); err != nil {
		return err
	}
	content, err := json.Marshal(m)
	if err != nil {
		return err
	}
	return a.put(ctx, markerKey, content)
}

// begin records the location of a new archive, checks that the latest file is there, and finishes an interrupted run.
func (a *Archiver) begin(ctx context.Context) error {
	err := a.inTurn(ctx, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `
			INSERT INTO archive_state (location) SELECT $1 WHERE NOT EXISTS (SELECT FROM archive_files)
			ON CONFLICT (singleton) DO UPDATE SET location = $1`, a.location); err != nil {
			return err
		}
		if err := a.requireOwner(ctx, tx); err != nil {
			return err
		}
		latest, err := archive.Files(ctx, tx, archive.Latest)
		if err == nil && len(latest) > 0 {
			_, err = latest[0].Read(ctx, a.store)
		}
		return err
	})
	if err != nil {
		return err
	}
	return a.publish(ctx)
}

// requireOwner fails unless the store has this database's archive and nothing newer.
func (a *Archiver) requireOwner(ctx context.Context, tx pgx.Tx) error {
	ctx, cancel := context.WithTimeout(ctx, archive.Timeout)
	defer cancel()
	var m marker
	content, err := a.store.Get(ctx, markerKey)
	missing := errors.Is(err, fs.ErrNotExist)
	if err != nil && !missing {
		return fmt.Errorf("reading %s: %w", markerKey, err)
	}
	if !missing && json.Unmarshal(content, &m) != nil {
		return notOwner(markerKey + " is damaged")
	}
	var location string
	var recovering, published, known bool
	if err := tx.QueryRow(ctx, `
		SELECT location, EXISTS (SELECT FROM recoveries WHERE ended_at IS NULL), EXISTS (SELECT FROM archive_files WHERE published),
			-- The marker may name a file that is being published, but none older than the latest published one.
			(CASE $1 WHEN '' THEN 0 ELSE (SELECT file_id FROM archive_files WHERE sha256 = $1) END
				>= coalesce((SELECT file_id FROM archive_files WHERE published ORDER BY file_id DESC LIMIT 1), 0)) IS TRUE
		FROM archive_state`, m.Latest).Scan(&location, &recovering, &published, &known); err != nil {
		return fmt.Errorf("reading the archive's state: %w", err)
	}
	switch {
	case recovering:
		return ErrSuspended
	case location != a.location:
		return notOwner("this database's archive is at " + location)
	case missing && published:
		return notOwner(markerKey + " is missing, so the archive may not be mounted, or not shared by all workers")
	case !known:
		return notOwner("the archive's latest file is not this database's, so one of them was restored or copied")
	case missing:
		return a.eachPublished(ctx, func(string) error { return notOwner("the location already has files") })
	}
	return nil
}

// eachPublished visits the files that query engines see.
func (a *Archiver) eachPublished(ctx context.Context, visit func(key string) error) error {
	for _, dataset := range []archive.Dataset{archive.Orders, archive.InvoiceLines} {
		if err := a.store.Walk(ctx, string(dataset), func(key string) error {
			if path.Ext(key) == ".parquet" {
				return visit(key)
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

// TakeOver makes the configured location this database's archive, after a restore or a move of the archive. It
// requires every file that the database knows. Other files would be counted twice once their rows are archived again, so
// it moves them to the staging folder, and returns their number. Nothing is deleted. The context names the actor.
func (a *Archiver) TakeOver(ctx context.Context) (setAside int, err error) {
	err = a.inTurn(ctx, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, `SET LOCAL idle_in_transaction_session_timeout = 0`); err != nil {
			return err
		}
		files, err := archive.Files(ctx, tx, `true`)
		if err != nil {
			return err
		}
		unknown, err := a.compare(ctx, tx, files)
		if err != nil {
			return err
		}
		for _, key := range unknown {
			if err := a.setAside(ctx, key); err != nil {
				return fmt.Errorf("moving %s to the staging folder: %w", key, err)
			}
		}
		setAside = len(unknown)
		if err := a.markLatest(ctx, tx); err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, `
			INSERT INTO archive_state (location) VALUES ($1)
			ON CONFLICT (singleton) DO UPDATE SET location = $1, passed_at = DEFAULT`, a.location); err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, `UPDATE archive_files SET copies_sum = NULL WHERE copies_sum IS NOT NULL`); err != nil {
			return err
		}
		return audit.Record(ctx, tx, audit.TakeOverArchive, a.location, audit.Count(int64(setAside), "unknown file")+" set aside")
	})
	return setAside, explain(err)
}

// compare returns the keys of the store's files that the database does not know. A known file that is only in the
// staging folder, or that has a successor, will be published again.
func (a *Archiver) compare(ctx context.Context, tx pgx.Tx, files []archive.File) (unknown []string, err error) {
	absent := make(map[string]archive.File, len(files))
	for _, f := range files {
		absent[f.Key()] = f
	}
	if err := a.eachPublished(ctx, func(key string) error {
		if _, known := absent[key]; !known {
			unknown = append(unknown, key)
		}
		delete(absent, key)
		return nil
	}); err != nil {
		return nil, err
	}
	for _, f := range absent {
		content, err := f.Read(ctx, a.store)
		if err != nil {
			return nil, fmt.Errorf("the location lacks %d of this database's files; copy the whole archive there first: %w", len(absent), err)
		}
		f.SHA256 = archive.Checksum(content)
		unknown = slices.DeleteFunc(unknown, func(key string) bool { return key == f.Key() })
		if err := recordSuccessor(ctx, tx, f, len(content)); err != nil {
			return nil, err
		}
	}
	return unknown, nil
}

func (a *Archiver) setAside(ctx context.Context, key string) error {
	reading, cancel := context.WithTimeout(ctx, archive.Timeout)
	defer cancel()
	content, err := a.store.Get(reading, key)
	if err != nil {
		return err
	}
	f := archive.File{SHA256: archive.Checksum(content)}
	if _, err := a.write(ctx, f, f.StagingKey(), content); err != nil {
		return err
	}
	return a.delete(ctx, key)
}
