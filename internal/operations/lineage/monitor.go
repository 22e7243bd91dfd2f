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

	"waybill/internal/platform/columns"
)

// ErrUnverified means that work must wait: the server has changed since the last check, or the
// lineage is in question.
var ErrUnverified = errors.New("the database server has not been checked for lost commits")

// InTx runs a function in a transaction whose commit is durable.
type InTx func(context.Context, func(context.Context, pgx.Tx) error) error

// Monitor is one worker's watch over the database.
type Monitor struct {
	inTx InTx
	id   uuid.UUID

	// verified is the start time, in microseconds, of the server that passed the last check, or 0.
	verified atomic.Int64
	lost     atomic.Bool

	// mu guards the last heartbeat that is known to have committed.
	mu     sync.Mutex
	beats  int64
	beatAt time.Time
}

// New returns a Monitor that has not verified any server yet.
func New(inTx InTx) *Monitor { return &Monitor{inTx: inTx, id: uuid.New()} }

// Lost reports whether the last check found the lineage in question.
func (m *Monitor) Lost() bool { return m.lost.Load() }

// Verified reports whether there has been a check, and the last one passed.
func (m *Monitor) Verified() bool { return m.verified.Load() != 0 }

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

// Check compares the server with the recorded one and commits a heartbeat. It returns why the lineage is
// in question, or "". The reason is stored, so it holds all workers until it is acknowledged.
func (m *Monitor) Check(ctx context.Context) (reason string, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	var now server
	err = m.inTx(ctx, func(ctx context.Context, tx pgx.Tx) error {
		var last record
		var beats int64
		selected := append(last.columns(), columns.Read("coalesce((SELECT beats FROM worker_heartbeats WHERE worker_id = $1), 0)", &beats))
		err := selected.Scan(tx.QueryRow(ctx, `
			INSERT INTO database_lineage DEFAULT VALUES ON CONFLICT (singleton) DO UPDATE SET singleton = true
			RETURNING `+selected.SQL(), m.id))
		if err != nil {
			return err
		}
		if now, err = describe(ctx, tx, last.server); err != nil {
			return err
		}
		w := witness{present: m.beatAt.After(last.acknowledgedAt), behind: beats < m.beats}
		w.followed = w.present && m.Verified() && m.verified.Load() != now.place.StartedAt.UnixMicro()
		reason = last.question(now, w)
		_, err = tx.Exec(ctx, `
			WITH beat AS (
				INSERT INTO worker_heartbeats (worker_id, beats, seen_at) VALUES ($1, $2, now())
				ON CONFLICT (worker_id) DO UPDATE SET beats = $2, seen_at = now()
			), swept AS (
				DELETE FROM worker_heartbeats WHERE $2 = 1 AND seen_at < now() - interval '30 days'
			), started AS (
				INSERT INTO clean_start DEFAULT VALUES ON CONFLICT DO NOTHING
			)
			UPDATE database_lineage
			SET identity = $3, timeline = $4, synchronous = $5, lost_reason = $6, place = $7,
				-- A recovery needs the time of the last heartbeat before the loss.
				seen_at = CASE WHEN $6 = '' THEN now() ELSE seen_at END`,
			m.id, m.beats+1, now.identity, now.timeline, now.synchronous, reason, now.place)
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
		m.verified.Store(now.place.StartedAt.UnixMicro())
	}
	return reason, nil
}
