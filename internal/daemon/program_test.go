package daemon

import (
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// script runs a shell script whose log already has the address of an earlier run.
func script(t *testing.T, text string) *Program {
	t.Helper()
	log := testfile.Temp(t, "log", "listening on http://earlier\n")
	p, err := Launch("script", log, exec.CommandContext(t.Context(), "/bin/sh", "-c", text))
	require.NoError(t, err)
	t.Cleanup(p.Kill)
	return p
}

func TestAwaitServiceReadsTheFirstAddressOfThisRun(t *testing.T) {
	t.Parallel()
	p := script(t, `echo starting; printf 'listening on http://fi'; echo rst; echo listening on http://second`)
	require.NoError(t, p.AwaitService(t.Context()))
	require.Equal(t, "http://first", p.URL)
}

func TestAwaitServiceReportsWhyTheProgramExited(t *testing.T) {
	t.Parallel()
	p := script(t, `echo noise; echo "no database" >&2; exit 3`)
	require.ErrorContains(t, p.AwaitService(t.Context()), "(exit status 3): no database")
}

func TestTerminateStopsAPausedProgram(t *testing.T) {
	t.Parallel()
	p := script(t, `exec sleep 600`)
	require.NoError(t, p.Signal(syscall.SIGSTOP))
	require.NoError(t, p.Terminate())
	require.False(t, p.Running())
}
