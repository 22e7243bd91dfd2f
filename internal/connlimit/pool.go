package connlimit

import (
	"context"
	"sync"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Configure makes a pool apply [With]. Set the pool's size first.
func Configure(cfg *pgxpool.Config) {
	cfg.ConnConfig.Tracer = &tracer{limiter: newLimiter(cfg.MaxConns/2, cfg.MaxConns)}
}

// ConfigureForReports is Configure for a pool that serves no orders. Slow work may fill it, but a single owner may not.
func ConfigureForReports(cfg *pgxpool.Config) {
	cfg.ConnConfig.Tracer = &tracer{limiter: newLimiter(cfg.MaxConns, cfg.MaxConns)}
}

// Of returns a pool's limiter, or a new one if the pool was not configured by this package.
func Of(pool *pgxpool.Pool) *Limiter {
	cfg := pool.Config()
	if t, ok := cfg.ConnConfig.Tracer.(*tracer); ok {
		return t.limiter
	}
	return newLimiter(cfg.MaxConns/2, cfg.MaxConns)
}

// tracer takes a slot for each connection. A tracer is pgxpool's only hook that runs before a connection is taken.
type tracer struct {
	limiter  *Limiter
	releases sync.Map // from *pgx.Conn to func()
}

type releaseKey struct{}

// TraceAcquireStart implements [pgxpool.AcquireTracer].
func (t *tracer) TraceAcquireStart(ctx context.Context, _ *pgxpool.Pool, _ pgxpool.TraceAcquireStartData) context.Context {
	w, ok := ctx.Value(workKey{}).(*work)
	if !ok {
		return ctx
	}
	release, err := t.limiter.Acquire(ctx, w.class, w.owner)
	if err != nil {
		return ctx // The context has ended, so the pool returns the same error.
	}
	return context.WithValue(ctx, releaseKey{}, release)
}

// TraceAcquireEnd implements [pgxpool.AcquireTracer].
func (t *tracer) TraceAcquireEnd(ctx context.Context, _ *pgxpool.Pool, data pgxpool.TraceAcquireEndData) {
	switch release, ok := ctx.Value(releaseKey{}).(func()); {
	case !ok:
	case data.Err != nil:
		release()
	default:
		t.releases.Store(data.Conn, release)
	}
}

// TraceRelease implements [pgxpool.ReleaseTracer].
func (t *tracer) TraceRelease(_ *pgxpool.Pool, data pgxpool.TraceReleaseData) {
	stored, _ := t.releases.LoadAndDelete(data.Conn)
	switch release, ok := stored.(func()); {
	case !ok:
	case data.Conn.IsClosed():
		// After a timeout, the connection keeps its place in the pool until the server has cancelled the query.
		go func() {
			<-data.Conn.PgConn().CleanupDone()
			release()
		}()
	default:
		release()
	}
}

// TraceQueryStart implements [pgx.QueryTracer], as every tracer must.
func (*tracer) TraceQueryStart(ctx context.Context, _ *pgx.Conn, _ pgx.TraceQueryStartData) context.Context {
	return ctx
}

// TraceQueryEnd implements [pgx.QueryTracer].
func (*tracer) TraceQueryEnd(context.Context, *pgx.Conn, pgx.TraceQueryEndData) {}
