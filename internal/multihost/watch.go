package multihost

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

const probeInterval = time.Second

// identity tells primaries apart by their start time. It is unknown for a standby, because one address may
// rightly lead to several standbys, and for a server that refuses the query.
type identity string

const unknown identity = ""

func identify(ctx context.Context, conn *pgconn.PgConn) (identity, error) {
	results, err := conn.Exec(ctx, `SELECT extract(epoch FROM pg_postmaster_start_time()) WHERE NOT pg_is_in_recovery()`).ReadAll()
	if _, refused := errors.AsType[*pgconn.PgError](err); refused && !conn.IsClosed() {
		return unknown, nil
	}
	if err != nil || len(results[0].Rows) == 0 {
		return unknown, err
	}
	return identity(results[0].Rows[0][0]), nil
}

// watch evicts a server if its address now leads to another primary, or if it fails its probe while another
// server passes. A primary that is only slow, or has no free connection slot, therefore keeps its connections.
func (t *tracker) watch(ctx context.Context, s *server) {
	current := t.newProbe(func(address string) bool { return address == s.host.address })
	defer current.close(ctx)
	others := t.newProbe(func(address string) bool { return address != s.host.address })
	defer others.close(ctx)
	tick := time.NewTicker(probeInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if id, passed := current.check(ctx); passed {
			others.close(ctx)
			if id != s.identity && id != unknown && s.identity != unknown {
				t.evict(s)
			}
		} else if id, passed := others.check(ctx); passed && (id != s.identity || id == unknown) {
			t.skip(s.host)
			t.evict(s)
		}
	}
}

// probe checks a subset of the hosts on a connection of its own.
type probe struct {
	config *pgconn.Config
	conn   *pgconn.PgConn
}

func (t *tracker) newProbe(include func(address string) bool) *probe {
	config := t.config.Copy()
	config.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		if !include(address) {
			return nil, errSkipped
		}
		return t.config.DialFunc(ctx, network, address)
	}
	return &probe{config: config}
}

// check reports whether the probe reaches the right kind of server, and which one.
func (p *probe) check(ctx context.Context) (id identity, passed bool) {
	var err error
	validated := p.conn == nil // Connecting validates.
	if p.conn == nil {
		if p.conn, err = pgconn.ConnectConfig(ctx, p.config); err != nil {
			return unknown, false
		}
	}
	ctx, cancel := context.WithTimeout(ctx, p.config.ConnectTimeout)
	defer cancel()
	if !validated {
		err = p.config.ValidateConnect(ctx, p.conn)
	}
	if err == nil {
		id, err = identify(ctx, p.conn)
	}
	if err != nil {
		p.close(ctx)
	}
	return id, err == nil
}

func (p *probe) close(ctx context.Context) {
	if p.conn == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer cancel()
	_ = p.conn.Close(ctx)
	p.conn = nil
}
