package objectstore

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
)

const transferBatch = 256

// object is a document that is in object storage.
type object struct {
	LabelID uuid.UUID
	No      int
	Key     string
	Sum     []byte
}

// Transfer moves the documents in earlier stores to the configured one, or to Postgres if there is none,
// and has the old objects deleted after keep, because backups still refer to them. A keep of 0 also
// applies to earlier moves. It reports each batch's size to progress, and returns how many documents it
// skipped because their objects are missing. It is safe to interrupt and repeat.
func (s *Stores) Transfer(ctx context.Context, keep time.Duration, progress func(moved int)) (missing int64, err error) {
	records, err := s.records(ctx)
	if err != nil || !slices.ContainsFunc(records, func(r record) bool { return r.location != s.location }) {
		return 0, err
	}
	if keep == 0 {
		if _, err := s.DB.Exec(ctx, `
			UPDATE document_deletions SET queued_at = now(), retry_at = clock_timestamp() WHERE kept_for IS NOT NULL AND queued_at > now()`); err != nil {
			return 0, fmt.Errorf("rescheduling the deletion of old objects: %w", err)
		}
	}
	for _, table := range []string{"label_documents", "label_forms"} {
		for last := (object{No: -1}); ; {
			rows, _ := s.DB.Query(ctx, `
				SELECT label_id, file_no, object_key, sha256 FROM `+table+`
				WHERE label_id >= $1 AND (label_id, file_no) > ($1, $2) AND object_key IS NOT NULL
					AND document_store_id(object_key) IS DISTINCT FROM $3
				ORDER BY label_id, file_no LIMIT $4`, last.LabelID, last.No, s.configuredID.Load(), transferBatch)
			batch, err := pgx.CollectRows(rows, pgx.RowToStructByPos[object])
			if err != nil {
				return missing, fmt.Errorf("reading documents to move: %w", err)
			}
			if len(batch) == 0 {
				break
			}
			var moved, skipped atomic.Int64
			err = InParallel(batch, func(o object) error {
				done, err := s.transfer(ctx, table, o, keep)
				if errors.Is(err, fs.ErrNotExist) {
					s.ReportMissing(fmt.Errorf("label %s: %s: %w", o.LabelID, o.Key, err))
					skipped.Add(1)
					return nil
				}
				if done {
					moved.Add(1)
				}
				return err
			})
			progress(int(moved.Load()))
			if missing += skipped.Load(); err != nil {
				return missing, err
			}
			last = batch[len(batch)-1]
		}
	}
	return missing, nil
}

func (s *Stores) transfer(ctx context.Context, table string, o object, keep time.Duration) (moved bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if s.Configured() && storeOf(o.Key) == 0 {
		if there, err := exists(ctx, s.configured, o.Key); err != nil || there {
			return false, err
		}
	}
	content, err := s.Get(ctx, o.Key)
	if err != nil {
		return false, err
	}
	if sum := sha256.Sum256(content); !bytes.Equal(sum[:], o.Sum) {
		return false, fmt.Errorf("no object matches the checksum: %w", fs.ErrNotExist)
	}
	var key *string
	if s.Configured() {
		uploaded, err := s.copy(ctx, o.LabelID, content)
		if err != nil {
			return false, err
		}
		key, content = &uploaded, nil
	}
	// If the row was erased or moved meanwhile, the new object is the one to delete.
	err = s.DB.QueryRow(ctx, `
		WITH moved AS (
			UPDATE `+table+` SET object_key = $4, content = $5 WHERE label_id = $1 AND file_no = $2 AND object_key = $3
			RETURNING $3::text AS object_key
		), queued AS (
			INSERT INTO document_deletions (object_key, store_id, queued_at, retry_at, kept_for)
			SELECT object_key, document_store_id(object_key), now() + $6, clock_timestamp() + $6, $1 FROM moved
			UNION ALL
			SELECT $4, document_store_id($4), now(), clock_timestamp(), NULL WHERE $4 IS NOT NULL AND NOT EXISTS (SELECT FROM moved)
			ON CONFLICT DO NOTHING
		)
		SELECT EXISTS (SELECT FROM moved)`, o.LabelID, o.No, o.Key, key, content, keep).Scan(&moved)
	return moved, err
}

// copy uploads content to the configured store and reads it back.
func (s *Stores) copy(ctx context.Context, labelID uuid.UUID, content []byte) (string, error) {
	if _, err := s.Owned(ctx); err != nil {
		return "", err
	}
	key, err := s.Place(NewKey(s.Now(), labelID))
	if err == nil {
		err = s.Put(ctx, key, content)
	}
	if err != nil {
		return "", fmt.Errorf("uploading a document of label %s: %w", labelID, err)
	}
	stored, err := s.configured.Get(ctx, key)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("reading back %s: %w", key, err)
	}
	if !bytes.Equal(stored, content) {
		return "", fmt.Errorf("%s does not return the object %s as it was uploaded", s.location, key)
	}
	return key, nil
}
