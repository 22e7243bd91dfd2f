// Package lineage detects that the database has lost commits through a restore or an asynchronous
// failover. The carrier still has the labels of those commits, so purchases must wait for a recovery.
package lineage

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"waybill/outbox/internal/txn"
)

// ErrUnverified means that purchases must wait: the server has changed since the last check, or
// commits were lost.
var ErrUnverified = errors.New("the database server has not been checked for lost commits")

// Acknowledge is the statement that clears a detected loss and accepts the current server.
const Acknowledge = `UPDATE database_lineage SET identity = '', lost_reason = '', acknowledged_at = now()`

// restoreGap separates a restarted standby from a restored backup: a server that started this long
// after the last heartbeat in its data cannot have been following the primary.
const restoreGap = 5 * time.Minute

// server describes a database server at one moment.
type server struct {
	identity, timeline string
	synchronous        bool
	startedAt, seenAt  time.Time
}

// Monitor is one worker's watch over the database.
type Monitor struct {
	runner txn.Runner
	id     uuid.UUID

	// verified is the start time, in microseconds, of the server that passed the last check, or 0.
	verified atomic.Int64
	lost     atomic.Bool

	// mu guards the last heartbeat that is known to have committed.
	mu     sync.Mutex
	beats  int64
	beatAt time.Time
}

// New returns a Monitor that has not verified any server yet.
func New(runner txn.Runner) *Monitor { return &Monitor{runner: runner, id: uuid.New()} }

// Lost reports whether the last check found an unacknowledged loss.
func (m *Monitor) Lost() bool { return m.lost.Load() }

// Require fails unless tx runs on the server that passed the last check. It closes the gap between
// a failover and the next check.
func (m *Monitor) Require(ctx context.Context, tx pgx.Tx) error {
	var started time.Time
	if err := tx.QueryRow(ctx, `SELECT pg_postmaster_start_time()`).Scan(&started); err != nil {
		return err
	}
	if started.UnixMicro() != m.verified.Load() {
		return ErrUnverified
	}
	return nil
}

// Check compares the server with the recorded one and commits a heartbeat. It returns why commits may
// have been lost, or "". A loss is stored, so it holds all workers until it is acknowledged.
func (m *Monitor) Check(ctx context.Context) (reason string, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var now server
	err = m.runner.InPlainTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		var last server
		var acknowledgedAt time.Time
		var beats int64
		err := tx.QueryRow(ctx, `
			INSERT INTO database_lineage DEFAULT VALUES ON CONFLICT (singleton) DO UPDATE SET singleton = true
			RETURNING identity, timeline, synchronous, seen_at, lost_reason, acknowledged_at,
				coalesce((SELECT beats FROM worker_heartbeats WHERE worker_id = $1), 0)`, m.id,
		).Scan(&last.identity, &last.timeline, &last.synchronous, &last.seenAt, &reason, &acknowledgedAt, &beats)
		if err != nil {
			return err
		}
		if now, err = describe(ctx, tx); err != nil {
			return err
		}
		witness := m.beatAt.After(acknowledgedAt)
		if cause := judge(last, now, witness, beats < m.beats); reason == "" && cause != "" {
			reason = cause + "; its last heartbeat was at " + last.seenAt.UTC().Format(time.RFC3339)
		}
		_, err = tx.Exec(ctx, `
			WITH beat AS (
				INSERT INTO worker_heartbeats (worker_id, beats, seen_at) VALUES ($1, $2, now())
				ON CONFLICT (worker_id) DO UPDATE SET beats = $2, seen_at = now()
			), swept AS (
				DELETE FROM worker_heartbeats WHERE $2 = 1 AND seen_at < now() - interval '30 days'
			)
			UPDATE database_lineage SET identity = $3, timeline = $4, synchronous = $5, seen_at = now(), lost_reason = $6`,
			m.id, m.beats+1, now.identity, now.timeline, now.synchronous, reason)
		return err
	})
	if err != nil {
		return "", fmt.Errorf("checking for lost commits: %w", err)
	}
	m.beats, m.beatAt = m.beats+1, now.seenAt
	m.lost.Store(reason != "")
	if reason != "" {
		m.verified.Store(0)
	} else {
		m.verified.Store(now.startedAt.UnixMicro())
	}
	return reason, nil
}

// judge returns the evidence of lost commits, or "". A witness is a worker that was running before
// the change, and behind means that its last heartbeat is missing.
func judge(last, now server, witness, behind bool) string {
	switch {
	case witness && behind:
		return "the database lacks a commit that it had acknowledged"
	case last.identity == "":
		return ""
	case last.identity != now.identity:
		return "the database was loaded from a dump or moved to another cluster"
	case last.timeline == now.timeline:
		return ""
	case !last.synchronous:
		return "the database was promoted or restored without synchronous replication"
	case !witness && now.startedAt.Sub(last.seenAt) > restoreGap:
		return "the database appears to have been restored from a backup"
	default:
		return ""
	}
}

func describe(ctx context.Context, tx pgx.Tx) (s server, err error) {
	err = tx.QueryRow(ctx, `
		SELECT 'database_lineage'::regclass::oid::text, pg_postmaster_start_time(), now(),
			current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local')`,
	).Scan(&s.identity, &s.startedAt, &s.seenAt, &s.synchronous)
	if err != nil {
		return s, err
	}
	err = pgx.BeginFunc(ctx, tx, func(tx pgx.Tx) error {
		return tx.QueryRow(ctx, `
			SELECT system_identifier || '/' || $1, left(pg_walfile_name(pg_current_wal_lsn()), 8) FROM pg_control_system()`,
			s.identity).Scan(&s.identity, &s.timeline)
	})
	// A managed service may forbid or lack these functions. The other checks still work.
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok && (!txn.Retryable(pg) || pg.Code == "55000") {
		return s, nil
	}
	return s, err
}
