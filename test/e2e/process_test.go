package e2e

import (
	"context"
	"fmt"
	"net/http"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
	"waybill/test/load"
	"waybill/test/rig"
)

// poll is the interval between two checks of another process.
const poll = 50 * time.Millisecond

// process is a program that belongs to a test.
type process struct {
	*daemon.Program

	t *testing.T
}

// launcher runs the programs in a directory.
func launcher(bin string, env []string) rig.Launcher {
	tuning := fmt.Sprint("GOMAXPROCS=", load.Processors()) // Many programs share the machine.
	if raceEnabled {
		tuning = "GORACE=atexit_sleep_ms=0" // The detector needs every CPU, but not its pause of a second before each exit.
	}
	return rig.Launcher{Bin: bin, Env: append([]string{tuning}, env...)}
}

// command prepares a program of this build.
func command(t *testing.T, env []string, program string, args ...string) *exec.Cmd {
	return launcher(binaries, env).Command(t.Context(), program, args...)
}

// start starts a program of this build.
func start(t *testing.T, env []string, program string, args ...string) *process {
	t.Helper()
	return startFrom(t, binaries, env, program, args...)
}

// neverLogged shows a crash, a race, a missing grant, or a statement that a pooler or a migration has invalidated.
var neverLogged = []string{"panic", "fatal error", "DATA RACE", "permission denied for", "prepared statement", "cached plan"}

// startFrom starts a program of any build. If it still runs when the test ends, it must stop gracefully.
func startFrom(t *testing.T, bin string, env []string, program string, args ...string) *process {
	t.Helper()
	p := &process{launcher(bin, append([]string{"TMPDIR=" + t.TempDir()}, env...)).Start(t, program, args...), t}
	t.Cleanup(func() {
		if p.Running() {
			p.terminate()
		}
		for line := range strings.Lines(p.log()) {
			if slices.ContainsFunc(neverLogged, func(bad string) bool { return strings.Contains(line, bad) }) {
				t.Errorf("%s logged %s", program, line)
			}
		}
	})
	return p
}

func (p *process) log() string { return rig.Log(p.t, p.Program) }

// awaitLine waits for a line of the log that contains the marker.
func (p *process) awaitLine(marker string) {
	p.t.Helper()
	_, err := p.AwaitLine(p.t.Context(), marker)
	require.NoError(p.t, err)
}

// awaitReady waits until the program says that it can serve.
func (p *process) awaitReady() {
	p.t.Helper()
	rig.Await(p.t, p.Name+" is ready", func() bool { return isReady(p.t.Context(), p.Program) })
}

func isReady(ctx context.Context, p *daemon.Program) bool {
	status, _, err := get(ctx, p.AdminURL+"/readyz")
	return err == nil && status == http.StatusOK
}

// interrupt asks the program to stop, without waiting for it.
func (p *process) interrupt() { _ = p.Signal(syscall.SIGTERM) }

// awaitEnd waits for the program, which must end without an error.
func (p *process) awaitEnd() {
	p.t.Helper()
	if err := p.AwaitExit(); err != nil {
		p.t.Error(err)
	} else if !p.Wait().Success() {
		p.t.Errorf("%s failed: %s", p.Name, p.Wait())
	}
}

// terminate stops the program gracefully, even if it is frozen.
func (p *process) terminate() {
	p.thaw()
	p.interrupt()
	p.awaitEnd()
}

// freeze stops the program's clockwork and returns when it stands still.
func (p *process) freeze() error {
	if err := p.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	var status syscall.WaitStatus
	_, err := syscall.Wait4(p.PID(), &status, syscall.WUNTRACED, nil)
	return err
}

// thaw lets a frozen program go on.
func (p *process) thaw() { _ = p.Signal(syscall.SIGCONT) }
