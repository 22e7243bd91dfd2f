// Package multihost makes connections follow the primary when a database URL lists several hosts.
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

	// quarantine is how long a replaced host is not dialed. pgx sends a cancel request for each broken
	// connection, which would otherwise occupy its pool slot for 15 seconds.
	quarantine = 5 * time.Second
)

var errSkipped = errors.New("host skipped during failover")

// Configure restricts connections to the writable host, unless target_session_attrs asks for another kind,
// and closes them when that host is replaced. It does nothing for a single host. Set DialFunc first.
func Configure(config *pgconn.Config) {
	// With sslmode=prefer, a single host is its own fallback.
	if !slices.ContainsFunc(config.Fallbacks, func(f *pgconn.FallbackConfig) bool {
		return f.Host != config.Host || f.Port != config.Port
	}) {
		return
	}
	config.ConnectTimeout = cmp.Or(config.ConnectTimeout, defaultTimeout)
	if config.ValidateConnect == nil {
		config.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
	}
	t := &tracker{config: config.Copy(), hosts: map[string]*host{}}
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
	stopWatch context.CancelFunc // nil unless the host is being watched
}

type socket struct {
	net.Conn

	tracker *tracker
	host    *host
}

// Close also stops the watch of a host that has no other socket.
func (s *socket) Close() error {
	s.tracker.mu.Lock()
	delete(s.host.sockets, s)
	if len(s.host.sockets) == 0 && s.host.stopWatch != nil {
		s.host.stopWatch()
		s.host.stopWatch = nil
	}
	s.tracker.mu.Unlock()
	return s.Conn.Close()
}

func (t *tracker) dial(ctx context.Context, network, address string) (net.Conn, error) {
	t.mu.Lock()
	h := t.hosts[address]
	if h == nil {
		h = &host{address: address, sockets: map[*socket]struct{}{}}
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

// validate accepts a connection to the right kind of host, and starts watching that host.
func (t *tracker) validate(ctx context.Context, conn *pgconn.PgConn) error {
	if err := t.config.ValidateConnect(ctx, conn); err != nil {
		return err
	}
	raw := conn.Conn()
	if encrypted, ok := raw.(interface{ NetConn() net.Conn }); ok {
		raw = encrypted.NetConn()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if s, ok := raw.(*socket); ok && s.host.stopWatch == nil && len(s.host.sockets) > 0 {
		ctx, s.host.stopWatch = context.WithCancel(context.WithoutCancel(ctx))
		go t.watch(ctx, s.host)
	}
	return nil
}

// evict closes all sockets to a host. Statements in flight fail as they do when a server crashes.
func (t *tracker) evict(h *host) {
	t.mu.Lock()
	h.evictedAt = time.Now() //nolint:forbidigo // Network timeouts use real time.
	sockets := slices.Collect(maps.Keys(h.sockets))
	t.mu.Unlock()
	for _, s := range sockets {
		_ = s.Close()
	}
}
