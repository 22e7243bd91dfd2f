package pressure

import (
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
)

const (
	// readEvery is how often a worker with jobs to fetch looks for a signal.
	readEvery = 100 * time.Millisecond

	// staleAfter is the age from which the previous reading no longer shows that a signal is recent.
	staleAfter = time.Second

	// growth sets how fast the limit rises after a signal: by growth × t² purchases per second after t seconds.
	// The rise is slow at first, because a purchase costs most when its response arrives, a second later.
	growth = 100

	// releaseAfter is the time without a signal after which it no longer counts.
	releaseAfter = 10 * time.Second

	// startRate is the limit of an idle worker. Above it, the limit is twice the recent rate. A worker that started a
	// whole backlog at once would have spent its CPU time on connections before any signal could reach it.
	startRate = 400

	// burst is how much unused allowance is kept.
	burst = 100 * time.Millisecond
)

// Throttle limits the bulk purchases that one worker starts while an API signals pressure. Each signal halves
// their rate, down to a minimum. It is safe for concurrent use.
type Throttle struct {
	db      *pgxpool.Pool
	now     func() time.Time
	minimum float64

	mu sync.Mutex
	// signals is the sequence's value at readAt.
	signals int64
	readAt  time.Time

	// base is the limit, per second, that was set by the signal at signalledAt.
	base        float64
	signalledAt time.Time

	// tokens is the allowance, and started the moving rate of purchases per second. Both are as of updatedAt.
	tokens, started float64
	updatedAt       time.Time
}

// NewThrottle returns a Throttle that always allows minimum purchases per second.
func NewThrottle(db *pgxpool.Pool, minimum float64, now func() time.Time) *Throttle {
	return &Throttle{db: db, now: now, minimum: minimum}
}

// Allowance returns how many jobs may be fetched now, up to wanted. It is never 0, so that an urgent job is found.
func (t *Throttle) Allowance(ctx context.Context, wanted int) (int, error) {
	if err := t.read(ctx); err != nil {
		return 0, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance()
	return min(wanted, max(1, int(t.tokens))), nil
}

// Started records that bulk purchases were fetched.
func (t *Throttle) Started(n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.advance()
	t.started += float64(n)
	t.tokens = max(0, t.tokens-float64(n))
}

// Yielding reports whether a recent signal limits the rate.
func (t *Throttle) Yielding() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	quiet := t.now().Sub(t.signalledAt)
	return quiet >= 0 && quiet < releaseAfter
}

// advance brings the state up to date and returns the limit. It needs the mutex.
func (t *Throttle) advance() float64 {
	now := t.now()
	passed := max(0, now.Sub(t.updatedAt).Seconds())
	t.updatedAt, t.started = now, t.started*math.Exp(-passed)
	limit := max(startRate, t.minimum, 2*t.started)
	if quiet := now.Sub(t.signalledAt); quiet >= 0 && quiet < releaseAfter {
		limit = min(limit, t.base+growth*quiet.Seconds()*quiet.Seconds())
	}
	t.tokens = min(t.tokens+limit*passed, 1+limit*burst.Seconds())
	return limit
}

func (t *Throttle) read(ctx context.Context) error {
	t.mu.Lock()
	age := t.now().Sub(t.readAt)
	due := age >= readEvery || age < 0
	if due {
		t.readAt = t.now()
	}
	t.mu.Unlock()
	if !due {
		return nil
	}
	var signals int64
	if err := t.db.QueryRow(ctx, `SELECT coalesce(pg_sequence_last_value('accept_pressure'), 0)`).Scan(&signals); err != nil {
		return fmt.Errorf("reading whether accepting is slow: %w", err)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if signals != t.signals && age < staleAfter {
		t.base = max(t.minimum, min(t.advance(), t.started)/2)
		t.signalledAt = t.now()
	}
	t.signals = signals
	return nil
}
