package pgrig

import (
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
)

// StandbyName is a standby's name in synchronous_standby_names.
const StandbyName = "standby"

func replicated() pgcluster.Config {
	return pgcluster.Config{Settings: map[string]string{"wal_level": "replica", "max_wal_senders": "10"}}
}

// Primary starts a cluster that can be passed to Copy and Standby.
func Primary(t testing.TB) *pgcluster.Cluster {
	t.Helper()
	return Start(t, replicated())
}

// Copy starts an independent cluster from a base backup of source.
func Copy(t testing.TB, source *pgcluster.Cluster) *pgcluster.Cluster {
	t.Helper()
	return Start(t, backupOf(source))
}

// Standby starts a cluster that follows source until it is promoted.
func Standby(t testing.TB, source *pgcluster.Cluster) *pgcluster.Cluster {
	t.Helper()
	config := backupOf(source, "--write-recovery-conf")
	config.Settings["primary_conninfo"] = source.URL("postgres") + "&application_name=" + StandbyName
	return Start(t, config)
}

func backupOf(source *pgcluster.Cluster, flags ...string) pgcluster.Config {
	config := replicated()
	config.Init = append([]string{
		source.Program("pg_basebackup"), "--dbname=" + source.URL("postgres"), "--wal-method=stream", "--checkpoint=fast", "--no-sync",
	}, flags...)
	return config
}

// Promote promotes a standby and returns when it accepts writes.
func Promote(t testing.TB, standby *pgcluster.Cluster) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), standby.URL("postgres"))
	require.NoError(t, err)
	defer func() { _ = conn.Close(t.Context()) }()
	var promoted bool
	require.NoError(t, conn.QueryRow(t.Context(), `SELECT pg_promote(true, 60)`).Scan(&promoted))
	require.True(t, promoted, "the standby was not promoted within a minute")
}
