package books

import (
	"context"

	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/semaphore"
)

// Turns limits imports and evaluations to half of a pool's connections, so that the others stay free for short queries.
// A nil Turns sets no limit. A caller must hold no connection while it waits for its turn.
type Turns struct {
	pool  *pgxpool.Pool
	slots *semaphore.Weighted
}

// NewTurns returns the limit for a pool of at least two connections.
func NewTurns(pool *pgxpool.Pool) *Turns {
	return &Turns{pool: pool, slots: semaphore.NewWeighted(int64(pool.Config().MaxConns / 2))}
}

// run waits for a turn, and then calls do.
func (t *Turns) run(ctx context.Context, do func() error) error {
	if t == nil {
		return do()
	}
	if err := t.slots.Acquire(ctx, 1); err != nil {
		return err
	}
	defer t.slots.Release(1)
	return do()
}

// evaluate is run for work that opens a connection of its own. That connection takes the place of one in the pool,
// so that the pool's size remains the limit.
func (t *Turns) evaluate(ctx context.Context, do func() error) error {
	if t == nil {
		return do()
	}
	return t.run(ctx, func() error {
		place, err := t.pool.Acquire(ctx)
		if err != nil {
			return err
		}
		defer place.Release()
		_ = place.Conn().Close(ctx) // The socket is closed even after an error.
		return do()
	})
}
