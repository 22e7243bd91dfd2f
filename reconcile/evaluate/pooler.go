package evaluate

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
)

var errPooler = errors.New("DATABASE_URL leads to a connection pooler in transaction mode: give the address of Postgres itself")

// probeTimeout limits the wait for a second connection, which a pooler in session mode may not have.
const probeTimeout = 3 * time.Second

// refuseSharedSession fails if conn shares its server session with other clients. A run's temporary tables
// would then hide the real ones from those clients, and an isolated run could write to the real ones.
//
// A pooler reports a process id of its own. It shares sessions if a second client gets conn's session, or if
// conn gets another one while the second client is in a transaction.
func refuseSharedSession(ctx context.Context, conn *pgx.Conn) error {
	first, err := backendPID(ctx, conn)
	if err != nil || first == conn.PgConn().PID() {
		return err
	}
	probing, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	other, err := pgx.ConnectConfig(probing, conn.Config())
	if err != nil {
		return ctx.Err() // Without a second client, there is no evidence.
	}
	defer func() { _ = other.Close(probing) }()
	tx, err := other.Begin(probing)
	if err != nil {
		return ctx.Err()
	}
	defer func() { _ = tx.Rollback(probing) }()
	if second, err := backendPID(probing, other); err == nil && second == first {
		return errPooler
	}
	again, err := backendPID(ctx, conn)
	if err == nil && again != first {
		return errPooler
	}
	return err
}

func backendPID(ctx context.Context, conn *pgx.Conn) (pid uint32, err error) {
	err = conn.QueryRow(ctx, `SELECT pg_backend_pid()`, pgx.QueryExecModeExec).Scan(&pid)
	return pid, err
}
