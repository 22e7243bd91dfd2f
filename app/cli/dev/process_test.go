package dev

import (
	"bytes"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
)

func script(t *testing.T, text string) *daemon.Program {
	t.Helper()
	p, err := startProcess("script", "/bin/sh", []string{"-c", text}, os.Environ(), filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	t.Cleanup(p.Kill)
	return p
}

// TestGuard: what runs when we die is ended, what was ended before is left alone.
func TestGuard(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "doomed")
	require.NoError(t, os.Mkdir(dir, 0o700))
	g, err := startGuard(dir)
	require.NoError(t, err)
	watched, forgotten := script(t, `exec sleep 60`), script(t, `exec sleep 60`)
	require.NoError(t, g.watch(forgotten.PID()))
	require.NoError(t, g.watch(watched.PID()))
	require.NoError(t, g.forget(forgotten.PID()))

	require.NoError(t, g.input.Close(), "as our death would")
	require.NoError(t, g.cmd.Wait())

	watched.Wait()
	require.NoDirExists(t, dir)
	require.NoError(t, syscall.Kill(forgotten.PID(), 0))
}

func TestStackLeavesTheEnvironmentsSettingsOut(t *testing.T) {
	t.Setenv("WAYBILL_LEASE", "1h")
	t.Setenv("HOME_OF_NOBODY", "here")
	s := &stack{env: map[string]string{"DATABASE_URL": "ours"}}
	env := "\n" + strings.Join(s.environ(map[string]string{"WAYBILL_API_ADDR": "there"}), "\n") + "\n"
	require.NotContains(t, env, "WAYBILL_LEASE")
	for _, want := range []string{"DATABASE_URL=ours", "HOME_OF_NOBODY=here", "WAYBILL_API_ADDR=there"} {
		require.Contains(t, env, "\n"+want+"\n")
	}
}

func TestCheckCounts(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	teller := &teller{out: &out}
	teller.check("charges", 1, 1)
	teller.check("charges", 1, 2)
	teller.row("labels", 4, 3)
	require.Equal(t, 3, teller.checked)
	require.Equal(t, 2, teller.failed)
	require.Contains(t, out.String(), "✗ charges: expected 1, saw 2")
}

// TestGuide: what a reader is asked to paste is made of the values given, all of them.
func TestGuide(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	text, err := guide(guideValues{
		API: "http://api", APIAdmin: "http://api-admin", WorkerAdmin: "http://worker-admin",
		Carrier: "http://carrier", Key: "the-key", DatabaseURL: "postgres://db", Dir: dir,
	})
	require.NoError(t, err)
	env, err := os.ReadFile(filepath.Join(dir, "env"))
	require.NoError(t, err)
	text += string(env)
	for _, want := range []string{
		"URL='http://api'", "http://api-admin/metrics", "http://worker-admin/metrics",
		"URL='http://carrier'", "KEY='the-key'", "'postgres://db'", dir,
	} {
		require.Contains(t, text, want)
	}
}

// TestRunNamesTheTakenPort, and how to choose another.
func TestRunNamesTheTakenPort(t *testing.T) {
	t.Parallel()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", anyPort)
	require.NoError(t, err)
	defer func() { require.NoError(t, listener.Close()) }()
	taken := listener.Addr().String()
	run := runCmd{APIAddr: anyPort, APIAdminAddr: anyPort, WorkerAdminAddr: taken, CarrierAddr: anyPort}
	err = run.checkPorts(t.Context())
	require.ErrorContains(t, err, taken)
	require.ErrorContains(t, err, "WAYBILL_WORKER_ADMIN_ADDR=")
	require.NotContains(t, err.Error(), "WAYBILL_API_ADDR")
}
