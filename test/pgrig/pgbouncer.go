package pgrig

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
	"waybill/test"
)

// pgbouncerConfig has fewer server sessions than tests have connections, so that sessions are shared.
// Without server_login_retry, an outage would last 15 seconds longer.
const pgbouncerConfig = `
[databases]
* = %s
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = %d
unix_socket_dir =
auth_type = any
logfile = log
pidfile = pid
pool_mode = transaction
default_pool_size = 4
max_client_conn = 200
server_login_retry = 1
%s
`

// PgBouncer runs PgBouncer in transaction mode until the test ends, and returns the database's URL
// through it. It sets PgBouncer up if necessary.
func PgBouncer(t testing.TB, databaseURL string) string {
	t.Helper()
	return PgBouncerWith(t, databaseURL)
}

// PgBouncerWith is [PgBouncer] with settings that replace the defaults, such as "pool_mode = session".
func PgBouncerWith(t testing.TB, databaseURL string, settings ...string) string {
	t.Helper()
	require.False(t, test.Quick(), "the quick tier must not need PgBouncer: add this test to test/long-tests.txt")
	ctx := t.Context()
	path, err := daemon.Ensure(ctx, t.Output(), "pgbouncer", "pgbouncer")
	require.NoError(t, err)
	user, err := daemon.Unprivileged()
	require.NoError(t, err)
	dir, err := os.MkdirTemp("", "waybill-pgbouncer-") // The user cannot reach t.TempDir.
	require.NoError(t, err)
	guard, err := daemon.StartGuard(dir, "pid", false)
	require.NoError(t, err)
	t.Cleanup(func() {
		guard.Dismiss()
		require.NoError(t, os.RemoveAll(dir))
	})
	port, err := daemon.FreePort(ctx)
	require.NoError(t, err)

	to, err := pgx.ParseConfig(databaseURL)
	require.NoError(t, err)
	server := fmt.Sprintf("host=%s port=%d user=%s", to.Host, to.Port, to.User)
	if to.Password != "" {
		server += " password='" + strings.ReplaceAll(to.Password, "'", "''") + "'"
	}
	config := filepath.Join(dir, "pgbouncer.ini")
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, pgbouncerConfig, server, port, strings.Join(settings, "\n")), 0o600))
	require.NoError(t, errors.Join(user.Own(dir), user.Own(config)))

	pooled := fmt.Sprintf("postgres://postgres@127.0.0.1:%d/%s?sslmode=disable", port, to.Database)
	want, err := startTime(ctx, databaseURL)
	require.NoError(t, err)
	var got time.Time
	process, err := daemon.Start(ctx, user.Command(context.WithoutCancel(ctx), dir, path, config), func(ctx context.Context) (err error) {
		got, err = startTime(ctx, pooled)
		return err
	})
	log, _ := os.ReadFile(filepath.Join(dir, "log"))
	require.NoError(t, err, "starting PgBouncer: %s", daemon.Tail(log))
	t.Cleanup(func() { process.Stop(os.Kill) })
	require.Equal(t, want, got, "another server is listening on PgBouncer's port")
	return pooled
}

// startTime identifies a server.
func startTime(ctx context.Context, databaseURL string) (at time.Time, err error) {
	conn, err := pgx.Connect(ctx, databaseURL)
	if err != nil {
		return at, err
	}
	defer func() { _ = conn.Close(context.WithoutCancel(ctx)) }()
	err = conn.QueryRow(ctx, `SELECT pg_postmaster_start_time()`, pgx.QueryExecModeExec).Scan(&at) // No prepared statements.
	return at, err
}
