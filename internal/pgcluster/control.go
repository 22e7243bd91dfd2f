package pgcluster

import (
	"context"
	"errors"
	"syscall"
)

// Stop stops the server and returns when it has ended. Stopping a stopped cluster does nothing.
func (c *Cluster) Stop(mode StopMode) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stop(mode)
}

// stop is Stop for a caller that holds mu.
func (c *Cluster) stop(mode StopMode) {
	c.server.Stop(syscall.Signal(mode))
	c.server = nil
}

// RestartUnder crashes the server and from now on runs it through a command such as env or strace.
func (c *Cluster) RestartUnder(ctx context.Context, wrapper ...string) error {
	c.mu.Lock()
	c.wrapper = wrapper
	c.mu.Unlock()
	return c.Restart(ctx, Immediate)
}

// Restart stops the server if it runs and starts it again on the same port.
func (c *Cluster) Restart(ctx context.Context, mode StopMode) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return errors.New("the cluster is closed")
	}
	c.stop(mode)
	return c.startAgain(ctx)
}
