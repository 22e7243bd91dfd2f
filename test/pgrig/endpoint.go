package pgrig

import (
	"context"
	"io"
	"net"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/pgcluster"
)

// Endpoint is one address that can move between clusters, like the writer endpoint of a managed service.
// Open connections stay with the cluster that they first reached.
type Endpoint struct {
	address string
	target  atomic.Pointer[target]
}

type target struct {
	address string
	frozen  atomic.Bool

	// clients holds the open connections as keys. Once closed is set, no more are relayed.
	clients sync.Map
	closed  atomic.Bool
}

// NewEndpoint returns an endpoint that leads to a cluster until the test ends.
func NewEndpoint(t testing.TB, to *pgcluster.Cluster) *Endpoint {
	t.Helper()
	e := &Endpoint{}
	e.MoveTo(to)
	e.address = serve(t, func(ctx context.Context, client net.Conn) {
		to := e.target.Load()
		to.clients.Store(client, nil)
		defer to.clients.Delete(client)
		if to.closed.Load() {
			return
		}
		server, err := new(net.Dialer).DialContext(ctx, "tcp", to.address)
		if err == nil {
			relay(freezable{client, &to.frozen}, freezable{server, &to.frozen})
		}
	})
	return e
}

// MoveTo sends new connections to another cluster.
func (e *Endpoint) MoveTo(c *pgcluster.Cluster) { e.target.Store(&target{address: addressOf(c)}) }

// Disconnect closes all connections to the current cluster, including new ones, until the endpoint moves.
func (e *Endpoint) Disconnect() {
	to := e.target.Load()
	to.closed.Store(true)
	for client := range to.clients.Range {
		_ = client.(net.Conn).Close()
	}
}

// Freeze makes the current cluster look frozen: its connections stay open, but nothing arrives.
func (e *Endpoint) Freeze() { e.target.Load().frozen.Store(true) }

// Address returns the endpoint's host and port.
func (e *Endpoint) Address() string { return e.address }

// URL returns a database's URL with the endpoint's address.
func (e *Endpoint) URL(t testing.TB, databaseURL string) string {
	t.Helper()
	u, err := url.Parse(databaseURL)
	require.NoError(t, err)
	u.Host = e.address
	return u.String()
}

// freezable drops what is written to it while it is frozen.
type freezable struct {
	net.Conn

	frozen *atomic.Bool
}

func (f freezable) Write(b []byte) (int, error) {
	if f.frozen.Load() {
		return len(b), nil
	}
	return f.Conn.Write(b)
}

func addressOf(c *pgcluster.Cluster) string {
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(c.Port()))
}

// serve handles connections to a free loopback port until the test ends, and returns the address.
func serve(t testing.TB, handle func(context.Context, net.Conn)) string {
	t.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var running sync.WaitGroup
	running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() {
				defer context.AfterFunc(ctx, func() { _ = client.Close() })()
				handle(ctx, client)
				_ = client.Close()
			})
		}
	})
	t.Cleanup(func() {
		cancel()
		_ = listener.Close()
		running.Wait()
	})
	return listener.Addr().String()
}

// relay copies in both directions until either side closes, and then closes both.
func relay(a, b io.ReadWriteCloser) {
	var copying sync.WaitGroup
	pipe := func(to io.Writer, from io.Reader) {
		_, _ = io.Copy(to, from)
		_, _ = a.Close(), b.Close()
	}
	copying.Go(func() { pipe(a, b) })
	pipe(b, a)
	copying.Wait()
}
