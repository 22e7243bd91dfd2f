package document

import (
	"context"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/storage/lineage"
	"waybill/storage/objectstore"
)

const (
	// OrphanGrace is the minimum age of an unreferenced object before it is deleted. It is long because,
	// after a database restore, such objects are the only copies of the lost labels.
	OrphanGrace = 7 * 24 * time.Hour

	cleanBatch = 1000
)

// Delete removes the documents and forms of the labels in tx, and queues their objects for
// [Store.DeleteObjects].
func Delete(ctx context.Context, tx pgx.Tx, labelIDs []uuid.UUID) error {
	for _, table := range tables {
		if _, err := tx.Exec(ctx, `
			WITH deleted AS (DELETE FROM `+table+` WHERE label_id = ANY ($1) RETURNING object_key)
			INSERT INTO document_deletions (object_key, store_id, retry_at)
			SELECT object_key, document_store_id(object_key), clock_timestamp() FROM deleted WHERE object_key IS NOT NULL
			ON CONFLICT DO NOTHING`,
			labelIDs); err != nil {
			return fmt.Errorf("deleting documents: %w", err)
		}
	}
	// The objects from before a move go too.
	if _, err := tx.Exec(ctx, `UPDATE document_deletions SET queued_at = now(), retry_at = clock_timestamp(), kept_for = NULL WHERE kept_for = ANY ($1)`,
		labelIDs); err != nil {
		return fmt.Errorf("deleting documents: %w", err)
	}
	return nil
}

// DeleteObjects deletes a batch of queued objects and returns its size. It deletes nothing while the
// database may be a copy or a restore, or from a store that the database does not own.
func (s *Store) DeleteObjects(ctx context.Context) (int, error) {
	if s.stores != nil {
		return s.stores.DeleteQueued(ctx)
	}
	if s.objects == nil {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	rows, _ := s.db.Query(ctx, `SELECT object_key FROM document_deletions WHERE store_id IS NULL ORDER BY object_key LIMIT $1`, cleanBatch)
	keys, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(keys) == 0 {
		return 0, err
	}
	if question, err := lineage.Question(ctx, s.db); err != nil || question != "" {
		return 0, err
	}
	if err := objectstore.InParallel(keys, func(key string) error { return s.objects.Delete(ctx, key) }); err != nil {
		return 0, fmt.Errorf("deleting objects: %w", err)
	}
	_, err = s.db.Exec(ctx, `DELETE FROM document_deletions WHERE object_key = ANY ($1)`, keys)
	return len(keys), err
}

// FindOrphans examines the next batch of objects older than [OrphanGrace], queues those without a row
// for deletion, and returns how many it examined. A stored cursor makes it visit each object once. It
// does nothing during a recovery or in a store that the database does not own, and ignores objects that
// predate its first run on this database.
func (s *Store) FindOrphans(ctx context.Context) (int, error) {
	if !s.uploads() {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if question, err := lineage.Question(ctx, s.db); err != nil || question != "" {
		return 0, err
	}
	var cursor string
	var now time.Time
	var recovering bool
	err := s.db.QueryRow(ctx, `
		INSERT INTO maintenance_cursors DEFAULT VALUES ON CONFLICT (singleton) DO UPDATE SET singleton = true
		RETURNING orphans_after, now(), EXISTS (SELECT FROM recoveries WHERE ended_at IS NULL)`).Scan(&cursor, &now, &recovering)
	if err != nil || recovering {
		return 0, err
	}
	var storeID *int32
	if s.stores != nil {
		id, err := s.stores.Owned(ctx)
		if err != nil {
			return 0, unlessNotOwner(err)
		}
		storeID = &id
	}
	listed, err := s.objects.List(ctx, cursor, cleanBatch)
	if err != nil {
		return 0, fmt.Errorf("listing objects: %w", err)
	}
	cutoff := objectstore.KeyAt(now.Add(-OrphanGrace))
	listed = slices.DeleteFunc(listed, func(key string) bool { return key >= cutoff })
	if len(listed) == 0 {
		return 0, nil
	}
	keys, labels := objectstore.ParseKeys(listed)
	_, err = s.db.Exec(ctx, `
		WITH advanced AS (UPDATE maintenance_cursors SET orphans_after = greatest(orphans_after, $3))
		INSERT INTO document_deletions (object_key, store_id, retry_at)
		SELECT t.key, $4::integer, clock_timestamp() FROM unnest($1::text[], $2::uuid[]) AS t (key, label_id)
		WHERE NOT EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = t.label_id AND d.object_key = t.key)
			AND NOT EXISTS (SELECT FROM label_forms AS f WHERE f.label_id = t.label_id AND f.object_key = t.key)
		ON CONFLICT DO NOTHING`, keys, labels, listed[len(listed)-1], storeID)
	return len(listed), err
}
