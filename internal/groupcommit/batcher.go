// Package groupcommit lets many goroutines share one transaction. Each hands over an item and
// blocks; a flusher takes whatever has queued, runs one flush for all of it and hands every caller
// its own result.
//
// An item's [Urgency] says how long its batch may wait for others. By default, it waits only under heavy load.
// A flush that fails because of one item's data is split until that item fails alone. Nothing here knows
// about databases.
package groupcommit

import (
	"context"
	"errors"
	"math"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"waybill/internal/loop"
)

var (
	// ErrFull is returned by TryDo when the queue has no room. The item was not taken.
	ErrFull = errors.New("group commit queue is full")

	// ErrClosed is returned once Close was called. The item was not taken.
	ErrClosed = errors.New("group commit is closed")
)

// Flush carries out one batch and returns one result an item, in the items' order; or an error for
// the whole batch, in which case none of it was carried out, or nobody knows.
type Flush[T, R any] func(ctx context.Context, items []T) ([]R, error)

// Config sizes a Batcher. Zero values take the defaults.
type Config struct {
	// MaxBatch is the most items a flush gets; default 256. Larger batches gain little and make
	// everyone in them wait for the slowest row.
	MaxBatch int

	// Queue is how many items may wait; default 8192. More waiting than this is overload.
	Queue int

	// Flushers is how many flushes run at once; default 2: while one waits for the disk, the
	// other fills.
	Flushers int

	// Gather and LightLoad configure the [Pace] of batches. By default, no batch waits. A full one never does.
	Gather    time.Duration
	LightLoad float64

	// Linger is the time from the start of one batch to the start of the next, while all waiting items are [Patient].
	Linger time.Duration

	// MaxWeight ends a batch before MaxBatch when its items are heavy, as NewWeighed's weight
	// says; default: no limit.
	MaxWeight int

	// Splits tells whether an error is the fault of one item, so that the others deserve another
	// try without it. Default: never.
	Splits func(error) bool

	// Observe is told the size of every batch; may be nil.
	Observe func(size int)
}

// Batcher shares flushes among callers. Make it with New.
type Batcher[T, R any] struct {
	flush  Flush[T, R]
	weight func(T) int
	cfg    Config
	stop   context.CancelFunc
	done   sync.WaitGroup

	// mu is held for reading while an item is put into the queue, so that Close never closes the
	// queue under a sender.
	mu     sync.RWMutex
	closed bool
	queue  chan *ticket[T, R] // by reference: the buffer of a channel takes its memory while it is empty

	// filling is held by the one flusher that takes items out of the queue.
	filling  sync.Mutex
	pace     Pace
	wasHeavy bool // The last batch reached MaxWeight, so the items behind it have waited already.

	// waiting counts the items in the queue by urgency. hurry is raised when their batch may have to begin sooner.
	waiting [urgencies]atomic.Int64
	hurry   loop.Signal

	// took is how long the last flush took, in nanoseconds.
	took atomic.Int64
}

type ticket[T, R any] struct {
	item    T
	urgency Urgency
	result  chan result[R]
}

type result[R any] struct {
	value R
	err   error
}

// New starts the flushers. Flushes run on ctx, never on a caller's context: give it one that
// outlives the signal to stop, since cancelling it breaks off batches halfway.
func New[T, R any](ctx context.Context, cfg Config, flush Flush[T, R]) *Batcher[T, R] {
	return NewWeighed(ctx, cfg, func(T) int { return 0 }, flush)
}

// NewWeighed is New for items of different sizes: a batch also ends with the item that brings it to
// Config.MaxWeight.
func NewWeighed[T, R any](
	ctx context.Context, cfg Config, weight func(T) int, flush Flush[T, R],
) *Batcher[T, R] {
	cfg = cfg.withDefaults()
	ctx, stop := context.WithCancel(ctx) //nolint:gosec // G118: Close calls it.
	b := &Batcher[T, R]{
		flush:  flush,
		weight: weight,
		cfg:    cfg,
		pace:   cfg.Pace(),
		stop:   stop,
		hurry:  loop.NewSignal(),
		queue:  make(chan *ticket[T, R], cfg.Queue),
	}
	for range cfg.Flushers {
		b.done.Go(func() { b.loop(ctx) })
	}
	return b
}

// Pace returns a new Pace with the configured limits.
func (c Config) Pace() Pace { return Pace{Gather: c.Gather, LightLoad: c.LightLoad} }

func (c Config) withDefaults() Config {
	if c.MaxBatch == 0 {
		c.MaxBatch = 256
	}
	if c.Queue == 0 {
		c.Queue = 8192
	}
	if c.Flushers == 0 {
		c.Flushers = 2
	}
	if c.MaxWeight == 0 {
		c.MaxWeight = math.MaxInt
	}
	if c.Splits == nil {
		c.Splits = func(error) bool { return false }
	}
	if c.Observe == nil {
		c.Observe = func(int) {}
	}
	return c
}

// Do hands over an item and waits for its result, first for room in the queue if there is none.
// When ctx ends first, Do returns its error; an item that was taken is carried out all the same.
func (b *Batcher[T, R]) Do(ctx context.Context, item T) (R, error) {
	return b.do(ctx, &ticket[T, R]{item: item}, func(t *ticket[T, R]) error {
		select {
		case b.queue <- t:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	})
}

// TryDo is Do, but refuses at once with ErrFull when the queue is full.
func (b *Batcher[T, R]) TryDo(ctx context.Context, item T) (R, error) {
	return b.do(ctx, &ticket[T, R]{item: item}, func(t *ticket[T, R]) error {
		select {
		case b.queue <- t:
			return nil
		default:
			return ErrFull
		}
	})
}

func (b *Batcher[T, R]) do(ctx context.Context, t *ticket[T, R], put func(*ticket[T, R]) error) (R, error) {
	var zero R
	t.result, t.urgency = make(chan result[R], 1), UrgencyOf(ctx)
	first := b.waiting[t.urgency].Add(1) == 1
	err := b.enqueue(t, put)
	if first || len(b.queue)+1 >= b.cfg.MaxBatch {
		b.hurry.Raise()
	}
	if err != nil {
		b.waiting[t.urgency].Add(-1)
		return zero, err
	}
	select {
	case r := <-t.result:
		return r.value, r.err
	case <-ctx.Done():
		return zero, ctx.Err()
	}
}

func (b *Batcher[T, R]) enqueue(t *ticket[T, R], put func(*ticket[T, R]) error) error {
	b.mu.RLock()
	defer b.mu.RUnlock()
	if b.closed {
		return ErrClosed
	}
	return put(t)
}

// Depth is how many items wait in the queue now.
func (b *Batcher[T, R]) Depth() int { return len(b.queue) }

// Close refuses new items, carries out all that were taken, and returns when the flushers have
// ended. When ctx ends first it breaks the running flushes off. Calling it again is harmless.
func (b *Batcher[T, R]) Close(ctx context.Context) error {
	b.mu.Lock()
	if !b.closed {
		b.closed = true
		close(b.queue)
	}
	b.mu.Unlock()

	drained := make(chan struct{})
	go func() {
		b.done.Wait()
		close(drained)
	}()
	defer b.stop()
	select {
	case <-drained:
		return nil
	case <-ctx.Done():
		b.stop()
		<-drained
		return ctx.Err()
	}
}

func (b *Batcher[T, R]) loop(ctx context.Context) {
	for batch := b.next(); len(batch) > 0; batch = b.next() {
		b.run(ctx, batch)
	}
}

// next waits for the first item of a batch, and for the others to gather; it returns none once the
// queue is closed and empty.
func (b *Batcher[T, R]) next() []*ticket[T, R] {
	b.filling.Lock()
	defer b.filling.Unlock()
	first, open := <-b.queue
	if !open {
		return nil
	}
	for rest := b.rest(); rest > 0; rest = b.rest() {
		select {
		case <-b.hurry:
		case <-time.After(rest):
		}
	}
	var batch []*ticket[T, R]
	batch, b.wasHeavy = b.fill(first)
	for _, t := range batch {
		b.waiting[t.urgency].Add(-1)
	}
	b.pace.Begin(time.Now(), len(batch), time.Duration(b.took.Load())) //nolint:forbidigo // It goes with the timer.
	return batch
}

// rest returns how long the next batch still waits for more items. The most urgent item decides.
func (b *Batcher[T, R]) rest() time.Duration {
	now := time.Now() //nolint:forbidigo // It goes with the timer of next.
	switch {
	case b.waiting[Immediate].Load() > 0, b.wasHeavy, len(b.queue)+1 >= b.cfg.MaxBatch:
		return 0
	case b.waiting[Paced].Load() > 0:
		return b.pace.Rest(now)
	default:
		return b.cfg.Linger - now.Sub(b.pace.began)
	}
}

// fill takes what has queued behind the first item, without waiting for more.
func (b *Batcher[T, R]) fill(first *ticket[T, R]) (batch []*ticket[T, R], heavy bool) {
	batch = []*ticket[T, R]{first}
	weight := b.weight(first.item)
	for len(batch) < b.cfg.MaxBatch && weight < b.cfg.MaxWeight {
		select {
		case t, open := <-b.queue:
			if !open {
				return batch, false
			}
			batch = append(batch, t)
			weight += b.weight(t.item)
		default:
			return batch, false
		}
	}
	return batch, weight >= b.cfg.MaxWeight
}

func (b *Batcher[T, R]) run(ctx context.Context, batch []*ticket[T, R]) {
	items := make([]T, len(batch))
	for i, t := range batch {
		items[i] = t.item
	}
	b.cfg.Observe(len(items))
	began := time.Now() //nolint:forbidigo // It goes with the timer of next.
	values, err := b.flush(ctx, items)
	b.took.Store(int64(time.Since(began))) //nolint:forbidigo // As above.
	switch {
	case err != nil && len(batch) > 1 && b.cfg.Splits(err):
		half := len(batch) / 2
		b.run(ctx, batch[:half])
		b.run(ctx, batch[half:])
	case err != nil:
		for _, t := range batch {
			t.result <- result[R]{err: err}
		}
	default:
		b.done.Go(func() { deliver(batch, values) })
	}
}

// wakeAtOnce is how many callers are woken before whoever else is ready to run gets its turn.
const wakeAtOnce = 16

// deliver hands out the results, beside the next flush and not all in one go: a woken caller has work to
// do, and hundreds of them would keep a processor from all that is ready after them.
func deliver[T, R any](batch []*ticket[T, R], values []R) {
	for i, t := range batch {
		t.result <- result[R]{value: values[i]}
		if i%wakeAtOnce == wakeAtOnce-1 {
			runtime.Gosched()
		}
	}
}
