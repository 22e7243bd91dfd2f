package root

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/migrations"
	"waybill/test/pgrig"
	"waybill/test/testdb"
)

func TestDoctorChecksDurabilityAndCommits(t *testing.T) {
	t.Parallel()
	cluster := pgrig.Primary(t) // It runs without fsync.
	url := cluster.URL("postgres")
	require.NoError(t, migrations.Migrate(t.Context(), url))
	report := run(t, 1, "doctor", "--database-url", url)
	require.Regexp(t, `FAIL  fsync: off.*\n.*\n.*\n.*WAYBILL_DB_SYNCHRONOUS_STORAGE=true`, report)
	require.Contains(t, report, "note  no protection by synchronous failover")
	require.Contains(t, report, "ok    commit\n")

	testdb.Exec(t, testdb.Pool(t, url), `ALTER SYSTEM SET synchronous_standby_names = 'gone'`)
	require.NoError(t, cluster.RestartUnder(t.Context()))
	report = run(t, 1, "doctor", "--database-url", url, "--db-synchronous-storage")
	require.Contains(t, report, "ok    fsync (not needed")
	require.Contains(t, report, "FAIL  commit: a commit did not finish")
}
