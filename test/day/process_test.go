package day

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"waybill/internal/platform/daemon"
)

// process is a server that logs to a file in the day's directory.
type process struct {
	*daemon.Process

	// announced is the first group of the pattern that showed it to be ready.
	announced string
}

// crashed matches what the Go runtime prints when a program dies.
var crashed = regexp.MustCompile(`(?m)^(panic|fatal error): .*`)

// start runs a server until the test ends, and returns once its log matches ready.
func (w *warehouse) start(ctx context.Context, name, ready, program string, args ...string) (*process, error) {
	path := filepath.Join(w.dir, name+".log")
	log, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }() // The process has its own descriptor.
	earlier, err := log.Stat()
	if err != nil {
		return nil, err
	}
	logged := func() []byte {
		text, _ := os.ReadFile(path)
		return text[min(len(text), int(earlier.Size())):]
	}
	cmd := exec.Command(program, args...) //nolint:noctx // It is stopped by a signal.
	cmd.Env, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = w.env, log, log, processAttributes()
	p, pattern := &process{}, regexp.MustCompile(ready)
	p.Process, err = daemon.Start(ctx, cmd, func(context.Context) error {
		match := pattern.FindSubmatch(logged())
		if match == nil {
			return errors.New("its log does not match " + ready)
		}
		p.announced = string(match[1])
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("starting %s: %w\n%s", name, err, daemon.Tail(logged()))
	}
	w.t.Cleanup(func() {
		p.Stop(syscall.SIGTERM)
		if line := crashed.Find(logged()); line != nil {
			w.t.Errorf("%s crashed: %s", name, line)
		}
	})
	return p, nil
}

// run runs one of the programs under test to its end, and returns its standard output.
func (w *warehouse) run(ctx context.Context, program string, args ...string) (string, error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, filepath.Join(*programs, program), args...)
	cmd.Env, cmd.Stderr = w.env, &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s%s", program, args[0], err, out, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}
