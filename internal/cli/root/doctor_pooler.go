package root

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// secondSessionTimeout limits the wait for a second session, which a pooler in session mode may not have.
const secondSessionTimeout = 3 * time.Second

// checkPooler fails if server sessions are shared although WAYBILL_DB_POOLER says that they are not.
// It returns false in that case, and also if the database is unreachable, which checkDatabase reports.
func (c doctorCommand) checkPooler(ctx context.Context, r *report) bool {
	if c.DatabaseURL == "" {
		return false
	}
	if c.database().ThroughPooler() {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	config, err := c.database().PoolConfig()
	if err != nil {
		return false
	}
	config.MaxConns = 2
	pool, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return false
	}
	defer pool.Close()
	conn, err := pool.Acquire(ctx)
	if err != nil {
		return false
	}
	defer conn.Release()
	shared, err := sharesSession(ctx, conn.Conn(), pool)
	if shared {
		err = errors.New("DATABASE_URL leads to a pooler in transaction mode, where prepared statements and LISTEN do not work reliably")
	}
	return r.check("connection pooler", err, "Set WAYBILL_DB_POOLER=transaction for every API and worker, or connect to Postgres directly.")
}

// sharesSession reports whether a second client gets conn's server session, or conn gets another session while the
// second client is in a transaction.
func sharesSession(ctx context.Context, conn *pgx.Conn, pool *pgxpool.Pool) (bool, error) {
	first, err := backendPID(ctx, conn)
	if err != nil || first == conn.PgConn().PID() { // A pooler or a proxy reports a process id of its own.
		return false, err
	}
	probing, cancel := context.WithTimeout(ctx, secondSessionTimeout)
	defer cancel()
	tx, err := pool.Begin(probing)
	if err != nil {
		return false, ctx.Err() // Without a second client, there is no evidence.
	}
	defer func() { _ = tx.Rollback(ctx) }()
	if second, err := backendPID(probing, tx.Conn()); err == nil && second == first {
		return true, nil
	}
	again, err := backendPID(ctx, conn)
	return err == nil && again != first, err
}

func backendPID(ctx context.Context, conn *pgx.Conn) (pid uint32, err error) {
	err = conn.QueryRow(ctx, `SELECT pg_backend_pid()`, pgx.QueryExecModeExec).Scan(&pid) // No prepared statement.
	return pid, err
}
