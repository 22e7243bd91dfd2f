package pgrig

import (
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
)

// Archiving starts a cluster that can be passed to BaseBackup, and that keeps its WAL for RestoreTo.
func Archiving(t testing.TB) *pgcluster.Cluster {
	t.Helper()
	config := replicated()
	// The command runs in the data directory, and keeps the archive beside it.
	config.Settings["archive_mode"], config.Settings["archive_command"] = "on", "mkdir -p ../archive && cp %p ../archive/%f"
	return Start(t, config)
}

// BaseBackup takes a base backup of source and returns its directory.
func BaseBackup(t testing.TB, source *pgcluster.Cluster) string {
	t.Helper()
	config := backupOf(source)
	config.Template = true
	holder := Start(t, config)
	holder.Stop(pgcluster.Immediate)
	return holder.Template()
}

// RestoreTo stops source, and starts a cluster from its base backup and its WAL up to the given time.
func RestoreTo(t testing.TB, source *pgcluster.Cluster, backup string, target time.Time) *pgcluster.Cluster {
	t.Helper()
	source.Stop(pgcluster.Fast) // This archives the last segment.
	config := replicated()
	config.Init = script(`cp -RPp "$1" "$data" && touch "$data/recovery.signal"`, backup)
	config.Settings["restore_command"] = "cp " + filepath.Join(source.Dir(), "archive", "%f") + " %p"
	config.Settings["recovery_target_time"] = target.UTC().Format("2006-01-02 15:04:05.999999+00")
	config.Settings["recovery_target_action"] = "promote"
	config.Settings["hot_standby"] = "off" // Start then waits for the promotion.
	return Start(t, config)
}

// Upgrade stops source, and starts the cluster that pg_upgrade makes of it with the programs in bin.
func Upgrade(t testing.TB, source *pgcluster.Cluster, bin string) *pgcluster.Cluster {
	t.Helper()
	checksums := "--no-data-checksums" // pg_upgrade requires the setting of source.
	conn, err := pgx.Connect(t.Context(), source.URL("postgres"))
	require.NoError(t, err)
	require.NoError(t, conn.QueryRow(t.Context(), `
		SELECT CASE current_setting('data_checksums') WHEN 'on' THEN '--data-checksums' ELSE $1 END`, checksums).Scan(&checksums))
	require.NoError(t, conn.Close(t.Context()))
	source.Stop(pgcluster.Fast)
	config := replicated()
	config.Bin, config.Init = bin, script(`
		"$1/initdb" --pgdata="$data" --username=postgres --auth=trust --encoding=UTF8 --locale=C --no-sync "$4" &&
		"$1/pg_upgrade" --username=postgres --no-sync --new-datadir="$data" --old-bindir="$2" --old-datadir="$3"`,
		bin, filepath.Dir(source.Program("postgres")), filepath.Join(source.Dir(), "data"), checksums)
	return Start(t, config)
}

// script returns a [pgcluster.Config.Init] that runs shell commands with the new data directory in $data.
func script(commands string, args ...string) []string {
	return append([]string{"/bin/sh", "-c", `for data; do :; done; data=${data#--pgdata=}; ` + commands, "sh"}, args...)
}

// Dump returns the file of a logical backup of a database.
func Dump(t testing.TB, source *pgcluster.Cluster, database string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "dump")
	run(t, source.Program("pg_dump"), "--format=custom", "--file="+file, "--dbname="+source.URL(database))
	return file
}

// Load creates a database from a dump, and returns its URL.
func Load(t testing.TB, c *pgcluster.Cluster, database, dump string) string {
	t.Helper()
	run(t, c.Program("createdb"), "--maintenance-db="+c.URL("postgres"), database)
	run(t, c.Program("pg_restore"), "--exit-on-error", "--dbname="+c.URL(database), dump)
	return c.URL(database)
}

func run(t testing.TB, program string, args ...string) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), program, args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}
