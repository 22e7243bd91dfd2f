package testdb

import (
	"context"
	"strings"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
)

// DB is a pool, a connection or a transaction.
type DB interface {
	Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error)
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}

// Exec runs a statement that must succeed.
func Exec(t testing.TB, db DB, sql string, args ...any) {
	t.Helper()
	_, err := db.Exec(t.Context(), sql, args...)
	require.NoError(t, err)
}

// Value runs a query of one column, and returns the value in its first row.
func Value[T any](t testing.TB, db DB, sql string, args ...any) T {
	t.Helper()
	var value T
	require.NoError(t, db.QueryRow(t.Context(), sql, args...).Scan(&value))
	return value
}

// Column runs a query of one column, and returns the values of all its rows.
func Column[T any](t testing.TB, db DB, sql string, args ...any) []T {
	t.Helper()
	rows, _ := db.Query(t.Context(), sql, args...) // CollectRows returns the error.
	values, err := pgx.CollectRows(rows, pgx.RowTo[T])
	require.NoError(t, err)
	return values
}

// HoldSnapshot holds a snapshot in a session of its own, as pg_dump does, until release is called or the test ends.
func HoldSnapshot(t testing.TB, pool *pgxpool.Pool) (release func()) {
	t.Helper()
	ctx := context.WithoutCancel(t.Context())
	conn, err := pgx.ConnectConfig(ctx, pool.Config().ConnConfig)
	require.NoError(t, err)
	release = sync.OnceFunc(func() {
		Exec(t, conn, `COMMIT`)
		require.NoError(t, conn.Close(ctx))
	})
	t.Cleanup(func() { require.NoError(t, conn.Close(ctx)) })
	Exec(t, conn, `BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT 1`)
	return release
}

// BreakNotifications makes every pg_notify in db's database fail, as a full notification queue does. A real full queue
// would affect all tests on the server. The database must come from [URL].
func BreakNotifications(t testing.TB, db DB) {
	t.Helper()
	Exec(t, db, `ALTER FUNCTION pg_catalog.pg_notify RENAME TO pg_notify_is_broken`)
}

// RefuseEarlyKeys makes a statement fail if it gives a row of table a key from before the statement began, as now() does.
// A position can already have passed such a key. key is an expression in which "row." stands for the row.
func RefuseEarlyKeys(t testing.TB, db DB, table, key string) {
	t.Helper()
	newKey, oldKey := strings.ReplaceAll(key, "row.", "new."), strings.ReplaceAll(key, "row.", "old.")
	Exec(t, db, `
		CREATE FUNCTION refuse_early_`+table+`() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
			IF (`+newKey+`) < statement_timestamp() AND (`+newKey+`) IS DISTINCT FROM (`+oldKey+`) THEN
				RAISE 'a row of `+table+` was dated before its statement began: %', current_query();
			END IF;
			RETURN NULL;
		END$$;
		CREATE TRIGGER refuse_early_keys AFTER INSERT OR UPDATE ON `+table+` FOR EACH ROW EXECUTE FUNCTION refuse_early_`+table+`()`)
}
