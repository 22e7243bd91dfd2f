package dev

import (
	"bufio"
	"io"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
	"waybill/internal/pgcluster"
)

func TestAWrongFlagIsAUsageError(t *testing.T) {
	t.Parallel()
	for flag, status := range map[string]int{"--wrong": command.Usage, "--help": command.OK} {
		for _, name := range []string{"run", "demo"} {
			cmd := dev(t, "", name, flag)
			err := cmd.Run()
			require.Equal(t, status, cmd.ProcessState.ExitCode(), "%s %s: %v", name, flag, err)
		}
	}
}

func TestRunReportsProgressAndStopsQuietly(t *testing.T) {
	t.Parallel()
	silent, err := new(net.ListenConfig).Listen(t.Context(), "tcp", anyPort)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, silent.Close()) })
	cmd := dev(t, "postgres://"+silent.Addr().String()+"/db", "run", "--dir", t.TempDir(),
		"--api-addr", anyPort, "--api-admin-addr", anyPort, "--worker-admin-addr", anyPort, "--carrier-addr", anyPort)
	cmd.Stderr = nil
	pipe, err := cmd.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	out := bufio.NewReader(pipe)
	line, err := out.ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "Preparing the database…\n", line)

	require.NoError(t, cmd.Process.Signal(os.Interrupt))
	rest, err := io.ReadAll(out)
	require.NoError(t, err)
	require.Equal(t, "\nInterrupted before Waybill was ready.\n", string(rest))
	require.NoError(t, cmd.Wait())
}

func TestRunsOwnPostgresNeedsItsPassword(t *testing.T) {
	t.Parallel()
	// The server's user cannot reach a folder of t.TempDir.
	dir, err := os.MkdirTemp("", "waybill-kept-")
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, os.RemoveAll(dir)) })
	config := pgcluster.Config{Dir: dir, Log: t.Output()}

	// An existing folder may hold a cluster that trusts every local user, and that has crashed.
	trusting, err := pgcluster.Start(t.Context(), config)
	require.NoError(t, err)
	require.NoError(t, execute(t.Context(), trusting.URL("postgres"), `CREATE TABLE kept AS SELECT 1`))
	trusting.Stop(pgcluster.Immediate)
	require.NoError(t, trusting.Close())

	previous := "postgres"
	for range 2 {
		db, err := clusterDatabase(t.Context(), config)
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, db.close(t.Context())) })
		require.NoError(t, execute(t.Context(), db.url, `SELECT FROM kept`))

		u, err := url.Parse(db.url)
		require.NoError(t, err)
		password, _ := u.User.Password()
		for _, u.User = range []*url.Userinfo{url.User("postgres"), url.UserPassword("postgres", previous)} {
			require.ErrorContains(t, execute(t.Context(), u.String(), `SELECT 1`), "password authentication failed")
		}
		previous = password
		require.NoError(t, db.close(t.Context()))
	}
}

func TestSampleHistoryFillsEveryDayAtAnyTime(t *testing.T) {
	t.Parallel()
	for n := range 52 {
		now := time.Date(2028, 1, 1+8*n, n, 0, 0, 0, time.FixedZone("", (n-24)*30*60))
		times := historyTimes(now)
		require.InDelta(t, 730, len(times), 70, now)
		var perDay [31]int
		for _, at := range times {
			perDay[now.Sub(at)/(24*time.Hour)]++
		}
		require.GreaterOrEqual(t, slices.Min(perDay[:30]), 12, now)
		require.Greater(t, now.Sub(times[len(times)-1]), 9*time.Minute, "the last label must be printed in the past")
	}
}

func TestRunHidesOnlyItsOwnFolderFromGit(t *testing.T) {
	t.Parallel()
	existing := t.TempDir()
	for _, dir := range []string{existing, filepath.Join(existing, "run")} {
		// The malformed URL ends the command once it has made the folder.
		require.Error(t, dev(t, "postgres://127.0.0.1:x/", "run", "--dir", dir,
			"--api-addr", anyPort, "--api-admin-addr", anyPort, "--worker-admin-addr", anyPort, "--carrier-addr", anyPort).Run())
	}
	require.NoFileExists(t, filepath.Join(existing, ".gitignore"))
	patterns, err := os.ReadFile(filepath.Join(existing, "run", ".gitignore"))
	require.NoError(t, err)
	require.Equal(t, "*\n", string(patterns))
}
