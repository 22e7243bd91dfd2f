package multihost

import (
	"context"
	"net"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

const probeInterval = time.Second

// watch evicts a host that fails its probe while another host passes. A primary that is only slow, or
// has no free connection slot, therefore keeps its connections.
func (t *tracker) watch(ctx context.Context, h *host) {
	current := t.newProbe(func(address string) bool { return address == h.address })
	defer current.close(ctx)
	others := t.newProbe(func(address string) bool { return address != h.address })
	tick := time.NewTicker(probeInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if !current.passes(ctx) && others.passes(ctx) {
			t.evict(h)
			others.close(ctx)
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

func (p *probe) passes(ctx context.Context) bool {
	if p.conn == nil {
		var err error
		p.conn, err = pgconn.ConnectConfig(ctx, p.config)
		return err == nil
	}
	ctx, cancel := context.WithTimeout(ctx, p.config.ConnectTimeout)
	defer cancel()
	if err := p.config.ValidateConnect(ctx, p.conn); err != nil {
		p.close(ctx)
		return false
	}
	return true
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
