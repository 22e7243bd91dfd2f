package objectstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/s3bucket"
)

// Forget stops using an earlier store, so that no process needs its credentials. Unless it is forced, it
// refuses a store that has a document or an object to delete. It changes nothing in the store, and
// configuring the store again undoes it.
func (s *Stores) Forget(ctx context.Context, d Decision, url string) error {
	location, err := s3bucket.Location(url)
	if err := errors.Join(err, d.validate()); err != nil {
		return err
	}
	if location == s.location {
		return fmt.Errorf("%s is the configured store; first change WAYBILL_DOCUMENT_STORE on all processes", location)
	}
	records, err := s.records(ctx)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(records, func(r record) bool { return r.location == location })
	// Until a store has been recorded, the objects of older workers can be anywhere.
	if i < 0 && (!d.Force || slices.ContainsFunc(records, func(r record) bool { return r.inUse })) {
		return fmt.Errorf(`%s is not in use; "waybill documents status" lists the stores`, location)
	}
	if !d.Force {
		if err := s.requireUnused(ctx, records[i]); err != nil {
			return fmt.Errorf("%w. --force forgets the store regardless", err)
		}
	}
	return pgx.BeginFunc(ctx, s.DB, func(tx pgx.Tx) error {
		// Clearing the lease stops a check in progress from marking the store as used again.
		if _, err := tx.Exec(ctx, `
			INSERT INTO document_stores (location, url, forgotten_at) VALUES ($1, $2, now())
			ON CONFLICT (location) DO UPDATE SET in_use = false, forgotten_at = now(), lease = NULL`, location, url); err != nil {
			return err
		}
		return d.audit(ctx, tx, "documents.forget", location)
	})
}

// requireUnused fails if the database refers to an object in the store. It lists the store, which is
// nearly empty after a move, and so also covers the keys that name no store.
func (s *Stores) requireUnused(ctx context.Context, r record) error {
	b, err := s.bucket(r)
	if err != nil {
		return err
	}
	for after := ""; ; {
		listed, err := b.List(ctx, after, deleteBatch)
		if err != nil {
			return fmt.Errorf("listing the objects in %s: %w", r.location, err)
		}
		if len(listed) == 0 {
			return nil
		}
		keys, labels := ParseKeys(listed)
		var documents bool
		var deletedAt *time.Time
		err = s.DB.QueryRow(ctx, `
			SELECT EXISTS (
				SELECT FROM unnest($1::text[], $2::uuid[]) AS t (key, label_id)
				WHERE EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = t.label_id AND d.object_key = t.key)
					OR EXISTS (SELECT FROM label_forms AS f WHERE f.label_id = t.label_id AND f.object_key = t.key)
			), (SELECT max(queued_at) FROM document_deletions WHERE object_key = ANY ($1))`, keys, labels).Scan(&documents, &deletedAt)
		switch {
		case err != nil:
			return err
		case documents:
			return fmt.Errorf(`%s still has documents; run "waybill documents move"`, r.location)
		case deletedAt != nil && deletedAt.After(s.Now()):
			return fmt.Errorf(`%s keeps objects for earlier backups until %s; "waybill documents move --keep-old 0" ends that`,
				r.location, deletedAt.UTC().Format(time.RFC3339))
		case deletedAt != nil:
			return fmt.Errorf("%s still has objects to delete; wait for the workers to delete them", r.location)
		}
		after = listed[len(listed)-1]
	}
}

// notFoundSQL is true for a deletion d that no worker can carry out: no store has the object, every store
// has been forgotten, or the key names a store that this database has no record of.
const notFoundSQL = `(d.not_found
	OR d.store_id IS NULL AND (SELECT bool_or(forgotten_at IS NOT NULL) AND NOT bool_or(in_use) FROM document_stores)
	OR d.store_id IS NOT NULL AND d.store_id NOT IN (SELECT known.store_id FROM document_stores AS known))`

// DismissDeletions drops the queued deletions whose objects are in no known store, and returns how many.
func (s *Stores) DismissDeletions(ctx context.Context, d Decision) (n int64, err error) {
	if err := d.validate(); err != nil {
		return 0, err
	}
	err = pgx.BeginFunc(ctx, s.DB, func(tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, `DELETE FROM document_deletions AS d WHERE `+notFoundSQL)
		if n = tag.RowsAffected(); err != nil || n == 0 {
			return err
		}
		return d.audit(ctx, tx, "documents.dismiss_deletions", strconv.FormatInt(n, 10)+" objects")
	})
	return n, err
}
