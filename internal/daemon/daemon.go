// Package daemon installs and runs local server programs, such as a private Postgres. A server runs
// unprivileged and does not outlive the process that started it.
package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"
)

const (
	// StartTimeout covers crash recovery on a busy machine.
	StartTimeout = 60 * time.Second

	stopTimeout = 20 * time.Second
	readyPoll   = 20 * time.Millisecond
)

// Process is a running server.
type Process struct {
	cmd  *exec.Cmd
	done chan struct{}
}

func spawn(cmd *exec.Cmd) (*Process, error) {
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &Process{cmd: cmd, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		_ = cmd.Wait() // Process.Wait returns the result.
	}()
	return p, nil
}

// Start starts cmd and returns once ready succeeds. On an error, the process has ended.
func Start(ctx context.Context, cmd *exec.Cmd, ready func(context.Context) error) (*Process, error) {
	p, err := spawn(cmd)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, StartTimeout)
	defer cancel()
	for {
		err := ready(ctx)
		if err == nil {
			return p, nil
		}
		select {
		case <-p.done:
			return nil, errors.New("it exited during start-up")
		case <-time.After(readyPoll):
		case <-ctx.Done():
			p.Stop(os.Kill)
			return nil, fmt.Errorf("waiting for it to accept connections: %w", err)
		}
	}
}

// Stop sends the signal and waits for the process, killing it after 20 seconds. p may be nil.
func (p *Process) Stop(signal os.Signal) {
	if p == nil {
		return
	}
	_ = p.Signal(signal) // It may have exited already.
	defer time.AfterFunc(stopTimeout, func() { _ = p.Signal(os.Kill) }).Stop()
	<-p.done
}

// Kill ends the process as a crash would, and waits for it.
func (p *Process) Kill() { p.Stop(os.Kill) }

// Signal sends a signal without waiting. It fails if the process has exited.
func (p *Process) Signal(signal os.Signal) error { return p.cmd.Process.Signal(signal) }

// PID returns the process id.
func (p *Process) PID() int { return p.cmd.Process.Pid }

// Wait waits for the process to exit, and returns how it did.
func (p *Process) Wait() *os.ProcessState {
	<-p.done
	return p.cmd.ProcessState
}

// Running reports whether the process has not exited yet.
func (p *Process) Running() bool {
	select {
	case <-p.done:
		return false
	default:
		return true
	}
}

// Tail returns the end of a program's output, for an error message.
func Tail(out []byte) string { return strings.TrimSpace(string(out[max(0, len(out)-2000):])) }
