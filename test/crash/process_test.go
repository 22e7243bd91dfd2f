//go:build faultinject

package crash

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/multitracer"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"

	"waybill/internal/fault"
	"waybill/outbox"
	"waybill/outbox/fetch"
	"waybill/outbox/machine"
	"waybill/outbox/manifest"
	"waybill/outbox/purchase"
	"waybill/outbox/recovery"
	"waybill/outbox/search"
	"waybill/outbox/void"
	"waybill/webhook"
)

// errGrave is what the dead hear, once nobody listens to them any more.
var errGrave = errors.New("this process is dead")

// process is a process of the service, played by goroutines. When it dies, its connections are cut
// without a goodbye and none of its goroutines goes on: each stops at the next point, connection or
// carrier that it reaches, until the story is over and they may go.
type process struct {
	name     string
	ctx      context.Context //nolint:containedctx // It is the process's own, as main's is.
	stop     context.CancelFunc
	box      *outbox.Outbox
	buyer    *purchase.Worker
	fetcher  *fetch.Fetcher
	voider   *void.Voider
	searcher *search.Searcher
	checker  *recovery.Checker
	sender   *webhook.Sender

	manifests  *manifest.Service
	manifester *manifest.Sender

	// connector is nil unless the account is of kind http.
	connector *httptest.Server

	died, asleep, awake, buried chan struct{}
	once                        sync.Once

	// cut is the COMMIT whose connection is cut next.
	cut atomic.Pointer[cut]

	mu    sync.Mutex
	conns map[*conn]uint32 // and the backend of each
	seen  []string
}

// cut cuts a connection at a COMMIT: before it is sent, or after it was carried out and before
// anybody has read so.
type cut struct{ carriedOut bool }

// start starts a process that will be broken as told.
func (w *world) start(faults ...breakage) *process {
	w.started++
	p := &process{
		name: fmt.Sprintf("%s-%d", w.caller, w.started),
		died: make(chan struct{}), asleep: make(chan struct{}),
		awake: make(chan struct{}), buried: make(chan struct{}),
		conns: map[*conn]uint32{},
	}
	in := p.injector(faults)
	p.ctx, p.stop = context.WithCancel(context.WithValue(fault.With(ctx, in), ownerKey{}, p))
	var err error
	p.box, err = outbox.New(p.ctx, w.lent, outbox.Config{
		Lease:    lease,
		Objects:  w.objects,
		Flushers: 1,
		Queue:    16,
		Patience: w.patience,
		Policy:   machine.Policy{MinSpacing: time.Second},
		Logger:   w.logger.With(zap.String("process", p.name)),
		Metrics:  outbox.NewMetrics(prometheus.NewRegistry()),
		Now:      w.now,

		ManualDispatch: true,
	})
	require.NoError(w.t, err)
	accounts := map[string]purchase.Account{}
	for _, name := range []string{"sim", spare} {
		account := purchase.Account{Carrier: w.witness.lineOf(p, name), Timeout: timeout, RequestsPerMinute: w.requestsPerMinute}
		account.Credentials = func() int32 { return secret }
		if w.witness.connector && name != spare {
			account.Carrier = w.connectorOf(p, name)
		}
		if w.witness.shipsAnyway {
			account.ShipAnyway = machine.ShipAnyway{After: 4 * time.Second, DailyLimitCents: 100_000}
		}
		accounts[name] = account
	}
	p.buyer, err = p.box.Purchases.NewWorker(accounts)
	require.NoError(w.t, err)
	p.fetcher, p.voider = p.box.NewFetcher(accounts), p.box.NewVoider(accounts)
	p.searcher = p.box.NewSearcher(accounts)
	if w.asks {
		p.checker = p.box.NewChecker(accounts)
	}
	p.manifests, p.manifester = p.box.Manifests(accountNames(accounts)), p.box.NewManifester(accounts)
	p.sender = webhook.NewSender(w.lent, webhook.Config{
		Tracker:  p.box.Maintenance.Events,
		Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")},
		Logger:   w.logger.With(zap.String("process", p.name)), Registry: prometheus.NewRegistry(), Now: time.Now,
	})
	w.processes = append(w.processes, p)
	return p
}

// breakage is a fault of the process, or a cut of its connection.
type breakage struct {
	fault.Fault

	cut *cut
}

func (p *process) injector(breakages []breakage) *fault.Injector {
	var faults []fault.Fault
	cuts := map[string]*breakage{}
	for i, b := range breakages {
		if b.cut == nil {
			faults = append(faults, b.Fault)
		} else {
			cuts[b.Point] = &breakages[i]
		}
	}
	in := fault.New(faults...)
	in.Kill = p.die
	in.Pause = p.sleep
	in.Seen = func(point string) {
		if p.grave() || strings.HasPrefix(point, ".") { // A plain transaction has no name, and so no points.
			return
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.seen = append(p.seen, point)
		if b := cuts[point]; b != nil {
			if b.Hit--; b.Hit == 0 {
				p.cut.Store(b.cut)
			}
		}
	}
	return in
}

// points are those that the process has reached.
func (p *process) points() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return append([]string(nil), p.seen...)
}

// die kills the process; only the buried return from it.
func (p *process) die() error {
	p.once.Do(func() {
		close(p.died)
		p.mu.Lock()
		defer p.mu.Unlock()
		for c := range p.conns {
			_ = c.Conn.Close() // The kernel does it for the dead.
		}
	})
	p.grave()
	return errGrave
}

// grave holds a goroutine of a dead process until the story is over; the living it lets pass.
func (p *process) grave() bool {
	select {
	case <-p.died:
		<-p.buried
		return true
	default:
		return false
	}
}

// sleep stops the process until somebody wakes it.
func (p *process) sleep() error {
	close(p.asleep)
	<-p.awake
	return nil
}

// wake ends the process's sleep. It may be repeated.
func (p *process) wake() {
	select {
	case <-p.awake:
	default:
		close(p.awake)
	}
}

// end ends the process, however it fared, and all its goroutines.
func (p *process) end() error {
	select {
	case <-p.died:
		p.stop()
	default:
	}
	p.wake()
	close(p.buried)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(p.ctx), 5*time.Second)
	defer cancel()
	err := p.box.Close(ctx)
	_ = p.sender.Close(ctx)
	if p.connector != nil {
		p.connector.Close()
	}
	p.stop()
	return err
}

// ownerKey is where a context names its process.
type ownerKey struct{}

// lend makes the pool that lends every process its connections. A connection costs the server more
// than most stories, since it plans each statement anew; so one that a process gave back alive goes
// to the next.
func lend(t *testing.T, url string) *pgxpool.Pool {
	t.Helper()
	cfg, err := pgxpool.ParseConfig(url)
	require.NoError(t, err)
	cfg.MaxConns = 50 // The dead and the sleeping keep theirs until the story is over.
	cfg.ConnConfig.DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error) {
		raw, err := (&net.Dialer{}).DialContext(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return &conn{Conn: raw}, nil
	}
	cfg.PrepareConn = func(ctx context.Context, c *pgx.Conn) (bool, error) {
		p, _ := ctx.Value(ownerKey{}).(*process)
		if p == nil {
			return true, errors.New("a connection is asked for in the name of no process")
		}
		return true, p.take(c.PgConn())
	}
	cfg.ConnConfig.Tracer = &multitracer.Tracer{PoolReleaseTracers: []pgxpool.ReleaseTracer{disowner{}}}
	pool, err := pgxpool.NewWithConfig(t.Context(), cfg)
	require.NoError(t, err)
	t.Cleanup(pool.Close)
	return pool
}

// disowner takes a released connection from its process. The pool's AfterRelease hook runs in the background, so a
// process that died just after a commit would still close the connection, and with it the session's plans.
type disowner struct{}

func (disowner) TraceRelease(_ *pgxpool.Pool, data pgxpool.TraceReleaseData) {
	own := data.Conn.PgConn().Conn().(*conn)
	if !own.owner.Swap(nil).giveBack(own) {
		_ = data.Conn.Close(ctx) // The pool discards a closed connection.
	}
}

// take makes a connection the process's own.
func (p *process) take(pg *pgconn.PgConn) error {
	c := pg.Conn().(*conn)
	p.mu.Lock()
	p.conns[c] = pg.PID()
	c.owner.Store(p)
	p.mu.Unlock()
	if p.grave() {
		return errGrave
	}
	return nil
}

// giveBack tells whether the connection can go to another process: the dead one's own are cut.
func (p *process) giveBack(c *conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.conns, c)
	select {
	case <-p.died:
		return false
	default:
		return true
	}
}

// backends are the server's ends of the process's connections.
func (p *process) backends() []uint32 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Values(p.conns))
}

// conn is a connection to the database. The dead neither read nor write.
type conn struct {
	net.Conn

	owner atomic.Pointer[process] // nil: nobody's
	lost  atomic.Bool
}

// grave holds a goroutine of a dead owner, as process.grave does.
func (c *conn) grave() bool {
	p := c.owner.Load()
	return p != nil && p.grave()
}

func (c *conn) Write(b []byte) (int, error) {
	if c.grave() {
		return 0, errGrave
	}
	if p := c.owner.Load(); p != nil && bytes.Contains(b, []byte("commit\x00")) {
		if cut := p.cut.Swap(nil); cut != nil {
			if !cut.carriedOut {
				return 0, errors.Join(net.ErrClosed, c.Conn.Close())
			}
			c.lost.Store(true)
		}
	}
	n, err := c.Conn.Write(b)
	if err != nil && c.grave() {
		return n, errGrave
	}
	return n, err
}

func (c *conn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.grave() {
		return 0, errGrave
	}
	if err == nil && c.lost.Load() { // The answer to COMMIT is here, and lost.
		return 0, errors.Join(net.ErrClosed, c.Conn.Close())
	}
	return n, err
}

// requeueOrphans runs both tasks that give unfinished work a live job.
func (p *process) requeueOrphans() error {
	_, err := p.box.Maintenance.ReviveJobs(p.ctx)
	if err == nil {
		_, err = p.box.Maintenance.ReplaceLostJobs(p.ctx)
	}
	return err
}
