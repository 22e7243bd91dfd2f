package migrations

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/internal/dbconn"
	"waybill/internal/loop"
)

// limits bound a migration's waits for locks. Orders queue behind a statement that waits for one of their tables.
type limits struct {
	// stall is how long one attempt may wait for all of its locks together.
	stall time.Duration

	// lockTimeout ends a single wait if the observer has no connection, and so cannot enforce stall.
	lockTimeout time.Duration

	// patience is how long a migration is retried. A backup holds its locks until it ends.
	patience time.Duration
}

var defaultLimits = limits{stall: 500 * time.Millisecond, lockTimeout: time.Second, patience: time.Hour}

const (
	// applicationName lets the observer find the migrating session, whose process id changes behind a pooler.
	applicationName = "waybill migrate"

	observeInterval = 100 * time.Millisecond

	deadlockDetected = "40P01"
	lockNotAvailable = "55P03"
)

// runner applies migrations on conn without holding up the programs that use the database.
type runner struct {
	limits
	conn *pgx.Conn

	// observer connects only when a statement is slow, to see what it waits for.
	observer *pgxpool.Pool
}

// wait is what the observer has seen of one migration's attempts.
type wait struct {
	name  string
	total time.Duration

	// table and blockers describe the latest wait. The blockers are virtual transaction ids.
	table    string
	blockers []string

	nextLog time.Duration
}

// transact runs change in a transaction, which is rolled back and retried if it cannot get its locks quickly.
func (r runner) transact(ctx context.Context, name string, change func(pgx.Tx) error) error {
	return r.retry(ctx, name, r.stall, func() error {
		return pgx.BeginFunc(ctx, r.conn, func(tx pgx.Tx) error {
			_, err := tx.Exec(ctx, fmt.Sprintf(`SET LOCAL statement_timeout = 0; SET LOCAL lock_timeout = %d`, r.lockTimeout.Milliseconds()))
			if err != nil {
				return err
			}
			return change(tx)
		})
	})
}

// retry repeats attempt while it deadlocks or waits for locks for longer than budget.
func (r runner) retry(ctx context.Context, name string, budget time.Duration, attempt func() error) error {
	w := &wait{name: name, nextLog: time.Second}
	for failures := 0; ; failures++ {
		observing, stop := context.WithCancel(ctx)
		cancelled := make(chan bool)
		go func() { cancelled <- r.observe(observing, w, budget) }()
		err := attempt()
		stop()
		pgErr, ok := errors.AsType[*pgconn.PgError](err)
		busy := <-cancelled || ok && (pgErr.Code == deadlockDetected || pgErr.Code == lockNotAvailable)
		if err != nil && busy {
			if err = r.pause(ctx, w, loop.Doubling(15*time.Second).Delay(failures)); err == nil {
				continue
			}
		}
		if err != nil {
			return fmt.Errorf("applying %s: %w", name, err)
		}
		return nil
	}
}

// observe records what conn waits for until ctx ends. If the waits add up to budget, it cancels conn's statement and
// returns true. lock_timeout cannot do that, because it starts again for each lock.
func (r runner) observe(ctx context.Context, w *wait, budget time.Duration) bool {
	for start := w.total; w.total-start < budget; {
		if loop.Sleep(ctx, observeInterval) != nil {
			return false
		}
		err := r.observer.QueryRow(ctx, `
			SELECT coalesce(relation::regclass::text, ''),
				ARRAY(SELECT DISTINCT virtualtransaction FROM pg_locks WHERE coalesce(pid, 0) = ANY (blocking))
			FROM pg_locks JOIN pg_stat_activity USING (pid), pg_blocking_pids(pid) AS blocking
			WHERE NOT granted AND datname = current_database() AND application_name = $1`,
			applicationName).Scan(&w.table, &w.blockers)
		if err != nil { // Nothing blocks the statement, or the server has no connection to spare.
			continue
		}
		if w.total += observeInterval; w.total >= w.nextLog {
			_, _, _ = w.report(ctx, r.observer) // The observer only logs.
		}
	}
	// The request must complete even if the attempt ends meanwhile, or it could cancel a later statement.
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
	defer stop()
	_ = r.conn.PgConn().CancelRequest(ctx) // If this fails, lock_timeout still applies.
	return true
}

// pause waits for at least delay, and until the blocking transactions have ended, because an earlier attempt would
// only stall orders again. It fails when the patience is used up.
func (r runner) pause(ctx context.Context, w *wait, delay time.Duration) error {
	for ; ; delay -= time.Second {
		blockers, autovacuum, err := w.report(ctx, r.conn)
		switch {
		case err != nil:
			return err
		case w.total >= r.patience && blockers == "":
			return fmt.Errorf("its locks were busy for %s. Run \"waybill migrate\" again under less load", r.patience)
		case w.total >= r.patience:
			return fmt.Errorf("gave up after %s of waiting for %s. Run \"waybill migrate\" again when that has ended", r.patience, blockers)
		case autovacuum && w.table != "":
			// Autovacuum yields only to a session that has waited for deadlock_timeout. This lock mode blocks no orders.
			// If the wait fails, autovacuum is preventing a wraparound, and must finish.
			if _, err := r.conn.Exec(ctx, `SET LOCAL lock_timeout = '5s'; LOCK `+w.table+` IN SHARE UPDATE EXCLUSIVE MODE`); err == nil {
				return nil
			}
			w.total += 5 * time.Second
		case blockers == "" && delay <= 0:
			return nil
		}
		if err := loop.Sleep(ctx, time.Second); err != nil {
			return err
		}
		w.total += time.Second
	}
}

// report describes the blockers that are still running, and logs them once a minute.
func (w *wait) report(ctx context.Context, q querier) (blockers string, autovacuum bool, err error) {
	err = q.QueryRow(ctx, `
		SELECT coalesce(string_agg(CASE
				WHEN pid IS NULL THEN 'a prepared transaction (see pg_prepared_xacts)'
				WHEN usesysid IS NULL THEN format('autovacuum (session %s)', pid)
				ELSE `+dbconn.DescribeSession+`
			END, ', ' ORDER BY pid), ''),
			coalesce(bool_or(pid IS NOT NULL AND usesysid IS NULL), false)
		FROM (SELECT DISTINCT pid FROM pg_locks WHERE virtualtransaction = ANY ($1)) AS l LEFT JOIN pg_stat_activity USING (pid)`,
		w.blockers).Scan(&blockers, &autovacuum)
	if err == nil && w.total >= w.nextLog {
		w.nextLog = w.total + time.Minute
		slog.InfoContext(ctx, "Waiting to apply "+w.name+".", "table", w.table, "blocked_by", blockers)
	}
	return blockers, autovacuum, err
}
