package dev

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"waybill/internal/daemon"
)

// stack is the service as a person would start it: one program after the other.
type stack struct {
	// dir holds the logs.
	dir string

	// env is what every program gets; a program may get more.
	env map[string]string

	// grpcAddr is set once an API that serves gRPC has started.
	grpcAddr string

	guard   *guard
	running []*daemon.Program
}

// newStack prepares to start programs. If this process dies without cleaning up, tempDir is removed, unless it is "".
func newStack(dir string, env map[string]string, tempDir string) (*stack, error) {
	g, err := startGuard(tempDir)
	if err != nil {
		return nil, err
	}
	return &stack{dir: dir, env: env, guard: g}, nil
}

// start starts a program, and returns once it has logged its addresses.
func (s *stack) start(ctx context.Context, name, program string, args []string, env map[string]string) (*daemon.Program, error) {
	path, args, err := commandLine(ctx, program, args)
	if err != nil {
		return nil, err
	}
	p, err := startProcess(name, path, args, s.environ(env), filepath.Join(s.dir, name+".log"))
	if err != nil {
		return nil, err
	}
	s.running = append(s.running, p)
	if err := s.guard.watch(p.PID()); err != nil {
		return nil, fmt.Errorf("telling the guard of %s: %w", name, err)
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	return p, p.AwaitService(ctx)
}

// startCarrier starts the carrier in a box and returns its base URL.
func (s *stack) startCarrier(ctx context.Context, addr, ledger string) (string, error) {
	p, err := s.start(ctx, "carriersim", "carriersim", nil, map[string]string{"CARRIERSIM_ADDR": addr, "CARRIERSIM_LEDGER": ledger})
	if err != nil {
		return "", err
	}
	return p.URL, nil
}

// startWorker starts a worker. Its name tells its log from that of others.
func (s *stack) startWorker(ctx context.Context, name, adminAddr string) (*daemon.Program, error) {
	return s.start(ctx, name, "worker", nil, map[string]string{"WAYBILL_WORKER_ADMIN_ADDR": adminAddr})
}

// startAPI starts the API and returns its base URL.
func (s *stack) startAPI(ctx context.Context, addr, adminAddr string) (string, error) {
	p, err := s.start(ctx, "api", "api", []string{"serve"},
		map[string]string{"WAYBILL_API_ADDR": addr, "WAYBILL_API_ADMIN_ADDR": adminAddr})
	if err != nil {
		return "", err
	}
	s.grpcAddr = p.GRPCAddr
	return p.URL, nil
}

// run runs a program to its end. What it prints on standard output is returned, the rest is logged.
// The status is that of its exit; other errors are errors.
func (s *stack) run(ctx context.Context, program string, args ...string) (stdout []byte, status int, err error) {
	path, args, err := commandLine(ctx, program, args)
	if err != nil {
		return nil, 0, err
	}
	var said bytes.Buffer
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Env = s.environ(nil)
	cmd.Stderr = &said
	stdout, err = cmd.Output()
	log := filepath.Join(s.dir, program+".log")
	if err := appendFile(log, said.Bytes()); err != nil {
		return nil, 0, err
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.Exited() {
		return stdout, exit.ExitCode(), nil
	}
	if err != nil {
		return nil, 0, fmt.Errorf("running %s: %w", program, err)
	}
	return stdout, 0, nil
}

// waybill runs a command that has to succeed, and returns what it printed.
func (s *stack) waybill(ctx context.Context, args ...string) ([]byte, error) {
	stdout, status, err := s.run(ctx, "waybill", args...)
	if err == nil && status != 0 {
		err = fmt.Errorf("waybill %s ended with status %d; see %s", args[0], status, filepath.Join(s.dir, "waybill.log"))
	}
	return stdout, err
}

// environ is our own environment without the settings of other services, and with these.
func (s *stack) environ(more map[string]string) []string {
	settings := maps.Clone(s.env)
	maps.Copy(settings, more)
	var env []string
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if name != "DATABASE_URL" && !strings.HasPrefix(name, "WAYBILL_") && !strings.HasPrefix(name, "CARRIERSIM_") {
			env = append(env, entry)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		env = append(env, name+"="+settings[name])
	}
	return env
}

// killed ends a process the hard way.
func (s *stack) killed(p *daemon.Program) error {
	p.Kill()
	s.running = slices.DeleteFunc(s.running, func(other *daemon.Program) bool { return other == p })
	return s.guard.forget(p.PID())
}

// stop stops everything, the last that was started first.
func (s *stack) stop() error {
	var errs []error
	for _, p := range slices.Backward(s.running) {
		errs = append(errs, p.Terminate(), s.guard.forget(p.PID()))
	}
	s.running = nil
	s.guard.dismiss()
	return errors.Join(errs...)
}

// firstToEnd returns the first service that ends, or nil when ctx does.
func (s *stack) firstToEnd(ctx context.Context) *daemon.Program {
	first := make(chan *daemon.Program, len(s.running))
	for _, p := range s.running {
		go func() {
			p.Wait()
			first <- p
		}()
	}
	select {
	case p := <-first:
		return p
	case <-ctx.Done():
		return nil
	}
}

func appendFile(path string, text []byte) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("opening a log: %w", err)
	}
	_, err = file.Write(text)
	return errors.Join(err, file.Close())
}

// copyFile is for keeping a log whose folder goes away.
func copyFile(from, to string) error {
	text, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	return os.WriteFile(to, text, 0o600)
}
