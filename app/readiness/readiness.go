// Package readiness tests whether a process could commit an order now. It is the check behind /readyz.
package readiness

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"go.uber.org/zap"

	"waybill/internal/durable"
	"waybill/internal/monitor"
)

// trialTimeout limits a trial. It is longer than callers wait, because giving up costs a connection and
// a warning in the server's log.
const trialTimeout = 10 * time.Second

var (
	errSlow = errors.New("a trial commit has not finished in time: the server is not responding, " +
		"or commits are waiting for a synchronous standby")
	errUnconfirmed = errors.New("a trial commit was not confirmed by the synchronous standby")
)

// Config configures a [Probe].
type Config struct {
	// DB is the pool that commits orders.
	DB *pgxpool.Pool
	// Borrow makes trials use a connection of DB. It suits a pool whose load does not grow with the number of orders.
	Borrow bool
	// Process is the id of this process's row in the table processes.
	Process uuid.UUID
	Needs   Needs
	Logger  *zap.Logger
}

// Probe runs trial transactions, one at a time and only when asked.
//
// Unless it borrows one, it has a connection of its own, so that a process whose pool is busy stays ready.
// Otherwise an overload would take every replica out of service at once.
type Probe struct {
	cfg     Config
	sql     string
	log     *monitor.Log
	own     *pgxpool.Pool
	start   func(func(context.Context))
	stop    context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	current *trial // nil unless one is in flight
}

type trial struct {
	done chan struct{}
	err  error // valid once done is closed
}

// New returns a probe, which connects on first use. Close it before its pool.
func New(ctx context.Context, cfg Config) (*Probe, error) {
	config := cfg.DB.Config()
	config.MaxConns, config.MinConns, config.MinIdleConns = 1, 0, 0
	own, err := pgxpool.NewWithConfig(ctx, config)
	if err != nil {
		return nil, fmt.Errorf("opening the readiness connection: %w", err)
	}
	// Only a transaction that writes WAL waits for a standby, so the trial rewrites the process's own row.
	// The statements travel as one message, which leaves no transaction open if this process stalls.
	p := &Probe{cfg: cfg, own: own, sql: fmt.Sprintf(`BEGIN ISOLATION LEVEL READ COMMITTED; %s;
		UPDATE processes SET seen_at = seen_at WHERE process_id = '%s'; %s`, cfg.Needs.missingSQL(), cfg.Process, durable.Commit)}
	p.log = monitor.NewLog(cfg.Logger, "not ready: orders cannot be committed", "ready again: orders can be committed")
	ctx, p.stop = context.WithCancel(context.WithoutCancel(ctx))
	p.start = func(run func(context.Context)) { p.running.Go(func() { run(ctx) }) }
	return p, nil
}

// Close ends a trial that is in flight, and closes the probe's connection.
func (p *Probe) Close() {
	p.stop()
	p.running.Wait()
	p.own.Close()
}

// Check returns the result of a trial, or an error if ctx ends first. An unfinished trial continues, and the
// next call waits for the same one, so that commits do not pile up while a standby is missing.
func (p *Probe) Check(ctx context.Context) error {
	t, err := p.join(), errSlow
	select {
	case <-t.done:
		err = t.err
	case <-ctx.Done():
	}
	p.log.Report(err) // The health routes do not show the cause.
	return err
}

// join returns the trial in flight, and starts one if there is none.
func (p *Probe) join() *trial {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current == nil {
		t := &trial{done: make(chan struct{})}
		p.current = t
		p.start(func(ctx context.Context) {
			t.err = p.try(ctx)
			p.mu.Lock()
			defer p.mu.Unlock()
			p.current = nil
			close(t.done)
		})
	}
	return p.current
}

func (p *Probe) try(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	conn, err := p.acquire(ctx)
	if err != nil {
		return err
	}
	defer conn.Release()
	warnings := durable.Watch(conn.Conn())
	results, err := conn.Conn().PgConn().Exec(ctx, p.sql).ReadAll()
	if err != nil {
		return fmt.Errorf("a trial commit failed: %w", err)
	}
	if missing := results[1].Rows[0][0]; missing != nil {
		return fmt.Errorf(`the database role lacks %s: run "waybill migrate" with this program's role flag`, missing)
	}
	if warnings.Came() {
		return errUnconfirmed
	}
	return nil
}

func (p *Probe) acquire(ctx context.Context) (*pgxpool.Conn, error) {
	if !p.cfg.Borrow {
		if conn, err := p.own.Acquire(ctx); err == nil {
			return conn, nil
		}
	}
	// A server that refuses new connections may still commit orders on the existing ones.
	return p.cfg.DB.Acquire(ctx)
}
