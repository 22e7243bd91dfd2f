// Package objectstore manages the object stores that hold documents: which store has an object, whether
// this database owns the store, and the queue of objects to delete.
//
// A copy of a database holds everything that the original does, so no stored id can prove ownership.
// Instead, each store has a marker object whose token the owner replaces every few seconds. A copy
// falls behind. Only the owner uploads and deletes; any database may read.
package objectstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"waybill/internal/loop"
	"waybill/internal/s3bucket"
)

// ErrNotOwner means that this database has no current proof that it owns a store.
var ErrNotOwner = errors.New("this database does not own the document store")

// errUnreachable refuses an upload because the last check could not reach the store.
var errUnreachable = errors.New("the last check could not read or write the ownership marker")

// parallelRequests bounds the concurrent requests of a background task.
const parallelRequests = 16

// Bucket is one store. Get returns [fs.ErrNotExist] for a missing object, and Delete ignores one.
type Bucket interface {
	Put(ctx context.Context, key string, content []byte) error
	Get(ctx context.Context, key string) ([]byte, error)
	Delete(ctx context.Context, key string) error
	List(ctx context.Context, after string, limit int) ([]string, error)
}

// Config configures [Stores].
type Config struct {
	DB  *pgxpool.Pool
	Now func() time.Time

	// URL is the configured store, which receives new documents. If it is empty, they stay in Postgres.
	URL string

	// Getenv supplies the credentials of all stores.
	Getenv func(string) string

	// Logger and Registry are optional.
	Logger   *zap.Logger
	Registry prometheus.Registerer

	// Open and Wait replace the S3 client and the timer in tests.
	Open func(url string) (Bucket, error)
	Wait func(context.Context, time.Duration) error
}

// Stores is the configured store together with the earlier ones that the database records. It
// implements document.ObjectStore.
type Stores struct {
	Config

	// location and configured describe the configured store. They are zero if there is none.
	location   string
	configured Bucket

	// configuredID is its id as last read, or 0.
	configuredID atomic.Int32
	registered   atomic.Bool
	permit       atomic.Pointer[permit]

	buckets sync.Map // by URL
	logged  sync.Map // the last logged State, by location
	metrics *metrics

	deletions sync.Map // a position.Single, by store id
}

// New returns the stores of a database. It makes no request.
func New(cfg Config) (*Stores, error) {
	s := &Stores{Config: cfg, metrics: newMetrics(cfg.Registry)}
	s.Logger = cmp.Or(s.Logger, zap.NewNop())
	if s.Open == nil {
		s.Open = func(url string) (Bucket, error) { return s3bucket.Open(url, s.Getenv) }
	}
	if s.Wait == nil {
		s.Wait = loop.Sleep
	}
	if s.URL == "" {
		return s, nil
	}
	var err error
	if s.location, err = s3bucket.Location(s.URL); err == nil {
		s.configured, err = s.Open(s.URL)
	}
	if err != nil {
		return nil, fmt.Errorf("WAYBILL_DOCUMENT_STORE: %w", err)
	}
	return s, nil
}

// Configured reports whether new documents go to object storage.
func (s *Stores) Configured() bool { return s.configured != nil }

func (s *Stores) bucket(r record) (Bucket, error) {
	if r.location == s.location {
		return s.configured, nil
	}
	if b, ok := s.buckets.Load(r.url); ok {
		return b.(Bucket), nil
	}
	b, err := s.Open(r.url)
	if err != nil {
		return nil, fmt.Errorf("opening the document store %s: %w", r.location, err)
	}
	s.buckets.Store(r.url, b)
	return b, nil
}

// Put uploads an object to the configured store. The key must come from [Stores.Place].
func (s *Stores) Put(ctx context.Context, key string, content []byte) error {
	id, err := s.permitted()
	if err != nil {
		return err
	}
	if storeOf(key) != id {
		return fmt.Errorf("the key %s does not name the configured store", key)
	}
	return s.configured.Put(ctx, key, content)
}

// Get reads an object from the store that its key names, or from any store if it names none. It returns
// [fs.ErrNotExist] only if all candidates have responded.
func (s *Stores) Get(ctx context.Context, key string) ([]byte, error) {
	id := storeOf(key)
	var failure error
	try := func(b Bucket, err error) (content []byte, found bool) {
		if err == nil {
			content, err = b.Get(ctx, key)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			failure = err
		}
		return content, err == nil
	}
	// The configured store is always a candidate, because it may be a recorded store under a new address.
	// It usually has the object, and then the database need not be read.
	first := s.Configured() && (id == 0 || id >= s.configuredID.Load())
	if first {
		if content, found := try(s.configured, nil); found {
			return content, nil
		}
	}
	records, err := s.records(ctx)
	if err != nil {
		return nil, err
	}
	for _, r := range records {
		if r.location != s.location && (id == 0 || id == r.id) {
			if content, found := try(s.bucket(r)); found {
				return content, nil
			}
		}
	}
	if s.Configured() && !first {
		if content, found := try(s.configured, nil); found {
			return content, nil
		}
	}
	if !s.Configured() && len(records) == 0 && id == 0 {
		return nil, errors.New("this process has no store configured; set WAYBILL_DOCUMENT_STORE")
	}
	return nil, cmp.Or(failure, fs.ErrNotExist)
}

// Delete queues an object for [Stores.DeleteQueued].
func (s *Stores) Delete(ctx context.Context, key string) error {
	_, err := s.DB.Exec(ctx, `
		INSERT INTO document_deletions (object_key, store_id, retry_at) VALUES ($1, document_store_id($1), clock_timestamp())
		ON CONFLICT DO NOTHING`, key)
	return err
}

// List returns keys of the configured store, without the marker.
func (s *Stores) List(ctx context.Context, after string, limit int) ([]string, error) {
	if !s.Configured() {
		return nil, nil
	}
	return ListDocuments(ctx, s.configured, after, limit)
}

// ListDocuments lists a bucket without its marker.
func ListDocuments(ctx context.Context, b Bucket, after string, limit int) ([]string, error) {
	keys, err := b.List(ctx, after, limit+1)
	keys = slices.DeleteFunc(keys, func(key string) bool { return key == MarkerKey })
	return keys[:min(len(keys), limit)], err
}

func exists(ctx context.Context, b Bucket, key string) (bool, error) {
	_, err := b.Get(ctx, key)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// InParallel calls do for every item, a few at a time, and returns the first error.
func InParallel[T any](items []T, do func(T) error) error {
	var g errgroup.Group
	g.SetLimit(parallelRequests)
	for _, item := range items {
		g.Go(func() error { return do(item) })
	}
	return g.Wait()
}

// filter returns the keys for which test is true, and the first error. One failure does not stop the rest.
func filter(keys []string, test func(string) (bool, error)) (passed []string, err error) {
	var mu sync.Mutex
	err = InParallel(keys, func(key string) error {
		ok, err := test(key)
		if ok && err == nil {
			mu.Lock()
			defer mu.Unlock()
			passed = append(passed, key)
		}
		return err
	})
	return passed, err
}
