// Package daemon installs and runs local server programs, such as a private Postgres. A server runs
// unprivileged and does not outlive the process that started it.
package daemon

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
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
	process *os.Process
	done    chan struct{}
}

// Start starts cmd and returns once ready succeeds. On an error, the process has ended.
func Start(ctx context.Context, cmd *exec.Cmd, ready func(context.Context) error) (*Process, error) {
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &Process{process: cmd.Process, done: make(chan struct{})}
	go func() {
		defer close(p.done)
		_ = cmd.Wait() // The server's log has the reason.
	}()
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
	_ = p.process.Signal(signal) // It may have exited already.
	defer time.AfterFunc(stopTimeout, func() { _ = p.process.Kill() }).Stop()
	<-p.done
}

// Tail returns the end of a program's output, for an error message.
func Tail(out []byte) string { return strings.TrimSpace(string(out[max(0, len(out)-2000):])) }

// FreePort returns an unused loopback port. It is below the ephemeral range, so that the kernel cannot
// give it to another socket before the server starts or while it restarts.
func FreePort(ctx context.Context) (port int, err error) {
	for range 100 {
		port = 20000 + int(nextPort.Add(1)+uint32(os.Getpid())*997)%12000 //nolint:gosec // G115: wrapping is harmless.
		var l net.Listener
		if l, err = new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			return port, l.Close()
		}
	}
	return 0, fmt.Errorf("finding a free port: %w", err)
}

// nextPort keeps FreePort from returning the port of a server that this process has stopped.
var nextPort atomic.Uint32
