// Package txn runs the outbox's transactions: with bounded time, durable commits, and retries after
// transient errors.
//
// Every commit sets a sequence, because Postgres flushes and waits for standbys only if the transaction wrote WAL. Hardened
// databases revoke the alternative, pg_logical_emit_message. A COMMIT that succeeds with a warning counts as unknown,
// because it may have skipped the standby.
//
// Design decisions:
//
//   - Notifications are a separate round trip, after the commit, so that they can neither fail nor delay it. See [notify.Sender].
//   - An outdated worker gets a held lease instead of an error. It then waits and retries as for any held lease, without using up
//     its job's attempts. The lease's token also gives the order its waiting reason.
package txn

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/bykey"
	"waybill/internal/durable"
	"waybill/internal/fault"
	"waybill/internal/loop"
	"waybill/internal/monitor"
	"waybill/internal/notify"
	"waybill/outbox/problem"
	"waybill/storage/lineage"
)

// Runner runs transactions on a pool.
type Runner struct {
	DB *pgxpool.Pool

	// Patience is how long a transaction is retried while the database is unavailable.
	Patience time.Duration

	// Witness, if set, remembers every commit.
	Witness *lineage.Witness

	// Notifier, if set, sends the notifications that a transaction has asked for. See [Notify].
	Notifier *notify.Sender

	// Log, if set, reports the group commits for which the database is unavailable. Their callers only retry.
	Log *monitor.Log

	// long is true if transactions may take ScanTimeout.
	long bool

	// byKey is true if transactions find their rows by key, so that no plan depends on a parameter's value.
	byKey bool
}

// ForBatches returns a runner for the transactions of group commits, which find all their rows by key. Each connection
// plans their statements only once. Postgres would plan a small batch anew every time, because such a plan looks cheaper
// than the general one, and planning a claim takes 30 times as long as running it.
func (r Runner) ForBatches() Runner {
	r.byKey = true
	return r
}

// ForScans returns a runner for transactions that read a whole backlog, and may take [ScanTimeout].
func (r Runner) ForScans() Runner {
	r.long = true
	return r
}

const (
	beginOnly = `BEGIN ISOLATION LEVEL READ COMMITTED`

	// limits forces index lookups and bounds every statement. Without statistics, the planner would scan
	// tables of millions of rows to join a batch of a few hundred.
	limits = `, set_config('enable_hashjoin', 'off', true), set_config('enable_mergejoin', 'off', true),
		set_config('statement_timeout', '5s', true), set_config('idle_in_transaction_session_timeout', '5s', true)`

	begin = beginOnly + `; ` + bykey.NoScans + limits
)

// ByKey returns the pool for single reads that find their rows by key.
func (r Runner) ByKey() bykey.DB { return bykey.DB{Pool: r.DB} }

const (
	// Timeout bounds one query, or one transaction up to its COMMIT, so that a half-open connection cannot
	// stall the caller.
	Timeout = 6 * time.Second

	// ScanTimeout replaces Timeout for a transaction that reads a whole backlog, at about 10 µs per order.
	ScanTimeout = 2 * time.Minute

	// CommitTimeout bounds a COMMIT that waits for a synchronous standby. It is long because Postgres
	// completes a cancelled commit without the standby.
	CommitTimeout = 30 * time.Second
)

// ErrUnproved means that a commit succeeded locally but may not have reached the standby.
var ErrUnproved = errors.New("committed without the standby")

// Func is the body of a transaction.
type Func = func(context.Context, pgx.Tx) error

// InTx runs fn in a transaction. It retries after a broken connection, a deadlock, a COMMIT with an
// unknown outcome or another error that [IsTransient] knows, so fn must be idempotent and recognise its
// own rows. The locks that fn takes wait for an earlier commit that is still in flight. After Patience,
// the error wraps [problem.ErrUnavailable]. Any other error rolls the transaction back and is returned at once.
// The event names the transaction's fault points.
func (r Runner) InTx(ctx context.Context, event string, fn Func) error {
	err := r.retry(ctx, func() error { return r.tryTx(ctx, event, fn) })
	if r.Log != nil && r.byKey && (err == nil || errors.Is(err, problem.ErrUnavailable)) {
		r.Log.ReportTask(event, err)
	}
	return err
}

// InPlainTx is InTx for a transaction outside the purchase protocol, which has no named fault points.
func (r Runner) InPlainTx(ctx context.Context, fn Func) error {
	return r.retry(ctx, func() error { return r.tryTx(ctx, "", fn) })
}

func (r Runner) retry(ctx context.Context, try func() error) error {
	pause := loop.Backoff{Initial: 20 * time.Millisecond, Max: 500 * time.Millisecond, Patience: r.Patience}
	err := pause.Retry(ctx, func() error {
		err := try()
		if err != nil && !IsTransient(err) {
			return loop.Permanent(err)
		}
		return err
	})
	if err != nil && IsTransient(err) {
		return fmt.Errorf("%w: %w", problem.ErrUnavailable, err)
	}
	return err
}

func (r Runner) tryTx(ctx context.Context, event string, fn Func) error {
	if err := fault.Point(ctx, event, "before_begin"); err != nil {
		return err
	}
	var after afterCommit
	if err := r.run(context.WithValue(ctx, afterCommitKey{}, &after), event, fn); err != nil {
		return err
	}
	for _, call := range after.calls {
		call()
	}
	r.Notifier.Send(ctx, after.notifications...)
	return fault.Point(ctx, event, "after_commit")
}

func (r Runner) run(ctx context.Context, event string, fn Func) error {
	timeout, query := Timeout, begin
	if r.long {
		timeout = ScanTimeout
		query += fmt.Sprintf("; SET LOCAL statement_timeout = %d", (timeout - time.Second).Milliseconds())
	}
	trying, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := r.DB.Acquire(trying)
	if err != nil {
		return fmt.Errorf("beginning: %w", Transient(err))
	}
	defer conn.Release()
	var tx pgx.Tx = pipelinedTx{conn: conn.Conn()}
	if !r.byKey {
		if tx, err = conn.BeginTx(trying, pgx.TxOptions{BeginQuery: query}); err != nil {
			return fmt.Errorf("beginning: %w", Transient(err))
		}
	}
	defer rollback(ctx, tx)
	if err := fn(trying, tx); err != nil {
		return markIfClosed(tx.Conn(), err)
	}
	if err := fault.Point(ctx, event, "before_commit"); err != nil {
		return err
	}
	return r.commit(ctx, tx.Conn())
}

// commit succeeds only if everything that the transaction wrote and read is durable.
func (r Runner) commit(ctx context.Context, conn *pgx.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, CommitTimeout)
	defer cancel()
	warnings := durable.Watch(conn)
	receipt, err := durable.CommitWithReceipt(ctx, conn, r.Witness.WantsPositions())
	if err != nil {
		// Unless the server refused the COMMIT, its outcome is unknown, whatever the type of the error.
		return fmt.Errorf("committing: %w", Transient(err))
	}
	if warnings.Came() {
		return fmt.Errorf("committing: %w", ErrUnproved)
	}
	r.Witness.Remember(receipt)
	return nil
}

// rollback ends a transaction that is still open.
func rollback(ctx context.Context, tx pgx.Tx) {
	if !inTransaction(tx.Conn()) {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	// If this fails, the connection is closed and the server rolls back.
	_ = tx.Rollback(ctx)
}

// Read runs one query by key in a transaction, in a single round trip, with the retries of [Runner.InTx].
// Its commit waits for synchronous standbys, so the rows it returns survive a failover.
func (r Runner) Read(ctx context.Context, scan func(pgx.Rows) error, sql string, args ...any) error {
	return r.retry(ctx, func() error { return r.tryRead(ctx, scan, sql, args) })
}

func (r Runner) tryRead(ctx context.Context, scan func(pgx.Rows) error, sql string, args []any) error {
	ctx, cancel := context.WithTimeout(ctx, CommitTimeout)
	defer cancel()
	if err := fault.Point(ctx, "read_answers", "before_begin"); err != nil {
		return err
	}
	conn, err := r.DB.Acquire(ctx)
	if err != nil {
		return fmt.Errorf("connecting: %w", Transient(err))
	}
	defer conn.Release() // After an error the transaction is still open, and the pool closes the connection.
	warnings := durable.Watch(conn.Conn())
	batch := &pgx.Batch{}
	queueBegin(batch)
	scanned := false
	batch.Queue(sql, args...).Query(func(rows pgx.Rows) error {
		err := scan(rows)
		scanned = err == nil
		return err
	})
	batch.Queue(durable.Prove)
	batch.Queue("COMMIT")
	switch err := conn.SendBatch(ctx, batch).Close(); {
	case err != nil && scanned: // Only the commit was left, and its outcome may be unknown.
		return fmt.Errorf("committing: %w", Transient(err))
	case err != nil:
		return markIfClosed(conn.Conn(), err)
	}
	if warnings.Came() {
		return ErrUnproved
	}
	return fault.Point(ctx, "read_answers", "after_commit")
}
