package dbconn

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/loop"
)

const (
	// lockPollInterval is how often a waiting process tries to take a lock.
	lockPollInterval = 50 * time.Millisecond

	// spareSessionTimeout limits the wait for the pooler's second server connection.
	spareSessionTimeout = 30 * time.Second
)

// ErrLocked means that another process held a lock for longer than the caller would wait.
var ErrLocked = errors.New("another process holds the lock")

// beginHolder begins a transaction that has no snapshot while it is idle, so that it delays neither vacuum
// nor a concurrent index build. transaction_timeout exists since PostgreSQL 17.
const beginHolder = `BEGIN ISOLATION LEVEL READ COMMITTED;
	SELECT set_config(name, '0', true) FROM pg_settings WHERE name IN ('idle_in_transaction_session_timeout', 'transaction_timeout');`

// Locks holds advisory locks for work that takes several transactions on one connection.
//
// If the connection has a session of its own, that session holds the locks until the connection closes. A shared
// session would keep them for its next client, so an open transaction on a second connection holds them instead.
type Locks struct {
	conn   *pgx.Conn
	shared bool
	holder *pgx.Conn // nil until a shared connection needs a lock
}

// NewLocks takes the results of [Connect]. Close the locks together with the connection.
func NewLocks(conn *pgx.Conn, shared bool) *Locks { return &Locks{conn: conn, shared: shared} }

type patienceKey struct{}

// WithLockPatience returns a context in which [Locks.Take] waits for the given time, whatever its caller asks for.
func WithLockPatience(ctx context.Context, patience time.Duration) context.Context {
	return context.WithValue(ctx, patienceKey{}, patience)
}

// Take waits for a lock. It returns [ErrLocked] after the given time, unless that is 0.
//
// It polls, because a blocked statement holds a snapshot. A concurrent index build by the lock's owner would wait
// for that snapshot, which is a deadlock.
func (l *Locks) Take(ctx context.Context, key int64, patience time.Duration) error {
	if given, ok := ctx.Value(patienceKey{}).(time.Duration); ok {
		patience = given
	}
	for waited := time.Duration(0); patience == 0 || waited < patience; waited += lockPollInterval {
		if locked, err := l.try(ctx, key); err != nil || locked {
			return err
		}
		if err := loop.Sleep(ctx, lockPollInterval); err != nil {
			return err
		}
	}
	return ErrLocked
}

func (l *Locks) try(ctx context.Context, key int64) (locked bool, err error) {
	if !l.shared {
		err = l.conn.QueryRow(ctx, `SELECT pg_try_advisory_lock($1)`, key).Scan(&locked)
		return locked, err
	}
	if l.holder == nil {
		if l.holder, err = pgx.ConnectConfig(ctx, l.conn.Config()); err != nil {
			return false, err
		}
	}
	// The simple protocol leaves no portal open, which would keep its snapshot.
	sql := fmt.Sprintf(`SELECT pg_try_advisory_xact_lock((%d)::bigint)`, key)
	first := l.holder.PgConn().TxStatus() == 'I'
	if first {
		sql = beginHolder + sql
	}
	results, err := l.holder.PgConn().Exec(ctx, sql).ReadAll()
	if err != nil {
		return false, err
	}
	switch locked = string(results[len(results)-1].Rows[0][0]) == "t"; {
	case first && locked:
		err = l.requireSpareSession(ctx)
	case first: // A waiting process must not occupy a server connection that the lock's owner needs.
		_, err = l.holder.Exec(ctx, `ROLLBACK`)
	}
	return locked, err
}

// requireSpareSession fails if the holder has taken the pooler's only server connection.
func (l *Locks) requireSpareSession(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, spareSessionTimeout)
	defer cancel()
	if err := l.conn.Ping(ctx); err != nil {
		return fmt.Errorf("the connection pooler has no second server connection free; raise its pool size: %w", err)
	}
	return nil
}

// Check fails if the locks were lost, as when the pooler ends idle transactions. Call it before a commit that
// relies on them.
func (l *Locks) Check(ctx context.Context) error {
	if l.holder == nil {
		return nil
	}
	if err := l.holder.Ping(ctx); err != nil {
		return fmt.Errorf("the connection that held the lock was closed; check the pooler's idle_transaction_timeout: %w", err)
	}
	return nil
}

// Close releases the locks of a shared connection.
func (l *Locks) Close(ctx context.Context) {
	if l.holder == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	if l.holder.PgConn().TxStatus() != 'I' {
		_, _ = l.holder.Exec(ctx, `ROLLBACK`) // If this fails, closing ends the transaction.
	}
	_ = l.holder.Close(ctx)
}
