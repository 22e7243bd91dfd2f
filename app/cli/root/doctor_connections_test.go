package root

import (
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
	"waybill/migrations"
	"waybill/test/pgrig"
)

func TestDoctorComparesConnectionsWithTheLimits(t *testing.T) {
	t.Parallel()
	cluster := pgrig.Start(t, pgcluster.Config{Settings: map[string]string{"max_connections": "30", "superuser_reserved_connections": "3"}})
	url := pgrig.OwnedDatabase(t, cluster)
	require.NoError(t, migrations.Migrate(t.Context(), url))
	doctor := func(url string, flags ...string) string {
		return run(t, 1, append([]string{"doctor", "--database-url", url}, flags...)...)
	}
	require.Contains(t, doctor(url), "ok    connections\n      Waybill needs up to 22 connections: 1 × 9 for APIs, 1 × 8 for workers")
	require.Regexp(t, `warn  connections: max_connections, less the reserved ones, allows 27 and other programs use \d, but 58 are needed\n.*pool_max_conns`,
		doctor(url+"&pool_max_conns=16"))
	require.Contains(t, doctor(url+"&pool_max_conns=16", "--db-pooler=transaction"), "ok    connections (not compared")

	pgrig.Exec(t, cluster, `ALTER ROLE waybill CONNECTION LIMIT 20`, `ALTER DATABASE waybill CONNECTION LIMIT 21`)
	for range 6 {
		other, err := pgx.Connect(t.Context(), cluster.URL("postgres"))
		require.NoError(t, err)
		defer func() { _ = other.Close(t.Context()) }()
	}
	report := doctor(url)
	require.Regexp(t, `warn  connections: max_connections, less the reserved ones, allows 27 and other programs use [67], but 22 are needed`, report)
	require.Contains(t, report, "warn  connections: the role's CONNECTION LIMIT allows 20 and other programs use 0, but 22 are needed")
	require.Contains(t, report, "warn  connections: the database's CONNECTION LIMIT allows 21 and other programs use 0, but 22 are needed")

	pgrig.Exec(t, cluster, `ALTER ROLE waybill CONNECTION LIMIT 0`)
	require.Regexp(t, `FAIL  database: .*no connection is free.*too many connections for role.*\n +Free three`, doctor(url))
}
