package dev

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"waybill/internal/command"
	"waybill/internal/daemon"
)

const (
	// startTimeout is how long a service may take until it says that it listens.
	startTimeout = 30 * time.Second

	pollInterval = 20 * time.Millisecond
)

// startProcess starts a program in a process group of its own, so that Ctrl-C in a terminal does not
// reach it: we stop what we have started, in order.
func startProcess(name, program string, args, env []string, log string) (*daemon.Program, error) {
	cmd := exec.Command(program, args...) //nolint:noctx // It is stopped by a signal.
	cmd.Env, cmd.SysProcAttr = env, &syscall.SysProcAttr{Setpgid: true}
	return daemon.Launch(name, log, cmd)
}

// commandLine returns how to start one of Waybill's programs: as the waybill binary or one of its subcommands,
// or as a file beside the dev binary.
func commandLine(ctx context.Context, name string, args []string) (path string, allArgs []string, err error) {
	self, err := os.Executable()
	if err != nil {
		return "", nil, fmt.Errorf("finding the programs: %w", err)
	}
	if command.Parent(ctx) != "" {
		if name != "waybill" {
			args = append([]string{name}, args...)
		}
		return self, args, nil
	}
	path = filepath.Join(filepath.Dir(self), name)
	if _, err := os.Stat(path); err != nil {
		return "", nil, fmt.Errorf("the program %s is not built: run `make build`", path)
	}
	return path, args, nil
}
