package objectstore

import (
	"context"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/uuids"
)

const (
	// sampleSize is the number of objects that are examined at each point in time.
	sampleSize = 500

	// commitWithin is the time after which an uploaded object should have its label.
	commitWithin = time.Minute

	// A crash leaves objects without a label. They indicate another database only if a sample has at least
	// minStrangers of them, and they are more than one in strangerShare.
	minStrangers, strangerShare = 3, 10
)

// claimable returns Owner if a store without a marker may be claimed without an operator.
func (c *check) claimable(ctx context.Context) (State, error) {
	if elsewhere, err := c.objectsElsewhere(ctx); err != nil || elsewhere {
		return WrongPlace, err
	}
	if shared, err := c.shared(ctx, c.bucket); err != nil || shared {
		return Shared, err
	}
	return Owner, nil
}

// shared reports whether another database uploads to the store. Older workers keep no marker, so the
// evidence is objects of unknown labels: one that is newer than all labels here, or many in a sample.
func (s *Stores) shared(ctx context.Context, b Bucket) (bool, error) {
	var newest uuid.UUID
	var now time.Time
	err := s.DB.QueryRow(ctx, `SELECT coalesce((SELECT label_id FROM labels ORDER BY label_id DESC LIMIT 1), $1), now()`, uuid.Nil()).
		Scan(&newest, &now)
	if err != nil {
		return false, fmt.Errorf("reading the newest label: %w", err)
	}
	starts := []string{"", KeyAt(now.Add(-time.Hour)), KeyAt(now.Add(-24 * time.Hour)), KeyAt(now.Add(-7 * 24 * time.Hour))}
	if at, ok := uuids.Time(newest); ok {
		starts[0] = KeyAt(at)
	}
	for _, start := range starts {
		listed, err := b.List(ctx, start, sampleSize)
		if err != nil {
			return false, fmt.Errorf("listing objects: %w", err)
		}
		_, labels := ParseKeys(slices.DeleteFunc(listed, func(key string) bool { return key >= KeyAt(now.Add(-commitWithin)) }))
		var strangers, newer int
		if err := s.DB.QueryRow(ctx, `
			SELECT count(*), count(*) FILTER (WHERE t.label_id > $2) FROM unnest($1::uuid[]) AS t (label_id)
			WHERE NOT EXISTS (SELECT FROM labels AS l WHERE l.label_id = t.label_id)`, labels, newest).Scan(&strangers, &newer); err != nil {
			return false, fmt.Errorf("looking up the labels of objects: %w", err)
		}
		if newer > 0 || strangers >= minStrangers && strangers*strangerShare > len(labels) {
			return true, nil
		}
	}
	return false, nil
}

// objectsElsewhere reports whether the database has objects from before it recorded any store, and the
// configured store has none of them. It samples the oldest and the newest documents.
func (s *Stores) objectsElsewhere(ctx context.Context) (bool, error) {
	rows, _ := s.DB.Query(ctx, `
		SELECT object_key FROM (
			(SELECT object_key FROM (SELECT object_key FROM label_documents ORDER BY label_id DESC LIMIT 1000) AS newest
				WHERE object_key IS NOT NULL LIMIT 8)
			UNION
			(SELECT object_key FROM (SELECT object_key FROM label_documents ORDER BY label_id LIMIT 1000) AS oldest
				WHERE object_key IS NOT NULL LIMIT 8)
		) AS sample
		WHERE NOT EXISTS (SELECT FROM document_stores WHERE in_use OR forgotten_at IS NOT NULL)`)
	keys, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(keys) == 0 {
		return false, err
	}
	if !s.Configured() {
		return true, nil
	}
	found, err := filter(keys, func(key string) (bool, error) { return exists(ctx, s.configured, key) })
	return err == nil && len(found) == 0, err
}
