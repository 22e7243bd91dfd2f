package dbconn

import (
	"context"
	"errors"
	"os"
	"regexp"

	"github.com/jackc/pgx/v5/pgconn"
)

// ErrReadOnly is wrapped by the error of a connection attempt that reached a read-only server.
var ErrReadOnly = errors.New("the connection is read-only, because the server is a standby or has " +
	"default_transaction_read_only on: point DATABASE_URL to the primary, or wait for the failover to finish")

// readOnlyTransaction is the SQLSTATE of a write on a read-only connection.
const readOnlyTransaction = "25006"

var targetParameter = regexp.MustCompile(`(?:^|[?&\s])target_session_attrs\s*=\s*'?([a-z-]+)`)

// sessionTarget returns the value of target_session_attrs. The parsed configuration cannot tell "any" from no value.
func sessionTarget(connString string) string {
	if matches := targetParameter.FindAllStringSubmatch(connString, -1); matches != nil {
		return matches[len(matches)-1][1]
	}
	return os.Getenv("PGTARGETSESSIONATTRS")
}

// requireWritable refuses a read-only connection, and leaves it in a transaction for the caller to close.
// PgBouncer then closes its own connection to that server, instead of giving it to the next client.
func requireWritable(ctx context.Context, conn *pgconn.PgConn) error {
	results, err := conn.Exec(ctx, `BEGIN; SHOW transaction_read_only`).ReadAll()
	if err != nil {
		return err
	}
	if string(results[1].Rows[0][0]) == "on" {
		return ErrReadOnly
	}
	return conn.Exec(ctx, `ROLLBACK`).Close()
}

// closeAfterRefusedWrite closes a connection that has become read-only, so that a retry gets another one.
// The statement still returns the server's error.
func closeAfterRefusedWrite(config *pgconn.Config) {
	keepOpen := config.OnPgError
	config.OnPgError = func(conn *pgconn.PgConn, err *pgconn.PgError) bool {
		return err.Code != readOnlyTransaction && keepOpen(conn, err)
	}
}
