package pgrig

import (
	"cmp"
	_ "embed"
	"encoding/binary"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
)

// clockSource is a library for LD_PRELOAD that offsets the wall clock. Existing ones allocate memory on
// each call, which crashes Postgres when it reads the time in a signal handler.
//
//go:embed clock/clock.c
var clockSource string

// StartWithClock starts a cluster whose clock SetClock can change. It needs a C compiler.
func StartWithClock(t testing.TB) *pgcluster.Cluster {
	t.Helper()
	c := Start(t, pgcluster.Config{})
	library := clockFile(c) + ".so"
	cmd := exec.CommandContext(t.Context(), cmp.Or(os.Getenv("CC"), "cc"), "-shared", "-fPIC", "-O2", "-o", library, "-x", "c", "-", "-ldl")
	cmd.Stdin = strings.NewReader(clockSource)
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "this test needs a C compiler: %s", out)
	require.NoError(t, SetClock(c, 0))
	require.NoError(t, c.RestartUnder(t.Context(), "env", "LD_PRELOAD="+library, "CLOCK_OFFSET="+clockFile(c)))
	return c
}

// SetClock offsets the clock of all sessions at once. The offset survives a restart.
func SetClock(c *pgcluster.Cluster, offset time.Duration) error {
	// The file must not be truncated or replaced, because sessions have mapped it.
	file, err := os.OpenFile(clockFile(c), os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(binary.Write(file, binary.NativeEndian, offset), file.Close())
}

func clockFile(c *pgcluster.Cluster) string { return filepath.Join(c.Dir(), "clock") }
