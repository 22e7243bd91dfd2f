//go:build install

package install

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// terminal is one bash process, which keeps its folder, variables and background jobs between commands.
// A command that fails ends the shell and fails the test.
type terminal struct {
	t      *testing.T
	input  io.Writer
	output *bufio.Reader
}

func openTerminal(t *testing.T, dir string, env ...string) *terminal {
	t.Helper()
	output, screen, err := os.Pipe()
	require.NoError(t, err)
	require.NoError(t, output.SetReadDeadline(time.Now().Add(10*time.Minute)))
	cmd := exec.CommandContext(t.Context(), "bash", "-eo", "pipefail")
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, screen, screen
	cmd.Env = append(cmd.Environ(), env...)
	cmd.Cancel, cmd.WaitDelay = func() error { return cmd.Process.Signal(syscall.SIGTERM) }, time.Minute
	input, err := cmd.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	require.NoError(t, screen.Close())
	t.Cleanup(func() {
		_ = cmd.Wait() // It reports the cancelled context.
		require.NoError(t, output.Close())
	})
	term := &terminal{t, input, bufio.NewReader(output)}
	term.run(`trap 'kill $(jobs -p) 2> /dev/null || true; wait' EXIT`)
	return term
}

// run enters commands, and returns what was printed until they ended.
func (term *terminal) run(commands string) string {
	term.t.Helper()
	const prompt = "[ready]\n"
	term.t.Log("$", commands)
	_, err := fmt.Fprintf(term.input, "{\n%s\n} < /dev/null; printf '%s'\n", commands, prompt)
	require.NoError(term.t, err)
	return strings.TrimSuffix(term.readThrough("", prompt), prompt)
}

// readThrough appends lines of output to out until it contains text.
func (term *terminal) readThrough(out, text string) string {
	term.t.Helper()
	for !strings.Contains(out, text) {
		line, err := term.output.ReadString('\n')
		out += line
		require.NoError(term.t, err, "waiting for %q after:\n%s", text, out)
	}
	return out
}
