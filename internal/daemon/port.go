package daemon

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"syscall"
)

// reservations keeps the sockets of FreePort from being garbage-collected.
var reservations sync.Map

// FreePort returns a loopback TCP port that stays free before its server starts and while it restarts.
// It is below the ephemeral range, so the kernel does not assign it. The UDP port with the same number
// stays bound until this process exits, as a lock against other calls in any process.
func FreePort(ctx context.Context) (port int, err error) {
	for range 100 {
		port = 20000 + rand.IntN(12000) //nolint:gosec // G404: not a secret.
		if err = reserve(ctx, fmt.Sprintf("127.0.0.1:%d", port)); err == nil {
			return port, nil
		}
	}
	return 0, fmt.Errorf("finding a free port: %w", err)
}

func reserve(ctx context.Context, address string) error {
	var config net.ListenConfig
	lock, err := config.ListenPacket(ctx, "udp", address)
	if err != nil {
		return err
	}
	reservations.Store(address, lock)
	probe, err := config.Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	// A process that is being started holds a copy of the socket, which would go on listening after Close.
	raw, err := probe.(*net.TCPListener).SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) { _ = syscall.Shutdown(int(fd), syscall.SHUT_RDWR) }) // Only Linux allows it.
	}
	return errors.Join(err, probe.Close())
}
