package dbconn_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/internal/dbconn"
	"waybill/internal/pgcluster"
	"waybill/test/pgrig"
)

func parse(t *testing.T, url string) *pgxpool.Config {
	t.Helper()
	config, err := dbconn.Parse(url, dbconn.ReadWrite)
	require.NoError(t, err)
	return config
}

func openPool(t *testing.T, config *pgxpool.Config) *pgxpool.Pool {
	t.Helper()
	config.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	pool, err := pgxpool.NewWithConfig(t.Context(), config)
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	return pool
}

func connect(t *testing.T, config *pgx.ConnConfig) (conn *pgx.Conn, shared bool) {
	t.Helper()
	conn, shared, err := dbconn.Connect(t.Context(), config)
	require.NoError(t, err)
	t.Cleanup(func() { dbconn.Close(t.Context(), conn) })
	return conn, shared
}

func tryConnect(t *testing.T, config *pgx.ConnConfig) error {
	t.Helper()
	conn, err := pgx.ConnectConfig(t.Context(), config)
	if err == nil {
		dbconn.Close(t.Context(), conn)
	}
	return err
}

func TestReadOnlyServersAreRefused(t *testing.T) {
	t.Parallel()
	primary := pgrig.Primary(t)
	standby := pgrig.Standby(t, primary).URL("postgres")
	pgrig.Set(t, primary, "default_transaction_read_only", "on")
	for name, tt := range map[string]struct {
		url    string
		access dbconn.Access
		want   error
	}{
		"Standby":         {standby, dbconn.ReadWrite, dbconn.ErrReadOnly},
		"ReadOnlyDefault": {primary.URL("postgres"), dbconn.ReadWrite, dbconn.ErrReadOnly},
		"BehindPgBouncer": {pgrig.PgBouncer(t, standby), dbconn.ReadWrite, dbconn.ErrReadOnly},
		"Reader":          {standby, dbconn.ReadOnly, nil},
		"ReaderAsksMore":  {standby + "&target_session_attrs=read-write", dbconn.ReadOnly, dbconn.ErrReadOnly},
		"AsksForAny":      {standby + "&target_session_attrs=any", dbconn.ReadWrite, nil},
		"AsksForStandby":  {standby + "&target_session_attrs=standby", dbconn.ReadWrite, nil},
		"AsksForPrimary":  {primary.URL("postgres") + "&target_session_attrs=primary", dbconn.ReadWrite, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			config, err := dbconn.Parse(tt.url, tt.access)
			require.NoError(t, err)
			require.ErrorIs(t, tryConnect(t, config.ConnConfig), tt.want)
		})
	}
}

func TestRefusedWriteClosesTheConnection(t *testing.T) {
	t.Parallel()
	conn, _ := connect(t, parse(t, pgrig.Start(t, pgcluster.Config{}).URL("postgres")).ConnConfig)
	_, err := conn.Exec(t.Context(), `SELECT 1 / 0`)
	require.Error(t, err)
	_, err = conn.Exec(t.Context(), `SET default_transaction_read_only = on`)
	require.NoError(t, err, "other errors leave the connection open")
	_, err = conn.Exec(t.Context(), `CREATE TABLE refused ()`)
	var refusal *pgconn.PgError
	require.ErrorAs(t, err, &refusal)
	require.Equal(t, "25006", refusal.Code)
	require.True(t, conn.IsClosed())
}

// PgBouncer would otherwise keep its connections to the old writer for server_lifetime, an hour by default.
func TestWritesResumeWhenTheNameMoves(t *testing.T) {
	t.Parallel()
	for _, mode := range []string{"direct", "session", "transaction"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			old, next := pgrig.Start(t, pgcluster.Config{}), pgrig.Start(t, pgcluster.Config{})
			endpoint := pgrig.NewEndpoint(t, old)
			url := endpoint.URL(t, old.URL("postgres"))
			if mode != "direct" {
				url = pgrig.PgBouncerWith(t, url, "pool_mode = "+mode, "default_pool_size = 8")
			}
			pool := openPool(t, parse(t, url+"&pool_max_conns=4"))
			// writeOnAll holds four transactions at once, so that it uses every connection.
			writeOnAll := func() error {
				for range 4 {
					tx, err := pool.Begin(t.Context())
					if err != nil {
						return err
					}
					defer func() { _ = tx.Rollback(t.Context()) }()
					if _, err := tx.Exec(t.Context(), `CREATE TEMPORARY TABLE written ()`); err != nil {
						return err
					}
				}
				return nil
			}
			require.NoError(t, writeOnAll())
			pgrig.Set(t, old, "default_transaction_read_only", "on")
			require.Error(t, writeOnAll())
			endpoint.MoveTo(next)
			require.Eventually(t, func() bool { return writeOnAll() == nil }, 30*time.Second, 20*time.Millisecond)
		})
	}
}

func TestPoolerDetection(t *testing.T) {
	t.Parallel()
	cluster := pgrig.StartSecured(t)
	url := pgrig.OwnedDatabase(t, cluster.Cluster)
	for name, tt := range map[string]struct {
		url    string
		shared bool
	}{
		"Direct":              {url, false},
		"Neon":                {cluster.NeonProxy(t, url), false},
		"Session":             {pgrig.PgBouncerWith(t, url, "pool_mode = session"), false},
		"SessionWithOneSlot":  {pgrig.PgBouncerWith(t, url, "pool_mode = session", "default_pool_size = 1"), false},
		"Transaction":         {pgrig.PgBouncer(t, url), true},
		"TransactionOneSlot":  {pgrig.PgBouncerWith(t, url, "default_pool_size = 1"), true},
		"TwoSessionsInTurn":   {pgrig.PgBouncerWith(t, url, "server_round_robin = 1", "min_pool_size = 2"), true},
		"ThreeSessionsInTurn": {pgrig.PgBouncerWith(t, url, "server_round_robin = 1", "min_pool_size = 3"), true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			conn, shared := connect(t, parse(t, tt.url).ConnConfig)
			require.Equal(t, tt.shared, shared)
			require.Equal(t, tt.shared, conn.Config().DefaultQueryExecMode == pgx.QueryExecModeCacheDescribe)
		})
	}
}

func TestLocks(t *testing.T) {
	t.Parallel()
	cluster := pgrig.Start(t, pgcluster.Config{Settings: map[string]string{"idle_in_transaction_session_timeout": "1min"}})
	direct, pooled := parse(t, cluster.URL("postgres")).ConnConfig, parse(t, pgrig.PgBouncer(t, cluster.URL("postgres"))).ConnConfig
	newLocks := func(config *pgx.ConnConfig) *dbconn.Locks {
		locks := dbconn.NewLocks(connect(t, config))
		t.Cleanup(func() { locks.Close(t.Context()) })
		return locks
	}
	ctx, key := t.Context(), int64(-1<<63)
	first, second, unpooled := newLocks(pooled), newLocks(pooled), newLocks(direct)
	require.NoError(t, first.Take(ctx, key, 0))
	require.NoError(t, first.Take(ctx, key, 0), "its owner may take a lock again")
	require.ErrorIs(t, second.Take(ctx, key, time.Millisecond), dbconn.ErrLocked)
	require.ErrorIs(t, unpooled.Take(ctx, key, time.Millisecond), dbconn.ErrLocked)
	first.Close(ctx)
	require.NoError(t, second.Take(ctx, key, time.Millisecond))
	require.NoError(t, second.Check(ctx))

	admin, _ := connect(t, direct)
	var hasSnapshot bool
	require.NoError(t, admin.QueryRow(ctx, `
		SELECT backend_xmin IS NOT NULL, pg_terminate_backend(pid, 60000) FROM pg_stat_activity
		WHERE pid = (SELECT pid FROM pg_locks WHERE locktype = 'advisory')`).Scan(&hasSnapshot, nil))
	require.False(t, hasSnapshot, "a snapshot would block vacuum and concurrent index builds")
	require.ErrorContains(t, second.Check(ctx), "the connection that held the lock was closed")
	require.NoError(t, unpooled.Take(ctx, key, 0))
}

func TestPasswordIsReadForEachConnection(t *testing.T) {
	t.Parallel()
	for parameter, format := range map[string]func(string) string{
		"password_file": func(password string) string { return password + "\n" },
		"passfile":      func(password string) string { return "*:*:*:*:" + strings.ReplaceAll(password, ":", `\:`) + "\n" },
	} {
		t.Run(parameter, func(t *testing.T) {
			t.Parallel()
			const token = "db:5432/?Action=connect&X-Amz-Credential=a%2Fb c"
			cluster, path := pgrig.StartSecured(t), filepath.Join(t.TempDir(), "password")
			url := strings.Replace(pgrig.OwnedDatabase(t, cluster.Cluster), ":"+pgrig.OwnerPassword, "", 1) + "&" + parameter + "=" + path
			require.NoError(t, os.WriteFile(path, []byte(format(pgrig.OwnerPassword)), 0o600))
			conn, _ := connect(t, parse(t, url).ConnConfig)

			pgrig.Exec(t, cluster.Cluster, fmt.Sprintf(`ALTER ROLE %s PASSWORD '%s'`, pgrig.Owner, token))
			err := tryConnect(t, conn.Config())
			require.ErrorContains(t, err, "password authentication failed")
			require.NotContains(t, err.Error(), pgrig.OwnerPassword)
			require.NoError(t, os.WriteFile(path, []byte(format(token)), 0o600))
			require.NoError(t, tryConnect(t, conn.Config()))
		})
	}
}

// A sidecar may write the file after the program has started, so these errors belong to a connection attempt.
func TestUnusablePasswordFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "password")
	config := parse(t, pgrig.Start(t, pgcluster.Config{}).URL("postgres")+"&password_file="+path).ConnConfig
	require.ErrorIs(t, tryConnect(t, config), os.ErrNotExist)
	require.NoError(t, os.WriteFile(path, []byte("\n"), 0o600))
	require.ErrorContains(t, tryConnect(t, config), "the password_file of DATABASE_URL is empty")
}
