package lineage

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
)

// HeartbeatEvery is how often a process calls [Monitor.Check] or [Monitor.Beat].
const HeartbeatEvery = time.Second

const (
	// leaveTimeout bounds how long an unreachable database delays a stop.
	leaveTimeout = time.Second

	// storeTimeout bounds how long an unreachable store delays a failover. Once purchases are held, a delay
	// costs nothing, and the store gets heldStoreTimeout.
	storeTimeout, heldStoreTimeout = 2 * time.Second, 10 * time.Second
)

// ServerStartSQL reads the time by which [Monitor.Require] recognises a server.
const ServerStartSQL = `SELECT pg_postmaster_start_time()`

// ErrUnverified means that work must wait: the server has changed since the last check, or the
// lineage is in question.
var ErrUnverified = errors.New("the database server has not been checked for lost commits")

// errNeedsMarker ends a check's transaction, so that the store is not asked while the record is locked.
var errNeedsMarker = errors.New("the decision needs the document store's marker")

// InTx runs a function in a transaction whose commit is durable, and is remembered by the process's [Witness].
type InTx func(context.Context, func(context.Context, pgx.Tx) error) error

// Marker is what the document store knows about the database. The zero value knows nothing.
type Marker struct {
	// Ahead is true if another copy or a later state of the database has written the marker.
	Ahead bool

	// Unexplained is true if the store has recent documents of purchases that the database does not know.
	Unexplained bool

	// ConfirmsAt is when this database last wrote the marker, if the store has seen nothing of a later state.
	ConfirmsAt time.Time
}

// Store is a document store that can testify. A store that is unreachable returns the zero Marker.
type Store interface {
	Testify(context.Context) Marker
}

// Monitor is one process's watch over the database. Set its exported fields before using it.
type Monitor struct {
	InTx    InTx
	Witness *Witness

	// Store may be nil.
	Store Store

	// Declared is true if the operator says that the storage keeps every commit through a failover.
	Declared bool

	// verified is the start time, in microseconds, of the server that passed the last check, or 0.
	verified atomic.Int64
	reason   atomic.Value // of the last check, as a string
}

// Reason returns the result of the last check.
func (m *Monitor) Reason() string {
	reason, _ := m.reason.Load().(string)
	return reason
}

// Lost reports whether the last check found the lineage in question.
func (m *Monitor) Lost() bool { return m.Reason() != "" }

// Verified reports whether there has been a check, and the last one passed.
func (m *Monitor) Verified() bool { return m.verified.Load() != 0 }

// Require fails unless tx runs on the server that passed the last check. It closes the gap between
// a failover and the next check.
func (m *Monitor) Require(ctx context.Context, tx pgx.Tx) error {
	batch := &pgx.Batch{}
	m.QueueRequire(batch)
	return tx.SendBatch(ctx, batch).Close()
}

// QueueRequire is [Monitor.Require] as a statement of a batch. The server runs the rest of the batch in any case, so the
// caller must roll back after an error.
func (m *Monitor) QueueRequire(batch *pgx.Batch) {
	batch.Queue(ServerStartSQL).QueryRow(func(row pgx.Row) error {
		var started time.Time
		if err := row.Scan(&started); err != nil {
			return err
		}
		if started.UnixMicro() != m.verified.Load() {
			return ErrUnverified
		}
		return nil
	})
}

// Beat commits a heartbeat for a process that is only a witness, as an API is.
func (m *Monitor) Beat(ctx context.Context) error {
	if err := m.Witness.beat(ctx, m.InTx, heartbeat{read: readRecord}); err != nil {
		return fmt.Errorf("committing a heartbeat: %w", err)
	}
	return nil
}

// Leave records that the process has made its last commit, so that no later failover waits for its testimony.
// If that fails, the process counts as killed.
func (m *Monitor) Leave(ctx context.Context) {
	if m.Witness.started.Load() {
		ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
		defer cancel()
		_ = m.Witness.beat(ctx, m.InTx, heartbeat{read: readRecord, stopping: true})
	}
}

// Check commits a worker's heartbeat, and compares the server with the accepted one. It returns why the lineage
// is in question, or "". The reason is stored, so it holds all workers.
func (m *Monitor) Check(ctx context.Context) (reason string, err error) {
	var e evidence
	askStore := m.Store != nil
	check := heartbeat{read: lockRecord, then: func(ctx context.Context, tx pgx.Tx, last record, now server, beats int64) (err error) {
		if e.last, e.now = last, now; askStore && e.undecided() {
			return errNeedsMarker
		}
		if e.witnesses, err = readWitnesses(ctx, tx, last, now); err != nil {
			return err
		}
		reason = e.reason()
		return m.save(ctx, tx, e, reason, beats)
	}}
	if err = m.Witness.beat(ctx, m.InTx, check); errors.Is(err, errNeedsMarker) {
		e.marker, askStore = m.askStore(ctx), false
		err = m.Witness.beat(ctx, m.InTx, check)
	}
	if err != nil {
		return "", fmt.Errorf("checking for lost commits: %w", err)
	}
	m.reason.Store(reason)
	if reason != "" {
		m.verified.Store(0)
	} else {
		m.verified.Store(e.now.place.StartedAt.UnixMicro())
	}
	return reason, nil
}

func (m *Monitor) askStore(ctx context.Context) Marker {
	timeout := storeTimeout
	if m.Lost() {
		timeout = heldStoreTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return m.Store.Testify(ctx)
}

// lockRecord returns the record, which it creates if necessary, and makes other workers wait for the decision.
func lockRecord(ctx context.Context, tx pgx.Tx) (r record, err error) {
	selected := r.columns()
	err = selected.Scan(tx.QueryRow(ctx, `
		INSERT INTO database_lineage DEFAULT VALUES ON CONFLICT (singleton) DO UPDATE SET singleton = true
		RETURNING `+selected.SQL()))
	return r, err
}

// save stores the decision. While there is a reason, the record keeps describing the accepted server, because later
// evidence is compared with it and a recovery needs the time of its last heartbeat.
func (m *Monitor) save(ctx context.Context, tx pgx.Tx, e evidence, reason string, beats int64) error {
	now, batch := e.now, &pgx.Batch{}
	batch.Queue(`
		WITH swept AS (DELETE FROM worker_heartbeats WHERE $2::bigint = 1 AND seen_at < now() - interval '30 days')
		INSERT INTO worker_heartbeats (worker_id, beats, seen_at) VALUES ($1, $2, now())
		ON CONFLICT (worker_id) DO UPDATE SET beats = $2, seen_at = now()`, m.Witness.id, beats)
	if reason != "" {
		batch.Queue(`UPDATE database_lineage SET lost_reason = $1`, reason)
	} else {
		if e.unconfirmed() {
			queueUnconfirmed(batch, e)
		}
		batch.Queue(`
			WITH swept AS (DELETE FROM lineage_witnesses WHERE $6 AND seen_at < now() - interval '1 day'),
				started AS (INSERT INTO clean_start DEFAULT VALUES ON CONFLICT DO NOTHING)
			UPDATE database_lineage
			SET identity = $1, timeline = $2, synchronous = $3, synchronous_storage = $4, place = $5, lost_reason = '', seen_at = now()`,
			now.identity, now.timeline, now.synchronous, m.Declared, now.place, beats == 1)
	}
	return tx.SendBatch(ctx, batch).Close()
}
