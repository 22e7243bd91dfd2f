//go:build install

package install

import (
	"bufio"
	"errors"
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

// terminal is one shell process, which keeps its folder, variables and background jobs between commands.
// A command that fails ends the shell and fails the test.
type terminal struct {
	t      *testing.T
	input  io.Writer
	output *bufio.Reader
}

// zsh is interactive and reads no start-up file, so it parses its input as it does for a new user. Its other options only
// turn off the line editor, the prompt and job control.
var (
	bash = strings.Fields("bash -eo pipefail")
	zsh  = strings.Fields("env PS1= PS2= zsh -f -i -s -eo pipefail +o zle +o promptsp +o promptcr +o monitor +o bgnice")
)

func openTerminal(t *testing.T, shell []string, dir string, env ...string) *terminal {
	t.Helper()
	output, screen, err := os.Pipe()
	require.NoError(t, err)
	require.NoError(t, output.SetReadDeadline(time.Now().Add(10*time.Minute)))
	cmd := exec.CommandContext(t.Context(), shell[0], shell[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, screen, screen
	cmd.Env = append(cmd.Environ(), env...)
	input, err := cmd.StdinPipe()
	require.NoError(t, err)
	// The process group has the shell and its jobs. An interactive shell ignores the signal, and ends with its input.
	cmd.Cancel = func() error { return errors.Join(syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM), input.Close()) }
	cmd.WaitDelay = time.Minute
	require.NoError(t, cmd.Start())
	require.NoError(t, screen.Close())
	t.Cleanup(func() {
		_ = cmd.Wait()                     // It reports the cancelled context.
		_, _ = io.Copy(io.Discard, output) // The jobs keep it open until they have stopped.
		require.NoError(t, output.Close())
	})
	return &terminal{t, input, bufio.NewReader(output)}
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
