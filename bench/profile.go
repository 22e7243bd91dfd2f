package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
)

// profiled are the settings of a server that counts what its statements cost; it costs a little itself.
var profiled = map[string]string{"shared_preload_libraries": "pg_stat_statements", "track_io_timing": "on"}

// profile records where the programs and Postgres spend their time, if that was asked for. What it returns
// waits for the records to be written, beside the programs' logs.
func (s *stack) profile(duration time.Duration) (finish func() error, err error) {
	if !s.run.settings.Profile {
		return func() error { return nil }, nil
	}
	if err := s.exec(`CREATE EXTENSION IF NOT EXISTS pg_stat_statements`, `SELECT pg_stat_statements_reset()`); err != nil {
		return nil, fmt.Errorf("preparing to count statements: %w", err)
	}
	var recording sync.WaitGroup
	errs := make([]error, len(s.running))
	for i, p := range s.running {
		if p.admin == "" {
			continue
		}
		recording.Go(func() { errs[i] = p.record(s.run.ctx, duration, filepath.Join(s.dir, p.name+".pprof")) })
	}
	return func() error {
		recording.Wait()
		return errors.Join(errors.Join(errs...), s.writeStatements())
	}, nil
}

// record keeps a profile of a program's processor time.
func (p *program) record(ctx context.Context, duration time.Duration, path string) error {
	url := fmt.Sprintf("%s/debug/pprof/profile?seconds=%d", p.admin, max(1, int(duration.Seconds())))
	status, profile, err := fetch(ctx, http.DefaultClient, http.MethodGet, url, nil, nil)
	if err != nil {
		return fmt.Errorf("profiling %s: %w", p.name, err)
	}
	if status != http.StatusOK {
		return fmt.Errorf("profiling %s: %d %s", p.name, status, http.StatusText(status))
	}
	return os.WriteFile(path, profile, 0o600)
}

// writeStatements lists what Postgres has done, by time.
func (s *stack) writeStatements() error {
	rows, _ := s.db.Query(s.run.ctx, `
		SELECT
			total_exec_time::float8, calls, rows, wal_bytes::bigint,
			regexp_replace(query, '\s+', ' ', 'g')
		FROM pg_stat_statements
		ORDER BY total_exec_time DESC
		LIMIT 40`)
	var b strings.Builder
	fmt.Fprintf(&b, "%10s %8s %9s %12s  %s\n", "ms", "calls", "rows", "wal bytes", "statement")
	var took float64
	var calls, n, wal int64
	var query string
	if _, err := pgx.ForEachRow(rows, []any{&took, &calls, &n, &wal, &query}, func() error {
		fmt.Fprintf(&b, "%10.0f %8d %9d %12d  %.300s\n", took, calls, n, wal, query)
		return nil
	}); err != nil {
		return fmt.Errorf("reading what statements cost: %w", err)
	}
	return os.WriteFile(filepath.Join(s.dir, "statements.txt"), []byte(b.String()), 0o600)
}
