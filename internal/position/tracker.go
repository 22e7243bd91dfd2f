package position

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"go.uber.org/zap"

	"waybill/internal/bykey"
	"waybill/internal/connlimit"
	"waybill/internal/loop"
	"waybill/internal/monitor"
)

const (
	// Cheap is the number of dead rows and index pages below which a queue needs no positions.
	Cheap = 2000

	// costlyRewind is the cost from which a step that has gone back must be followed by a rest.
	costlyRewind = 10 * Cheap

	// checkEvery is the time between two scans while a queue has no positions, and stepEvery between two steps.
	checkEvery = 3 * time.Second
	stepEvery  = 250 * time.Millisecond
)

// settings make a plain scan in the index's order the only choice, because no other plan stops at a lane's first row.
const settings = bykey.Settings + bykey.NoBitmaps + `, set_config('enable_sort', 'off', true)`

// Queue describes a queue whose lanes are identified by values of L.
type Queue[L comparable] struct {
	// Name appears in errors.
	Name string

	// Tables lists the tables of which every writer of the queue changes at least one before it takes a key.
	Tables []string

	// Slack keeps the positions further back, for a queue whose keys are the times of earlier events. It does not make now()
	// a safe key, because a transaction can wait for longer.
	Slack time.Duration

	// Indexes lists the indexes that Heads reads.
	Indexes []string

	// Heads adds read-only queries to a batch that find each lane's oldest row, from its position on. They call found with
	// that row's key, or with nil for an empty lane. A lane that is not reported loses its position, except that a scan,
	// for which from is nil, may leave out empty lanes.
	Heads func(batch *pgx.Batch, from Positions[L], found func(lane L, key *time.Time))
}

// Tracker keeps the positions of a queue. Until [Tracker.Run] or [Tracker.Advance] is called, there are none.
type Tracker[L comparable] struct {
	db    *pgxpool.Pool
	queue Queue[L]
	now   func() time.Time

	// advancing guards the two fields below it.
	advancing sync.Mutex
	horizon   horizon
	scanAt    time.Time

	mu        sync.Mutex
	positions Positions[L]
	cost      int

	// checkedAt is the process's time of the latest reading of the database's clock that the positions allow for.
	checkedAt time.Time

	// rewinds are the keys that Rewind was given since the latest step began. They apply from rewindAt.
	rewinds  Positions[L]
	rewindAt time.Time
}

// New returns a tracker. now must be monotonic.
func New[L comparable](db *pgxpool.Pool, queue Queue[L], now func() time.Time) *Tracker[L] {
	return &Tracker[L]{db: db, queue: queue, now: now, rewinds: Positions[L]{}}
}

// Positions returns the current positions. It never waits for the database.
func (t *Tracker[L]) Positions() Positions[L] { return t.Current().Positions }

// Current returns the current positions for a query that must not miss a row, even just after a step of the database's clock.
func (t *Tracker[L]) Current() Dated[L] {
	t.mu.Lock()
	defer t.mu.Unlock()
	current := Dated[L]{Positions: t.positions, checkedAt: t.checkedAt, now: t.now}
	if !t.now().Before(t.rewindAt) {
		current.Positions = t.positions.rewound(t.rewinds)
	}
	return current
}

// DeadRows returns the dead rows and index pages that the latest scan has read, or 0 if they were few.
func (t *Tracker[L]) DeadRows() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.cost
}

// Rewind reports a committed row whose key may lie before its lane's position. If going back proves expensive, further
// rewinds wait as a scan does, so that an old row that keeps returning cannot hold a lane at its start.
func (t *Tracker[L]) Rewind(lane L, key time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rewinds.include(lane, key)
}

// Run advances the positions until ctx ends.
func (t *Tracker[L]) Run(ctx context.Context, logger *zap.Logger) {
	logger = logger.With(zap.String("queue", t.queue.Name))
	log := monitor.NewLog(logger, "cannot find the oldest rows of a queue; reading it from the start", "finding the oldest rows of a queue works again")
	loop.Run(ctx, func() time.Duration {
		before := t.DeadRows()
		if err := t.Advance(ctx); ctx.Err() == nil {
			log.Report(err)
		}
		dead := t.DeadRows()
		if dead == 0 {
			return checkEvery
		}
		if before == 0 {
			logger.Debug("skipping finished rows", zap.Int("rows", dead))
		}
		return stepEvery
	})
}

// Next advances the positions and returns them, for a periodic task that needs no [Tracker.Run]. It ignores an error, because
// the task's own query still works from the start, and the trackers that do run report any cause that they share.
func (t *Tracker[L]) Next(ctx context.Context) Positions[L] {
	_ = t.Advance(ctx)
	return t.Positions()
}

// Advance takes one step, or scans the queue if that is due.
func (t *Tracker[L]) Advance(ctx context.Context) error {
	t.advancing.Lock()
	defer t.advancing.Unlock()
	if err := t.advance(ctx); err != nil {
		t.scanAt = time.Time{}
		t.set(nil, t.DeadRows())
		return fmt.Errorf("advancing in %s: %w", t.queue.Name, err)
	}
	return nil
}

func (t *Tracker[L]) advance(ctx context.Context) error {
	due := !t.now().Before(t.scanAt)
	if !due && t.Positions() == nil {
		return nil
	}
	earliest, settled, err := t.horizon.advance(ctx, t.db, t.queue.Tables, t.now)
	if err != nil {
		return err
	}
	settled = settled.Add(-t.queue.Slack)
	from, rewound := t.moveBack(earliest.Add(-t.queue.Slack))
	if due {
		return t.scan(ctx, from, settled)
	}
	next := Positions[L]{}
	cost, err := t.readHeads(ctx, from, next, settled)
	if err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.positions = next; rewound && cost >= costlyRewind {
		t.rewindAt = t.now().Add(Rest(cost))
	}
	return nil
}

// moveBack applies the rewinds that are due, and a step of the clock. It reports whether there were any rewinds.
func (t *Tracker[L]) moveBack(earliest time.Time) (from Positions[L], rewound bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.positions, t.checkedAt = t.positions.lowered(earliest), t.horizon.readAt
	if rewound = len(t.rewinds) > 0 && !t.now().Before(t.rewindAt); rewound {
		t.positions, t.rewinds = t.positions.rewound(t.rewinds), Positions[L]{}
	}
	return t.positions, rewound
}

// scan reads the queue from its start. The known lanes keep a position even if they are empty.
func (t *Tracker[L]) scan(ctx context.Context, known Positions[L], settled time.Time) error {
	next := Positions[L]{}
	for lane := range known {
		next[lane] = settled
	}
	// All scans count as one owner, so that together they leave the pool's connections to the orders.
	cost, err := t.readHeads(connlimit.With(ctx, connlimit.Short, "scan"), nil, next, settled)
	if err != nil {
		return err
	}
	rest := Rest(cost)
	if cost < Cheap {
		next, cost, rest = nil, 0, checkEvery
	}
	t.scanAt = t.now().Add(rest)
	t.set(next, cost)
	return nil
}

func (t *Tracker[L]) set(positions Positions[L], cost int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.positions, t.cost = positions, cost
}

// readHeads stores each lane's new position in next. It returns the dead rows and index pages that it has read. A count,
// unlike a duration, does not mistake a busy server for an old snapshot.
func (t *Tracker[L]) readHeads(ctx context.Context, from, next Positions[L], settled time.Time) (cost int, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*ScanTimeout) // A scan may first wait for another.
	defer cancel()
	var before, after int
	count := func(batch *pgx.Batch, n *int) {
		batch.Queue(`
			SELECT sum(pg_stat_get_xact_tuples_returned(i) - pg_stat_get_xact_tuples_fetched(i) + pg_stat_get_xact_blocks_fetched(i))::bigint
			FROM unnest($1::text[]::regclass[]) AS i`, t.queue.Indexes).QueryRow(func(row pgx.Row) error { return row.Scan(n) })
	}
	batch := &pgx.Batch{}
	batch.Queue(settings)
	count(batch, &before)
	t.queue.Heads(batch, from, func(lane L, key *time.Time) {
		if next.include(lane, settled); key != nil {
			next.include(lane, *key)
		}
	})
	count(batch, &after)
	err = t.db.SendBatch(ctx, batch).Close()
	return after - before, err
}
