package objectstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/internal/position"
)

const (
	deleteBatch = 1000

	// deleteTimeout bounds the time between a proof of ownership and the last deletion that relies on it.
	deleteTimeout = 20 * time.Second

	// retryAfter is the pause after a failed deletion or search. It also keeps workers off each other's batch.
	retryAfter = time.Minute

	// searchAgainAfter is the pause after a search that found the object in no store.
	searchAgainAfter = time.Hour
)

// dueSQL selects the due deletions of store $1, or those without a store if it is 0, from the position $2.
// During a recovery it leaves out the objects of unknown labels: they may be all that remains of purchases that were lost.
const dueSQL = `
	FROM document_deletions AS d
	WHERE coalesce(d.store_id, 0) = $1 AND d.retry_at BETWEEN $2 AND now()
		AND (NOT EXISTS (SELECT FROM recoveries WHERE ended_at IS NULL)
			OR EXISTS (SELECT FROM labels AS l
				WHERE l.label_id = substring(d.object_key FROM '_([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})_')::uuid))`

// DeleteQueued deletes a batch of queued objects from each store that this database owns, and returns
// their number. An entry leaves the queue only after its object was deleted from the store that held it.
func (s *Stores) DeleteQueued(ctx context.Context) (n int, err error) {
	if err := s.register(ctx); err != nil {
		return 0, err
	}
	records, err := s.records(ctx)
	if err != nil || len(records) == 0 {
		return 0, err
	}
	errs := []error{s.locate(ctx, records)}
	for _, r := range records {
		deleted, err := s.deleteFrom(ctx, r)
		n, errs = n+deleted, append(errs, err)
	}
	return n, errors.Join(errs...)
}

// nextDeletion returns the position in the deletions of a store.
func (s *Stores) nextDeletion(ctx context.Context, storeID int32) time.Time {
	queue := position.ByTime("document_deletions", "document_deletions_due", fmt.Sprint("coalesce(store_id, 0) = ", storeID), "retry_at")
	known, _ := s.deletions.LoadOrStore(storeID, position.NewSingle(s.DB, queue, s.Now))
	single, _ := known.(position.Single)
	return single.Next(ctx)
}

// take returns a batch of due keys, and postpones them by retryAfter.
func (s *Stores) take(ctx context.Context, storeID int32, from time.Time) ([]string, error) {
	rows, _ := s.DB.Query(ctx, `
		UPDATE document_deletions SET retry_at = now() + make_interval(secs => $4)
		WHERE object_key = ANY (ARRAY(SELECT d.object_key `+dueSQL+` ORDER BY d.retry_at LIMIT $3 FOR UPDATE OF d SKIP LOCKED))
		RETURNING object_key`, storeID, from, deleteBatch, retryAfter.Seconds())
	keys, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return nil, fmt.Errorf("reading queued deletions: %w", err)
	}
	return keys, nil
}

// locate finds the store of queued objects whose keys name none. Deleting succeeds in any store, so
// without this step a deletion in the wrong one would pass for done.
func (s *Stores) locate(ctx context.Context, records []record) error {
	ctx, cancel := context.WithTimeout(ctx, retryAfter)
	defer cancel()
	keys, err := s.take(ctx, 0, s.nextDeletion(ctx, 0))
	if err != nil || len(keys) == 0 {
		return err
	}
	var failures []error
	for _, r := range records {
		if !r.inUse {
			continue
		}
		b, err := s.bucket(r)
		if err != nil {
			failures = append(failures, err)
			continue
		}
		searching, cancel := context.WithTimeout(ctx, deleteTimeout)
		found, err := filter(keys, func(key string) (bool, error) { return exists(searching, b, key) })
		cancel()
		if err != nil {
			failures = append(failures, fmt.Errorf("searching %s for objects to delete: %w", r.location, err))
		}
		if _, err := s.DB.Exec(ctx, `
			UPDATE document_deletions SET store_id = $2, retry_at = clock_timestamp(), not_found = false WHERE object_key = ANY ($1)`,
			found, r.id); err != nil {
			return err
		}
		keys = slices.DeleteFunc(keys, func(key string) bool { return slices.Contains(found, key) })
	}
	if len(failures) > 0 || len(keys) == 0 || !slices.ContainsFunc(records, func(r record) bool { return r.inUse }) {
		return errors.Join(failures...)
	}
	s.Logger.Warn("objects to delete are in no known store; their deletions stay queued", zap.Strings("keys", keys))
	_, err = s.DB.Exec(ctx, `
		UPDATE document_deletions SET not_found = true, retry_at = now() + make_interval(secs => $2)
		WHERE object_key = ANY ($1) AND store_id IS NULL`, keys, searchAgainAfter.Seconds())
	return err
}

func (s *Stores) deleteFrom(ctx context.Context, r record) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, retryAfter)
	defer cancel()
	from := s.nextDeletion(ctx, r.id)
	var due bool
	if err := s.DB.QueryRow(ctx, `SELECT EXISTS (SELECT `+dueSQL+`)`, r.id, from).Scan(&due); err != nil || !due {
		return 0, err
	}
	state, err := s.prove(ctx, r, 0)
	if errors.Is(err, errBusy) {
		return 0, nil
	}
	if err != nil || state != Owner {
		return 0, err
	}
	deleting, cancel := context.WithTimeout(ctx, deleteTimeout)
	defer cancel()
	b, err := s.bucket(r)
	if err != nil {
		return 0, err
	}
	keys, err := s.take(deleting, r.id, from)
	if err != nil {
		return 0, err
	}
	deleted, failure := filter(keys, func(key string) (bool, error) { return true, b.Delete(deleting, key) })
	if failure != nil {
		failure = fmt.Errorf("deleting objects from %s: %w", r.location, failure)
	}
	if len(deleted) == 0 {
		return 0, failure
	}
	s.Logger.Info("deleted objects", zap.String("store", r.location), zap.Strings("keys", deleted))
	_, err = s.DB.Exec(ctx, `DELETE FROM document_deletions WHERE object_key = ANY ($1)`, deleted)
	return len(deleted), errors.Join(failure, err)
}
