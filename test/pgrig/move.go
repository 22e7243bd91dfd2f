package pgrig

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
)

// Move stops source, and starts another server on its files, as a failover of replicated storage does.
func Move(t testing.TB, source *pgcluster.Cluster, mode pgcluster.StopMode) *pgcluster.Cluster {
	t.Helper()
	source.Stop(mode)
	return StartFrom(t, filepath.Join(source.Dir(), "data"))
}

// StartFrom starts a cluster on a copy of a data directory, such as a [BaseBackup]. It keeps the timeline.
func StartFrom(t testing.TB, dir string) *pgcluster.Cluster {
	t.Helper()
	config := replicated()
	config.Init = script(`cp -RPp "$1" "$data" && rm -f "$data/postmaster.pid"`, dir)
	return Start(t, config)
}

// RestoreInPlace replaces a cluster's files with a [BaseBackup], and starts it again at the same address.
func RestoreInPlace(t testing.TB, c *pgcluster.Cluster, backup string) {
	t.Helper()
	c.Stop(pgcluster.Fast)
	run(t, "/bin/sh", "-c", `cd "$1" && mv data lost && cp -RPp "$2" data && cp -p lost/postgresql.auto.conf data`, "sh", c.Dir(), backup)
	require.NoError(t, c.Restart(t.Context(), pgcluster.Fast))
}
