package riverpatch

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/outbox"
)

// cacheTTL is the longest that a secondary queue is assumed to be empty.
const cacheTTL = 60 * time.Millisecond

// backlog caches which queues have jobs. One read-only query replaces a locking fetch per queue, of
// which an idle worker with ten carriers would send 100 per second.
type backlog struct {
	db *pgxpool.Pool

	mu     sync.Mutex
	looked time.Time
	busy   []string // the queues that had jobs then
}

// has reports whether the queue may have jobs. New orders enter the shared queue, so a cached "empty"
// is never used for it.
func (b *backlog) has(ctx context.Context, queue string) (bool, error) {
	now := time.Now() //nolint:forbidigo // River polls by the system clock.
	b.mu.Lock()
	busy := slices.Contains(b.busy, queue)
	fresh := queue != outbox.SharedQueue && now.Sub(b.looked) < cacheTTL
	b.mu.Unlock()
	if busy || fresh {
		return busy, nil
	}

	found, err := b.look(ctx)
	if err != nil {
		return false, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.looked, b.busy = now, found
	return slices.Contains(found, queue), nil
}

// look returns the non-empty queues, with a loose index scan that reads one entry per queue. It has
// no parameters, because replanning costs ten times as much as running it.
func (b *backlog) look(ctx context.Context) ([]string, error) {
	rows, _ := b.db.Query(ctx, `
		WITH RECURSIVE busy AS (
			(SELECT queue FROM river_job WHERE state = 'available' ORDER BY queue LIMIT 1)
			UNION ALL
			SELECT next.queue FROM busy, LATERAL (
				SELECT queue FROM river_job WHERE state = 'available' AND queue > busy.queue ORDER BY queue LIMIT 1
			) AS next
		)
		SELECT queue FROM busy`)
	found, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return nil, fmt.Errorf("looking which queues have jobs: %w", err)
	}
	return found, nil
}

// emptied notes that there was nothing left to fetch from the queue.
func (b *backlog) emptied(queue string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	// Not in place: another goroutine may read the old ones.
	b.busy = slices.DeleteFunc(slices.Clone(b.busy), func(name string) bool { return name == queue })
}
