package worker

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

// backlog knows which queues have jobs. River asks for each queue by itself, and with a statement made to lock and to write:
// an idle worker with ten carriers would trouble Postgres with it a hundred times a second. Here, whoever finds a
// queue empty asks about all of them, and the others read what it saw.
type backlog struct {
	db *pgxpool.Pool

	mu     sync.Mutex
	looked time.Time
	busy   []string // the queues that had jobs then
}

// has reports whether the queue is worth fetching from. Labels begin in the shared queue, so its answer is never an old
// one. What is in another has waited already, and may wait for as long as that queue's poll.
func (b *backlog) has(ctx context.Context, queue string) (bool, error) {
	b.mu.Lock()
	busy := slices.Contains(b.busy, queue)
	fresh := queue != outbox.SharedQueue && time.Since(b.looked) < asidePoll
	b.mu.Unlock()
	if busy || fresh {
		return busy, nil
	}

	now := time.Now()
	found, err := b.look(ctx)
	if err != nil {
		return false, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.looked, b.busy = now, found
	return slices.Contains(found, queue), nil
}

// look returns the queues that have a job to fetch. It hops from each to the next in the index that River fetches by, and so
// reads one entry of each, however many there are. It has no parameters because Postgres would plan it anew each time, which
// takes ten times as long as to run it.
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
