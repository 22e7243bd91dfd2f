// Package rig runs Waybill's programs as real processes, for the whole-system tests and the benchmark.
//
// A busy machine must not fail a test. So the default timeouts are long, and a wait fails only when progress stops.
// Programs listen on port 0 and log their addresses, so they never compete for a port.
package rig

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"waybill/internal/daemon"
)

// The default lease and carrier timeout. A test shortens them only if it waits for one to expire, as after a hang or a kill.
const (
	Lease          = 40 * time.Second
	CarrierTimeout = 30 * time.Second
)

// Settings returns the environment of an installation under test. A later entry overrides an earlier one.
func Settings(databaseURL, carriersFile string, more ...string) []string {
	return append([]string{
		"DATABASE_URL=" + databaseURL,
		"WAYBILL_CARRIERS=" + carriersFile,
		"WAYBILL_API_ADDR=127.0.0.1:0",
		"WAYBILL_ADMIN_ADDR=127.0.0.1:0",
		"WAYBILL_LEASE=" + Lease.String(),
		"WAYBILL_CARRIER_TIMEOUT=" + CarrierTimeout.String(),
	}, more...)
}

// Launcher runs the programs of one build. On Linux, they do not outlive this process.
type Launcher struct {
	// Bin is the directory of the programs. If it is empty, a program is a path or a name in PATH.
	Bin string

	// Env is the programs' environment. They inherit only PATH.
	Env []string

	// OwnSession starts each program in a new session, as a service manager does. This affects measurements,
	// because Linux divides CPU time among sessions first.
	OwnSession bool
}

// Command prepares a program, for a caller that needs more than Run returns.
func (l Launcher) Command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(l.Bin, program), args...) //nolint:gosec // G204: the program under test.
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH")}, l.Env...)
	cmd.SysProcAttr = processAttributes()
	cmd.SysProcAttr.Setsid = l.OwnSession
	return cmd
}

// Run runs a program to its end, and returns its standard output even if it fails. An error includes all output.
func (l Launcher) Run(ctx context.Context, program string, args ...string) (string, error) {
	cmd, stderr := l.Command(ctx, program, args...), new(strings.Builder)
	cmd.Stderr = stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", cmd, err, out, stderr)
	}
	return strings.TrimSpace(string(out)), err
}

// CallerScopes allow an API key to order labels and to read them.
const CallerScopes = "labels:write,labels:read"

// CreateKey creates an API key as an operator does.
func (l Launcher) CreateKey(ctx context.Context, caller, scopes string) (string, error) {
	return l.Run(ctx, "api", "keys", "create", "--caller", caller, "--scopes", scopes)
}

// Launch starts a program that appends to a log. It outlives ctx, so that the caller can stop it gracefully.
func (l Launcher) Launch(ctx context.Context, logPath, program string, args ...string) (*daemon.Program, error) {
	return daemon.Launch(filepath.Base(program), logPath, l.Command(context.WithoutCancel(ctx), program, args...))
}
