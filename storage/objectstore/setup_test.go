package objectstore_test

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"waybill/carrier"
	"waybill/storage/document"
	"waybill/storage/document/documenttest"
	"waybill/storage/lineage"
	"waybill/storage/objectstore"
	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(m) }

const first, second = "https://s3.test/bucket/first", "https://s3.test/bucket/second"

var (
	operator = objectstore.Decision{Actor: "ada", Why: "ticket 7"}
	forced   = objectstore.Decision{Actor: "ada", Why: "ticket 7", Force: true}

	errTimeout = errors.New("timeout")
)

// bucket is an in-memory store whose next marker request can be intercepted.
type bucket struct {
	documenttest.Memory

	onPut atomic.Pointer[func(write func() error) error]
	onGet atomic.Pointer[func()]
}

func (b *bucket) Put(ctx context.Context, key string, content []byte) error {
	write := func() error { return b.Memory.Put(ctx, key, content) }
	if key == objectstore.MarkerKey {
		if intercept := b.onPut.Swap(nil); intercept != nil {
			return (*intercept)(write)
		}
	}
	return write()
}

func (b *bucket) Get(ctx context.Context, key string) ([]byte, error) {
	if key == objectstore.MarkerKey {
		if intercept := b.onGet.Swap(nil); intercept != nil {
			(*intercept)()
		}
	}
	content, err := b.Memory.Get(ctx, key)
	if err != nil && !b.Down.Load() {
		return nil, fs.ErrNotExist
	}
	return content, err
}

func (b *bucket) documents() []string {
	return slices.DeleteFunc(b.Keys(), func(key string) bool { return key == objectstore.MarkerKey })
}

// database is one Waybill database, and the buckets that it can reach.
type database struct {
	t       *testing.T
	url     string
	pool    *pgxpool.Pool
	buckets map[string]*bucket
}

func newDatabase(t *testing.T) *database {
	t.Helper()
	url := testdb.URL(t)
	return &database{t: t, url: url, pool: testdb.Pool(t, url), buckets: map[string]*bucket{first: {}, second: {}}}
}

// stranger returns an unrelated database with the same buckets.
func (d *database) stranger() *database {
	url := testdb.URL(d.t)
	return &database{t: d.t, url: url, pool: testdb.Pool(d.t, url), buckets: d.buckets}
}

// clone copies the database. Unless a monitor has checked the original, the lineage does not reveal the copy.
func (d *database) clone() *database {
	url := testdb.Empty(d.t)
	pool := testdb.Pool(d.t, url)
	admin := testdb.Pool(d.t, testdb.Empty(d.t))
	name := pool.Config().ConnConfig.Database
	d.pool.Reset()
	pool.Reset()
	for _, sql := range []string{`DROP DATABASE ` + name + ` WITH (FORCE)`, `CREATE DATABASE ` + name + ` TEMPLATE ` + d.pool.Config().ConnConfig.Database} {
		testdb.Exec(d.t, admin, sql)
	}
	return &database{t: d.t, url: url, pool: pool, buckets: d.buckets}
}

func (d *database) exec(sql string, args ...any) {
	d.t.Helper()
	testdb.Exec(d.t, d.pool, sql, args...)
}

func (d *database) count(from string) int {
	d.t.Helper()
	return testdb.Value[int](d.t, d.pool, `SELECT count(*) FROM `+from)
}

// pass moves the database's deadlines into the past, as if time had passed.
func (d *database) pass(elapsed time.Duration) {
	d.exec(`
		WITH deletions AS (UPDATE document_deletions SET retry_at = retry_at - $1::interval, queued_at = queued_at - $1::interval)
		UPDATE document_stores SET checked_at = checked_at - $1::interval, watch_until = watch_until - $1::interval,
			lease_until = lease_until - $1::interval`, elapsed)
}

func (d *database) question() string {
	reason, err := lineage.Question(d.t.Context(), d.pool)
	require.NoError(d.t, err)
	return reason
}

// acknowledge does what "recovery dismiss" does.
func (d *database) acknowledge() {
	d.exec(`INSERT INTO database_lineage DEFAULT VALUES ON CONFLICT DO NOTHING`)
	d.exec(lineage.Acknowledge)
}

var orders atomic.Int64

// insertLabel stores a label without its intent.
func (d *database) insertLabel(id uuid.UUID) {
	require.NoError(d.t, pgx.BeginFunc(d.t.Context(), d.pool, func(tx pgx.Tx) error {
		testdb.Exec(d.t, tx, `SET LOCAL session_replication_role = replica`)
		_, err := tx.Exec(d.t.Context(), testdb.InsertLabels(testdb.UnstoredIntents(`(VALUES ($2::bigint))`), testdb.Columns{"label_id": "$1"}),
			id, orders.Add(1))
		return err
	}))
}

// buyAsReleased stores a document as an older worker does: an hour ago, under a key that names no store.
func (d *database) buyAsReleased(url string) (id uuid.UUID, key string) {
	id = uuid.NewV7()
	key = objectstore.NewKey(time.Now().Add(-50*time.Minute), id)
	require.NoError(d.t, d.buckets[url].Put(d.t.Context(), key, id[:]))
	d.insertLabel(id)
	d.exec(`INSERT INTO label_documents (label_id, format, object_key, sha256) VALUES ($1, 'pdf', $2, sha256($3))`, id, key, id[:])
	return id, key
}

func (d *database) erase(id uuid.UUID) {
	require.NoError(d.t, pgx.BeginFunc(d.t.Context(), d.pool, func(tx pgx.Tx) error {
		return document.Delete(d.t.Context(), tx, []uuid.UUID{id})
	}))
}

// process is a worker or a command with one configured store.
type process struct {
	*database
	*objectstore.Stores

	files    *document.Store
	registry *prometheus.Registry
	logs     *observer.ObservedLogs

	// meanwhile runs whenever the process waits.
	meanwhile func()
}

func (d *database) process(url string) *process {
	core, logs := observer.New(zap.InfoLevel)
	p := &process{database: d, registry: prometheus.NewRegistry(), logs: logs, meanwhile: func() {}}
	var err error
	p.Stores, err = objectstore.New(objectstore.Config{
		DB: d.pool, Now: time.Now, URL: url, Logger: zap.New(core), Registry: p.registry,
		Open: func(url string) (objectstore.Bucket, error) {
			if b, ok := d.buckets[url]; ok {
				return b, nil
			}
			return nil, errors.New("no credentials")
		},
		Wait: func(_ context.Context, elapsed time.Duration) error {
			d.pass(elapsed)
			p.meanwhile()
			return nil
		},
	})
	require.NoError(d.t, err)
	p.files = document.NewStore(d.pool, p.Stores, time.Now)
	return p
}

// owner returns a process that has proved ownership of the store.
func (d *database) owner(url string) *process {
	d.t.Helper()
	p := d.process(url)
	require.Equal(d.t, objectstore.Owner, p.tick())
	return p
}

// tick runs the next check, and returns the state of the configured store.
func (p *process) tick() objectstore.State {
	p.t.Helper()
	p.pass(6 * time.Second)
	require.NoError(p.t, p.Maintain(p.t.Context()))
	return p.state()
}

func (p *process) state() objectstore.State {
	status, err := p.Status(p.t.Context())
	require.NoError(p.t, err)
	for _, s := range status.Stores {
		if s.Configured {
			return s.State
		}
	}
	return ""
}

// buy stores a label whose document is its id.
func (p *process) buy() uuid.UUID {
	id := uuid.NewV7()
	files := document.Files(id, carrier.Document{Format: carrier.PDF, Content: id[:]}, nil)
	require.NoError(p.t, p.files.Stage(p.t.Context(), files, time.Minute))
	p.insertLabel(id)
	require.NoError(p.t, pgx.BeginFunc(p.t.Context(), p.pool, func(tx pgx.Tx) error { return document.Insert(p.t.Context(), tx, files) }))
	return id
}

func (p *process) requireReadable(ids ...uuid.UUID) {
	p.t.Helper()
	for _, id := range ids {
		doc, err := p.files.Load(p.t.Context(), id, 0)
		require.NoError(p.t, err)
		require.Equal(p.t, id[:], doc.Content)
	}
}

func (p *process) run(task func(context.Context) (int, error)) int {
	p.t.Helper()
	n, err := task(p.t.Context())
	require.NoError(p.t, err)
	return n
}

// requireInert erases a label and runs every task. The first bucket must not change.
func (p *process) requireInert(id uuid.UUID) {
	p.t.Helper()
	snapshot := func() []string {
		marker, _ := p.buckets[first].Memory.Get(p.t.Context(), objectstore.MarkerKey)
		return append(p.buckets[first].Keys(), string(marker))
	}
	before := snapshot()
	p.requireReadable(id, p.buy())
	p.erase(id)
	for _, task := range []func(context.Context) (int, error){p.files.Move, p.files.FindOrphans, p.files.DeleteObjects} {
		require.Zero(p.t, p.run(task))
	}
	require.Equal(p.t, before, snapshot())
	require.Equal(p.t, 1, p.count(`document_deletions`))
}

// metric returns the sum of a metric's series.
func (p *process) metric(name string) (sum float64) {
	families, err := p.registry.Gather()
	require.NoError(p.t, err)
	for _, family := range families {
		if strings.TrimPrefix(family.GetName(), "waybill_") == name {
			for _, m := range family.GetMetric() {
				sum += m.GetGauge().GetValue() + m.GetCounter().GetValue()
			}
		}
	}
	return sum
}

// together runs do n times concurrently.
func together(n int, do func() error) error {
	errs := make([]error, n)
	var running sync.WaitGroup
	for i := range n {
		running.Go(func() { errs[i] = do() })
	}
	running.Wait()
	return errors.Join(errs...)
}
