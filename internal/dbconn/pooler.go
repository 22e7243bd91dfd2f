package dbconn

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// probeTimeout limits the wait for a second session, which a pooler in session mode may not have.
	probeTimeout = 3 * time.Second

	// probeRounds is how often a client reads its session's process id. A busy transaction pooler can pass one
	// round by chance.
	probeRounds = 20

	// closeTimeout limits the wait for a server that may be gone.
	closeTimeout = 5 * time.Second
)

const tooManyConnections = "53300"

// ErrNoConnection means that the server, the role or the database has reached its limit of connections.
var ErrNoConnection = errors.New("no connection is free (raise the limit, or stop a process)")

// Connect opens one connection, and reports whether it shares its server sessions with other clients, as
// behind PgBouncer in transaction mode. Such a connection prepares no named statements. Its user must keep no
// setting, lock or temporary table beyond a transaction.
func Connect(ctx context.Context, config *pgx.ConnConfig) (conn *pgx.Conn, shared bool, err error) {
	if config = config.Copy(); config.AfterConnect == nil { // It does not come from [Parse].
		config.AfterConnect = DisableJIT
	}
	conn, err = pgx.ConnectConfig(ctx, config)
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok && pgErr.Code == tooManyConnections {
		return nil, false, fmt.Errorf("%w: %w", ErrNoConnection, pgErr)
	}
	if err != nil {
		return nil, false, err
	}
	if shared, err = SharesSessions(ctx, conn); err != nil {
		Close(ctx, conn)
		return nil, false, err
	}
	if shared && config.DefaultQueryExecMode == pgx.QueryExecModeCacheStatement {
		Close(ctx, conn)
		config.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
		conn, err = pgx.ConnectConfig(ctx, config)
	}
	return conn, shared, err
}

// Close closes a connection, even if ctx has ended.
func Close(ctx context.Context, conn *pgx.Conn) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	_ = conn.Close(ctx)
}

// SharesSessions reports whether conn's server session can change, or be given to another client.
//
// A process id that differs from the one announced at start-up only shows that there is a proxy. Neon's proxy
// and PgBouncer in session mode also invent one, although each client keeps its session.
func SharesSessions(ctx context.Context, conn *pgx.Conn) (bool, error) {
	first, err := backendPID(ctx, conn)
	if err != nil || first == conn.PgConn().PID() {
		return false, err
	}
	probing, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	// Without a second client, only a change of conn's own session is evidence.
	other, otherErr := pgx.ConnectConfig(probing, conn.Config())
	if otherErr == nil {
		defer Close(ctx, other)
	}
	for round := range probeRounds {
		// Strict turns could give each client the same session every time, in a pooler that takes sessions in turn.
		if otherErr == nil && round%2 == 0 {
			var second uint32
			if second, otherErr = backendPID(probing, other); otherErr == nil && second == first {
				return true, nil
			}
		}
		if again, err := backendPID(ctx, conn); err != nil || again != first {
			return err == nil, err
		}
	}
	return false, nil
}

func backendPID(ctx context.Context, conn *pgx.Conn) (pid uint32, err error) {
	err = conn.QueryRow(ctx, `SELECT pg_backend_pid()`, pgx.QueryExecModeExec).Scan(&pid)
	return pid, err
}
