package dbconn_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/test/pgrig"
	"waybill/test/testdb"
)

func TestJITIsOffForWaybillOnly(t *testing.T) {
	t.Parallel()
	cluster := pgrig.Start(t, pgcluster.Config{})
	url := pgrig.OwnedDatabase(t, cluster)
	jitOfOthers := func(url string) string {
		return testdb.Value[string](t, testdb.Pool(t, url), `SELECT reset_val FROM pg_settings WHERE name = 'jit'`)
	}

	direct, _ := connect(t, parse(t, url).ConnConfig)
	require.Equal(t, "off", testdb.Value[string](t, direct, `SHOW jit`))
	require.Equal(t, "on", jitOfOthers(url), "a direct connection stores nothing")

	pooled := parse(t, pgrig.PgBouncer(t, url)).ConnConfig
	first, _ := connect(t, pooled)
	second, _ := connect(t, pooled)
	testdb.Exec(t, first, `BEGIN`) // The second client needs a session in which no connection has begun.
	require.Equal(t, "off", testdb.Value[string](t, first, `SHOW jit`))
	require.Equal(t, "off", testdb.Value[string](t, second, `SHOW jit`))
	require.Equal(t, "on", jitOfOthers(cluster.URL(pooled.Database)), "another role in the database")
	require.Equal(t, "on", jitOfOthers(url+"&dbname=postgres"), "the role in another database")
}
