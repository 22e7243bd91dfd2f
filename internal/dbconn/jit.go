package dbconn

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"
)

// setRoleDefault needs no privilege, and does not wait for a standby.
const setRoleDefault = `SET LOCAL synchronous_commit = local; SET LOCAL lock_timeout = '1s';
	DO $$ BEGIN EXECUTE format('ALTER ROLE SESSION_USER IN DATABASE %I SET jit = off', current_database()); END $$`

const disableInSession = `SET jit = off;
	SELECT pg_backend_pid(), current_setting('transaction_read_only') = 'off' AND NOT EXISTS (
		SELECT FROM pg_db_role_setting AS s, pg_database AS d, pg_roles AS r
		WHERE (s.setdatabase, s.setrole) = (d.oid, r.oid) AND (d.datname, r.rolname) = (current_database(), session_user)
			AND 'jit=off' = ANY (s.setconfig)
	)`

// DisableJIT turns off just-in-time compilation for a new connection. Postgres overestimates many statements, and would
// spend seconds compiling one that runs in milliseconds.
//
// A pooler may run the next statement in another session, and refuses jit as a start-up parameter. Behind a proxy, the setting
// therefore also becomes the default of this role in this database. A pooler shares sessions only within that same pair.
func DisableJIT(ctx context.Context, conn *pgconn.PgConn) error {
	results, err := conn.Exec(ctx, disableInSession).ReadAll()
	if err != nil {
		return fmt.Errorf("turning off JIT compilation: %w", err)
	}
	row := results[1].Rows[0]
	direct, needsDefault := string(row[0]) == strconv.FormatUint(uint64(conn.PID()), 10), string(row[1]) == "t"
	if direct || !needsDefault {
		return nil
	}
	err = conn.Exec(ctx, setRoleDefault).Close()
	if _, refused := errors.AsType[*pgconn.PgError](err); refused && !conn.IsClosed() {
		return nil // Usually another connection has just done the same. Otherwise the next one tries again.
	}
	return err
}
