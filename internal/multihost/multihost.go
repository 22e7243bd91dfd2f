// Package multihost makes connections follow the primary, whether a database URL lists several hosts or has one
// name that moves from server to server.
//
// pgx chooses a host only when it connects. A frozen server still acknowledges TCP keepalives, so
// its pooled and LISTEN connections would block long after a standby has replaced it.
package multihost

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// defaultTimeout limits a connection attempt per host, and a probe, unless the URL sets connect_timeout.
	defaultTimeout = 3 * time.Second

	// singleHostTimeout replaces defaultTimeout if there is no other host to try. It leaves time for a
	// suspended server to start.
	singleHostTimeout = 10 * time.Second

	// quarantine is how long a replaced host is not dialed. pgx sends a cancel request for each broken
	// connection, which would otherwise occupy its pool slot for 15 seconds.
	quarantine = 5 * time.Second
)

var errSkipped = errors.New("host skipped during failover")

// ListsSeveral reports whether a configuration has more than one host.
func ListsSeveral(config *pgconn.Config) bool {
	// With sslmode=prefer, a single host is its own fallback.
	return slices.ContainsFunc(config.Fallbacks, func(f *pgconn.FallbackConfig) bool {
		return f.Host != config.Host || f.Port != config.Port
	})
}

// Configure closes the connections to a server once another server that passes ValidateConnect has replaced it.
// Without ValidateConnect, it only sets the default timeout. Set all other hooks first.
func Configure(config *pgconn.Config) {
	if ListsSeveral(config) {
		config.ConnectTimeout = cmp.Or(config.ConnectTimeout, defaultTimeout)
	}
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, singleHostTimeout)
	if config.ValidateConnect == nil {
		return
	}
	t := &tracker{config: config.Copy(), hosts: map[string]*host{}}
	t.config.RuntimeParams = config.RuntimeParams // Probes then also have an application_name that is set later.
	config.DialFunc, config.ValidateConnect = t.dial, t.validate
}

// tracker knows the open sockets of one configuration and its copies.
type tracker struct {
	config *pgconn.Config // without the tracker's hooks

	mu    sync.Mutex
	hosts map[string]*host // by address
}

// host is guarded by the tracker's mutex.
type host struct {
	address   string
	sockets   map[*socket]struct{}
	evictedAt time.Time
	servers   map[identity]*server
}

// server is a Postgres instance that was reached at a host. Behind a proxy or a virtual address, one host
// leads to different servers over time.
type server struct {
	host      *host
	identity  identity
	sockets   int // guarded by the tracker's mutex
	stopWatch context.CancelFunc
}

type socket struct {
	net.Conn

	tracker *tracker
	host    *host
	server  *server // nil until the connection is validated; guarded by the tracker's mutex
}

// Close also stops the watch of a server that has no other socket.
func (s *socket) Close() error {
	s.tracker.mu.Lock()
	delete(s.host.sockets, s)
	if at := s.server; at != nil {
		s.server = nil
		if at.sockets--; at.sockets == 0 {
			at.stopWatch()
			delete(s.host.servers, at.identity)
		}
	}
	s.tracker.mu.Unlock()
	return s.Conn.Close()
}

func (t *tracker) dial(ctx context.Context, network, address string) (net.Conn, error) {
	t.mu.Lock()
	h := t.hosts[address]
	if h == nil {
		h = &host{address: address, sockets: map[*socket]struct{}{}, servers: map[identity]*server{}}
		t.hosts[address] = h
	}
	skip := time.Since(h.evictedAt) < quarantine //nolint:forbidigo // Network timeouts use real time.
	t.mu.Unlock()
	if skip {
		return nil, errSkipped
	}
	conn, err := t.config.DialFunc(ctx, network, address)
	if err != nil {
		return nil, err
	}
	s := &socket{Conn: conn, tracker: t, host: h}
	t.mu.Lock()
	defer t.mu.Unlock()
	h.sockets[s] = struct{}{}
	return s, nil
}

// validate accepts a connection to the right kind of server, and starts watching that server.
func (t *tracker) validate(ctx context.Context, conn *pgconn.PgConn) error {
	if err := t.config.ValidateConnect(ctx, conn); err != nil {
		return err
	}
	id, err := identify(ctx, conn)
	if err != nil {
		return err
	}
	raw := conn.Conn()
	if encrypted, ok := raw.(interface{ NetConn() net.Conn }); ok {
		raw = encrypted.NetConn()
	}
	s, ok := raw.(*socket)
	if !ok {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, open := s.host.sockets[s]; !open {
		return net.ErrClosed
	}
	if s.server = s.host.servers[id]; s.server == nil {
		s.server = &server{host: s.host, identity: id}
		s.host.servers[id] = s.server
		ctx, s.server.stopWatch = context.WithCancel(context.WithoutCancel(ctx))
		go t.watch(ctx, s.server)
	}
	s.server.sockets++
	return nil
}

// skip stops dialing a host for the time of the quarantine.
func (t *tracker) skip(h *host) {
	t.mu.Lock()
	defer t.mu.Unlock()
	h.evictedAt = time.Now() //nolint:forbidigo // Network timeouts use real time.
}

// evict closes all sockets that may lead to a server, including connection attempts and cancel requests.
// Statements in flight fail as they do when a server crashes.
func (t *tracker) evict(replaced *server) {
	t.mu.Lock()
	sockets := slices.DeleteFunc(slices.Collect(maps.Keys(replaced.host.sockets)), func(s *socket) bool {
		return s.server != nil && s.server != replaced
	})
	t.mu.Unlock()
	for _, s := range sockets {
		_ = s.Close()
	}
}
