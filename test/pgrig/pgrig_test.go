package pgrig_test

import (
	"context"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/test"
	"waybill/test/pgrig"
)

// TestCopy: a backup knows what was there when it was made; a standby goes on hearing, and takes over.
func TestCopy(t *testing.T) {
	t.Parallel()
	primary := pgrig.Primary(t)
	exec(t, primary.URL("postgres"), `CREATE TABLE words AS SELECT 'before'::text AS word`)
	backup, standby := pgrig.Copy(t, primary), pgrig.Standby(t, primary)

	exec(t, primary.URL("postgres"), `INSERT INTO words VALUES ('after')`)
	const all = `SELECT string_agg(word, ' ' ORDER BY word) FROM words`
	require.Equal(t, "before", query(t, backup.URL("postgres"), all))
	require.Eventually(t, func() bool {
		return query(t, standby.URL("postgres"), all) == "after before"
	}, 30*time.Second, 10*time.Millisecond)

	primary.Stop(pgcluster.Immediate)
	pgrig.Promote(t, standby)
	exec(t, standby.URL("postgres"), `INSERT INTO words VALUES ('then')`)
	require.Equal(t, "after before then", query(t, standby.URL("postgres"), all))
}

func TestPgBouncer(t *testing.T) {
	t.Parallel()
	direct := pgrig.Start(t, pgcluster.Config{}).URL("postgres")
	var pooled string
	t.Cleanup(func() { // Runs after PgBouncer's clean-up and before the server's.
		_, err := pgx.Connect(context.Background(), pooled)
		require.Error(t, err)
	})
	pooled = pgrig.PgBouncer(t, direct)
	require.NotEqual(t, direct, pooled)
	require.Equal(t, "1", query(t, pooled, `SELECT 1::text`))
}

func TestMain(m *testing.M) { test.Main(m) }

func exec(t *testing.T, databaseURL, sql string) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), databaseURL)
	require.NoError(t, err)
	_, err = conn.Exec(t.Context(), sql)
	require.NoError(t, err)
	require.NoError(t, conn.Close(t.Context()))
}

func query(t *testing.T, databaseURL, sql string) string {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), databaseURL)
	require.NoError(t, err)
	var answer string
	err = conn.QueryRow(t.Context(), sql, pgx.QueryExecModeSimpleProtocol).Scan(&answer)
	require.NoError(t, err)
	require.NoError(t, conn.Close(t.Context()))
	return answer
}
