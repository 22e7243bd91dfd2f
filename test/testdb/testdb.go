// Package testdb gives every test a fresh, migrated database on a real Postgres server.
//
// The first test of a server's life migrates a template; each test then gets a copy of it, which
// costs a fraction of migrating, and is dropped when the test ends. Tests therefore share nothing
// and run in parallel. The server is the one that WAYBILL_TEST_DATABASE_URL or DATABASE_URL names.
// `make test` starts one for all packages. If neither is set, the test program starts a private server
// on first use. Only tests import this package.
package testdb

import (
	"context"
	"crypto/rand"
	"fmt"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/internal/dbconn"
	"waybill/internal/loop"
	"waybill/internal/pgcluster"
	"waybill/test"
)

const (
	// poolSize is small: many tests run at once on one server.
	poolSize = 10

	// cleanupTimeout bounds what happens after a test, when its own context is over.
	cleanupTimeout = 30 * time.Second
)

// New returns a pool on an empty, migrated database. Both are gone when the test ends, or, in a package whose tests
// are Lending, go to the next one.
func New(t testing.TB) *pgxpool.Pool {
	t.Helper()
	if lending {
		return lend(t)
	}
	return Pool(t, URL(t))
}

// URL returns the connection string of a fresh, migrated database, dropped when the test ends
// whoever is still connected to it.
func URL(t testing.TB) string {
	t.Helper()
	server := serverURL(t)
	template, err := serverAt(server).migrated(t.Context())
	require.NoError(t, err)
	return create(t, server, template)
}

// Empty returns the connection string of a fresh database without any tables.
func Empty(t testing.TB) string {
	t.Helper()
	return create(t, serverURL(t), "template0")
}

// Pool returns a small pool on databaseURL, closed when the test ends. A test that leaks a
// connection fails.
func Pool(t testing.TB, databaseURL string) *pgxpool.Pool {
	t.Helper()
	pool, err := newPool(t.Context(), databaseURL)
	require.NoError(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), cleanupTimeout)
		defer cancel()
		if err := closePool(ctx, pool); err != nil {
			t.Errorf("%v", err)
		}
	})
	return pool
}

// ConfiguredPool returns a pool whose default settings were changed by configure. It is closed when the test ends.
func ConfiguredPool(t testing.TB, databaseURL string, configure func(*pgxpool.Config)) *pgxpool.Pool {
	t.Helper()
	config, err := pgxpool.ParseConfig(databaseURL)
	require.NoError(t, err)
	configure(config)
	pool, err := pgxpool.NewWithConfig(t.Context(), config)
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	return pool
}

func newPool(ctx context.Context, databaseURL string) (*pgxpool.Pool, error) {
	config, err := pgxpool.ParseConfig(databaseURL)
	if err != nil {
		return nil, fmt.Errorf("opening a pool: %w", err)
	}
	config.MaxConns, config.ConnConfig.AfterConnect = poolSize, dbconn.DisableJIT
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("opening a pool: %w", err)
	}
	return pool, nil
}

// closePool closes a pool once the test has given back all connections.
func closePool(ctx context.Context, pool *pgxpool.Pool) error {
	if err := returned(ctx, pool); err != nil {
		return fmt.Errorf("the test ended, but %d of its database connections are still in use", pool.Stat().AcquiredConns())
	}
	pool.Close()
	return nil
}

// returned waits until all connections are idle. The pool goes on opening one after its query is cancelled,
// and restore would end that session and leave it in the pool for the next test.
func returned(ctx context.Context, pool *pgxpool.Pool) error {
	for stat := pool.Stat(); stat.AcquiredConns()+stat.ConstructingConns() > 0; stat = pool.Stat() {
		if err := loop.Sleep(ctx, time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// serverURL is the server that tests use.
func serverURL(t testing.TB) string {
	t.Helper()
	for _, name := range []string{"WAYBILL_TEST_DATABASE_URL", "DATABASE_URL"} {
		if value := os.Getenv(name); value != "" {
			return value
		}
	}
	server, err := privateServer()
	require.NoError(t, err, "starting a private Postgres; to use another server, set WAYBILL_TEST_DATABASE_URL")
	return server
}

// privateServer starts this program's own server, and returns its URL. If the program panics, times out or is killed,
// the cluster's guard process removes the server.
var privateServer = sync.OnceValues(func() (string, error) {
	cluster, err := pgcluster.Start(context.Background(), pgcluster.Config{Log: os.Stderr}) //nolint:forbidigo // All tests share it.
	if err != nil {
		return "", err
	}
	test.AfterAll(cluster.Close)
	return cluster.URL("postgres"), nil
})

func newName() string { return "waybill_test_" + strings.ToLower(rand.Text()) }

// create makes a database from a template and drops it when the test ends.
func create(t testing.TB, server, template string) string {
	t.Helper()
	name := newName()
	require.NoError(t, serverAt(server).copy(t.Context(), template, name))
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), cleanupTimeout)
		defer cancel()
		if err := serverAt(server).drop(ctx, name); err != nil {
			t.Errorf("%v", err)
		}
	})
	databaseURL, err := replaceDatabase(server, name)
	require.NoError(t, err)
	return databaseURL
}

// replaceDatabase returns the server's connection string for another of its databases.
func replaceDatabase(server, database string) (string, error) {
	u, err := url.Parse(server)
	if err != nil || u.Scheme == "" {
		return "", fmt.Errorf("the test server's address must be a URL (postgres://…)")
	}
	u.Path = "/" + database
	return u.String(), nil
}

func quote(name string) string { return pgx.Identifier{name}.Sanitize() }
