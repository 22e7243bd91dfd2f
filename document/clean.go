package document

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
)

const (
	// OrphanGrace is the minimum age of an unreferenced object before it is deleted. It is long because,
	// after a database restore, such objects are the only copies of the lost labels.
	OrphanGrace = 7 * 24 * time.Hour

	cleanBatch = 1000

	// keyTime starts every object key, so that keys sort by upload time.
	keyTime = "2006/01/02/15/0405"
)

func newKey(now time.Time, labelID uuid.UUID) string {
	return now.UTC().Format(keyTime) + "_" + labelID.String() + "_" + uuid.NewString()[24:]
}

// parseKey returns false for a key that Waybill did not make.
func parseKey(key string) (labelID uuid.UUID, ok bool) {
	parts := strings.Split(key, "_")
	if len(parts) != 3 {
		return labelID, false
	}
	_, timeErr := time.Parse(keyTime, parts[0])
	labelID, idErr := uuid.Parse(parts[1])
	return labelID, timeErr == nil && idErr == nil
}

// Delete removes the documents and forms of the labels in tx, and queues their objects for
// [Store.DeleteObjects].
func Delete(ctx context.Context, tx pgx.Tx, labelIDs []uuid.UUID) error {
	for _, table := range tables {
		if _, err := tx.Exec(ctx, `
			WITH deleted AS (DELETE FROM `+table+` WHERE label_id = ANY ($1) RETURNING object_key)
			INSERT INTO object_deletions (object_key) SELECT object_key FROM deleted WHERE object_key IS NOT NULL`,
			labelIDs); err != nil {
			return fmt.Errorf("deleting documents: %w", err)
		}
	}
	return nil
}

// DeleteObjects deletes a batch of queued objects and returns its size.
func (s *Store) DeleteObjects(ctx context.Context) (int, error) {
	if s.objects == nil {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	rows, _ := s.db.Query(ctx, `SELECT object_key FROM object_deletions ORDER BY object_key LIMIT $1`, cleanBatch)
	keys, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(keys) == 0 {
		return 0, err
	}
	if err := inParallel(keys, func(key string) error { return s.objects.Delete(ctx, key) }); err != nil {
		return 0, fmt.Errorf("deleting objects: %w", err)
	}
	_, err = s.db.Exec(ctx, `DELETE FROM object_deletions WHERE object_key = ANY ($1)`, keys)
	return len(keys), err
}

// FindOrphans examines the next batch of objects older than [OrphanGrace], queues those without a row
// for deletion, and returns how many it examined. A stored cursor makes it visit each object once. It
// does nothing during a recovery, and ignores objects that predate its first run on this database.
func (s *Store) FindOrphans(ctx context.Context) (int, error) {
	if s.objects == nil {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	var cursor string
	var now time.Time
	var recovering bool
	err := s.db.QueryRow(ctx, `
		INSERT INTO maintenance_cursors DEFAULT VALUES ON CONFLICT (singleton) DO UPDATE SET singleton = true
		RETURNING orphans_after, now(), EXISTS (SELECT FROM recoveries WHERE ended_at IS NULL)`).Scan(&cursor, &now, &recovering)
	if err != nil || recovering {
		return 0, err
	}
	listed, err := s.objects.List(ctx, cursor, cleanBatch)
	if err != nil {
		return 0, fmt.Errorf("listing objects: %w", err)
	}
	cutoff := now.Add(-OrphanGrace).UTC().Format(keyTime)
	listed = slices.DeleteFunc(listed, func(key string) bool { return key >= cutoff })
	if len(listed) == 0 {
		return 0, nil
	}
	var keys []string
	var labels []uuid.UUID
	for _, key := range listed {
		if labelID, ok := parseKey(key); ok {
			keys, labels = append(keys, key), append(labels, labelID)
		}
	}
	_, err = s.db.Exec(ctx, `
		WITH advanced AS (UPDATE maintenance_cursors SET orphans_after = greatest(orphans_after, $3))
		INSERT INTO object_deletions (object_key)
		SELECT t.key FROM unnest($1::text[], $2::uuid[]) AS t (key, label_id)
		WHERE NOT EXISTS (SELECT FROM label_documents AS d WHERE d.label_id = t.label_id AND d.object_key = t.key)
			AND NOT EXISTS (SELECT FROM label_forms AS f WHERE f.label_id = t.label_id AND f.object_key = t.key)
		ON CONFLICT DO NOTHING`, keys, labels, listed[len(listed)-1])
	return len(listed), err
}
