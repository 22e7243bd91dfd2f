package objectstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/storage/lineage"
)

// verifyTimeout bounds the time that an unreachable store adds to a program's start.
const verifyTimeout = 3 * time.Second

// Start returns the stores of a service, unless [Stores.Verify] refuses its configuration.
func Start(ctx context.Context, cfg Config) (*Stores, error) {
	s, err := New(cfg)
	if err != nil {
		return nil, err
	}
	return s, s.Verify(ctx)
}

// Verify fails if this configuration cannot reach documents that the database refers to. An outage is
// not a failure.
func (s *Stores) Verify(ctx context.Context) error {
	records, err := s.records(ctx)
	if err != nil {
		return err
	}
	for _, r := range records {
		if _, err := s.bucket(r); err != nil {
			return fmt.Errorf(`%w. It may still hold documents. To stop using it, run "waybill documents move" `+
				`and then "waybill documents forget %s"`, err, r.url)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, verifyTimeout)
	defer cancel()
	switch elsewhere, err := s.objectsElsewhere(ctx); {
	case err != nil:
		s.Logger.Warn("could not check that the document store has the existing documents", zap.Error(err))
	case elsewhere && !s.Configured():
		return errors.New("documents are in object storage, but WAYBILL_DOCUMENT_STORE is not set. " + recordFirst)
	case elsewhere:
		return fmt.Errorf("WAYBILL_DOCUMENT_STORE: the existing documents are not in %s. %s", s.location, recordFirst)
	}
	return nil
}

const recordFirst = `Set it to the store that has them, and change it after a worker has recorded that store. ` +
	`To do without those documents, run "waybill documents forget --force" with that store's URL`

// Status describes the stores and the deletion queue.
type Status struct {
	Stores []StoreStatus

	// Unlocated counts the queued deletions without a known store. NotFound of them are in no store.
	Unlocated, NotFound int64
}

// StoreStatus describes one store.
type StoreStatus struct {
	Location, URL string
	Configured    bool
	State         State

	// Err is why this process cannot read the store, or nil.
	Err error

	Deletions int64
}

// Status reads the state of every store, and tests that it can be read. It changes nothing.
func (s *Stores) Status(ctx context.Context) (status Status, err error) {
	question, err := lineage.Question(ctx, s.DB)
	if err != nil {
		return status, err
	}
	records, err := s.records(ctx)
	if err != nil {
		return status, err
	}
	if s.Configured() && !slices.ContainsFunc(records, func(r record) bool { return r.location == s.location }) {
		records = append(records, record{id: -1, location: s.location, url: s.URL, state: Unchecked})
	}
	deletions := map[int32]int64{}
	var id int32
	var n, notFound int64
	rows, _ := s.DB.Query(ctx, `
		SELECT coalesce(s.store_id, 0), count(*), count(*) FILTER (WHERE `+notFoundSQL+`)
		FROM document_deletions AS d LEFT JOIN document_stores AS s USING (store_id)
		GROUP BY 1`)
	if _, err := pgx.ForEachRow(rows, []any{&id, &n, &notFound}, func() error {
		deletions[id] = n
		status.NotFound += notFound
		return nil
	}); err != nil {
		return status, fmt.Errorf("counting queued deletions: %w", err)
	}
	status.Unlocated = deletions[0]
	for _, r := range records {
		store := StoreStatus{
			Location: r.location, URL: r.url, Configured: r.location == s.location, State: r.standing(question), Deletions: deletions[r.id],
		}
		var m marker
		if m, store.Err = s.peek(ctx, r); store.Err == nil && store.State == Unchecked && m.Owner != "" && m.Owner != r.confirmed.Owner {
			store.State = OtherOwner
		}
		status.Stores = append(status.Stores, store)
	}
	return status, nil
}

// peek reads a store's marker without a lease.
func (s *Stores) peek(ctx context.Context, r record) (marker, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	b, err := s.bucket(r)
	if err != nil {
		return marker{}, err
	}
	return readMarker(ctx, b)
}
