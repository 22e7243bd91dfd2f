package rig

import (
	"flag"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
)

// SetParallel changes the default of -parallel, for a suite that waits more than it computes. Call it in TestMain,
// before the flags are parsed.
func SetParallel(tests int) {
	if err := flag.Set("test.parallel", strconv.Itoa(tests)); err != nil {
		panic(err)
	}
}

// Start starts a program that is killed when the test ends. A failed test shows the end of the program's log.
func (l Launcher) Start(tb testing.TB, program string, args ...string) *daemon.Program {
	tb.Helper()
	p, err := l.Launch(tb.Context(), filepath.Join(tb.TempDir(), "log"), program, args...)
	require.NoError(tb, err)
	tb.Cleanup(func() {
		p.Kill()
		if tb.Failed() {
			lines := strings.SplitAfter(Log(tb, p), "\n")
			tb.Logf("end of the log of %s:\n%s", filepath.Join(l.Bin, program), strings.Join(lines[max(0, len(lines)-40):], ""))
		}
	})
	return p
}

// Log returns what a program has printed so far.
func Log(tb testing.TB, p *daemon.Program) string {
	tb.Helper()
	text, err := p.Log()
	require.NoError(tb, err)
	return text
}

// Await fails the test unless a single event happens within the default Patience.
func Await(tb testing.TB, what string, holds func() bool) {
	tb.Helper()
	require.NoError(tb, Wait{}.Until(tb.Context(), what, func() (bool, error) { return holds(), nil }))
}

// Drain waits until no work remains, and fails the test if the amount stops falling.
func Drain(tb testing.TB, what string, remaining func() int) {
	tb.Helper()
	require.NoError(tb, Wait{}.Drain(tb.Context(), what, func() (int, error) { return remaining(), nil }))
}

// FreeAddr reserves a loopback address, for a server that must keep its port across a restart.
func FreeAddr(tb testing.TB) string {
	tb.Helper()
	port, err := daemon.FreePort(tb.Context())
	require.NoError(tb, err)
	return fmt.Sprint("127.0.0.1:", port)
}
