package testdb_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

// endingEnv tells a child test program how to end.
const endingEnv = "WAYBILL_TEST_ENDING"

func TestPrivateServerIsRemoved(t *testing.T) {
	t.Parallel()
	endings := map[string]struct {
		end    func(*testing.T)
		status int
	}{
		"Success": {func(*testing.T) {}, 0},
		"Failure": {(*testing.T).FailNow, 1},
		// A timeout also panics in another goroutine, so that no cleanup function runs.
		"Panic": {func(*testing.T) { go func() { panic("planted") }(); select {} }, 2},
		"Kill":  {func(*testing.T) { _ = syscall.Kill(os.Getpid(), syscall.SIGKILL); select {} }, -1},
	}
	if ending, isChild := endings[os.Getenv(endingEnv)]; isChild {
		url := testdb.Empty(t)
		dataDir := testdb.Value[string](t, testdb.Pool(t, url), `SHOW data_directory`)
		require.Equal(t, dataDir, testdb.Value[string](t, testdb.Pool(t, testdb.Empty(t)), `SHOW data_directory`), "a program has one server")
		fmt.Println(url, filepath.Dir(dataDir))
		_, _ = io.ReadAll(os.Stdin) // The parent connects in the meantime.
		ending.end(t)
		return
	}
	self, err := os.Executable()
	require.NoError(t, err)
	for name, ending := range endings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			child := exec.CommandContext(t.Context(), self, "-test.run=^TestPrivateServerIsRemoved$")
			child.Env = append(os.Environ(), endingEnv+"="+name, "DATABASE_URL=", "WAYBILL_TEST_DATABASE_URL=")
			in, err := child.StdinPipe()
			require.NoError(t, err)
			pipe, err := child.StdoutPipe()
			require.NoError(t, err)
			require.NoError(t, child.Start())
			out := bufio.NewReader(pipe)
			line, err := out.ReadString('\n')
			require.NoError(t, err)
			url, dir, _ := strings.Cut(strings.TrimSpace(line), " ")
			require.DirExists(t, dir, line)
			config, err := pgx.ParseConfig(url)
			require.NoError(t, err)
			config.Database = "postgres" // Dropping the child's database must not end this session.
			conn, err := pgx.ConnectConfig(t.Context(), config)
			require.NoError(t, err)
			defer func() { _ = conn.Close(t.Context()) }()

			require.NoError(t, in.Close())
			rest, _ := io.ReadAll(out)
			_ = child.Wait()
			require.Equal(t, ending.status, child.ProcessState.ExitCode(), "%s", rest)
			if name == "Success" || name == "Failure" {
				require.NoDirExists(t, dir, "the program removes its server before it exits")
			}
			require.Eventually(t, func() bool {
				_, err := os.Stat(dir)
				return os.IsNotExist(err) && conn.Ping(t.Context()) != nil
			}, time.Minute, 20*time.Millisecond)
		})
	}
}
