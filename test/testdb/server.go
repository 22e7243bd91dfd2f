package testdb

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/internal/loop"
)

const (
	// objectInUse is Postgres' code for a template that somebody is connected to.
	objectInUse = "55006"

	// copyTries and copyPause outlast an autovacuum worker that visits the template.
	copyTries = 20
	copyPause = 100 * time.Millisecond
)

// servers are the servers that this process uses, by address. Each has one connection that makes and drops the
// databases of all tests: to connect anew costs twice as much as either. It ends with the last of them: of one that is
// left open pgx may still be reading, which a package's search for leaks finds.
var servers sync.Map // from string to *testServer

type testServer struct {
	url string

	mu       sync.Mutex
	conn     *pgx.Conn // nil, or closed, if there is none now
	alive    int       // the databases that were made and not dropped
	strategy string    // how to copy a database, as a part of CREATE DATABASE
	template string    // the migrated one, once it is known to be there
}

func serverAt(url string) *testServer {
	s, _ := servers.LoadOrStore(url, &testServer{url: url})
	return s.(*testServer) //nolint:forcetypeassert // Nothing else is in it.
}

// do hands the connection to one at a time.
func (s *testServer) do(ctx context.Context, work func(*pgx.Conn) error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conn == nil || s.conn.IsClosed() {
		conn, err := pgx.Connect(ctx, s.url)
		if err != nil {
			return fmt.Errorf("connecting to the test server: %w", err)
		}
		s.conn = conn
		if s.strategy, err = strategyOf(ctx, conn); err != nil {
			return err
		}
	}
	return work(s.conn)
}

// drop removes a database and whoever is connected to it.
func (s *testServer) drop(ctx context.Context, name string) error {
	return s.do(ctx, func(conn *pgx.Conn) error {
		if _, err := conn.Exec(ctx, `DROP DATABASE IF EXISTS `+quote(name)+` WITH (FORCE)`); err != nil {
			return fmt.Errorf("dropping database %s: %w", name, err)
		}
		if s.alive--; s.alive == 0 {
			return conn.Close(ctx)
		}
		return nil
	})
}

// copy makes a database from a template.
func (s *testServer) copy(ctx context.Context, template, name string) error {
	return s.do(ctx, func(conn *pgx.Conn) error {
		create := `CREATE DATABASE ` + quote(name) + ` TEMPLATE ` + quote(template) + s.strategy
		var err error
		for range copyTries {
			_, err = conn.Exec(ctx, create)
			pgErr, ok := errors.AsType[*pgconn.PgError](err)
			if !ok || pgErr.Code != objectInUse {
				break
			}
			if err := loop.Sleep(ctx, copyPause); err != nil {
				return err
			}
		}
		if err != nil {
			return fmt.Errorf("creating database %s: %w", name, err)
		}
		s.alive++
		return nil
	})
}

// strategyOf picks the faster way to copy a small database: as files where nothing is flushed
// (half the time of the other), through the log where everything is.
func strategyOf(ctx context.Context, conn *pgx.Conn) (string, error) {
	var asFiles bool
	err := conn.QueryRow(ctx, `SELECT current_setting('fsync') = 'off'`).Scan(&asFiles)
	if err != nil {
		return "", fmt.Errorf("asking how to copy a database: %w", err)
	}
	if asFiles {
		return ` STRATEGY FILE_COPY`, nil
	}
	return ``, nil
}
