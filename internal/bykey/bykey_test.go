package bykey

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(m) }

// The pool has one connection, so a statement that kept it would block the next.
func TestDB(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	pool := testdb.ConfiguredPool(t, testdb.URL(t), func(c *pgxpool.Config) { c.MaxConns = 1 })
	testdb.Exec(t, pool, `CREATE TABLE once (n integer UNIQUE DEFERRABLE INITIALLY DEFERRED)`)
	db := DB{Pool: pool, Also: `, set_config('enable_sort', 'off', true)`}

	const settings = `SELECT current_setting('enable_seqscan') || current_setting('enable_sort') FROM generate_series(1, $1)`
	var got string
	require.NoError(t, db.QueryRow(ctx, settings, 3).Scan(&got))
	require.Equal(t, "offoff", got)
	require.Equal(t, "onon", testdb.Value[string](t, pool, settings, 1), "the settings end with the statement")
	require.ErrorIs(t, db.QueryRow(ctx, settings, 0).Scan(&got), pgx.ErrNoRows)

	for sql, want := range map[string]string{
		`SELECT FROM missing`:                          "does not exist",
		`SELECT 1 / n FROM generate_series(0, 1) AS n`: "division by zero",
		`INSERT INTO once VALUES (1), (1) RETURNING n`: "duplicate key", // It fails only when it commits.
	} {
		rows, _ := db.Query(ctx, sql)
		_, err := pgx.CollectRows(rows, pgx.RowTo[int])
		require.ErrorContains(t, err, want)
		require.ErrorContains(t, db.QueryRow(ctx, sql).Scan(new(int)), want)
	}

	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	require.ErrorIs(t, db.QueryRow(cancelled, settings, 1).Scan(&got), context.Canceled)
	require.Zero(t, pool.Stat().AcquiredConns())
}
