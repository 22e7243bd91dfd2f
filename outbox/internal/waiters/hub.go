// Package waiters wakes requests that wait for an intent to end, by LISTEN/NOTIFY with polling as a
// fallback. Any number of waiters cost one query per batch of ended intents.
package waiters

import (
	"context"
	"sync"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"go.uber.org/zap"

	"waybill/internal/loop"
	"waybill/internal/monitor"
)

// Config configures a Hub whose waiters receive a T.
type Config[T any] struct {
	DB     *pgxpool.Pool
	Logger *zap.Logger

	// Listen enables notifications. It needs a session, which a transaction pooler cannot provide.
	Listen bool

	// Poll is the longest polling interval.
	Poll time.Duration

	// Read returns the current result of each intent, and Ended reports whether a result is final.
	Read  func(context.Context, []uuid.UUID) ([]T, error)
	Ended func(T) bool
}

// Hub tracks the intents that this process is waiting for.
type Hub[T any] struct {
	cfg       Config[T]
	closing   chan struct{}
	closeOnce sync.Once
	stop      context.CancelFunc
	running   sync.WaitGroup
	wake      loop.Signal
	joined    loop.Signal

	mu      sync.Mutex
	waiting map[uuid.UUID]map[chan T]struct{}

	// due holds the intents that have ended, or may have, and must be read.
	due map[uuid.UUID]struct{}

	// newEnded and lastEnded hold the notifications of the last two polling intervals. After two polls
	// while listening, they show whether an intent ended just before its waiter joined.
	listening           bool
	polls               int
	newEnded, lastEnded map[uuid.UUID]struct{}
}

// New starts a Hub.
func New[T any](ctx context.Context, cfg Config[T]) *Hub[T] {
	ctx, stop := context.WithCancel(ctx) //nolint:gosec // G118: Close calls it.
	h := &Hub[T]{
		cfg:      cfg,
		closing:  make(chan struct{}),
		stop:     stop,
		wake:     loop.NewSignal(),
		joined:   loop.NewSignal(),
		waiting:  make(map[uuid.UUID]map[chan T]struct{}),
		due:      make(map[uuid.UUID]struct{}),
		newEnded: make(map[uuid.UUID]struct{}),
	}
	h.running.Go(func() { h.dispatch(ctx) })
	h.running.Go(func() { h.pollLoop(ctx) })
	if cfg.Listen {
		h.running.Go(func() { h.listen(ctx) })
	}
	return h
}

// Close releases all waiters and stops the hub.
func (h *Hub[T]) Close() {
	h.closeOnce.Do(func() { close(h.closing) })
	h.stop()
	h.running.Wait()
}

// Join registers a waiter. The channel receives the intent's final result.
func (h *Hub[T]) Join(id uuid.UUID) chan T {
	h.mu.Lock()
	defer h.mu.Unlock()
	ch := make(chan T, 1)
	if h.waiting[id] == nil {
		h.waiting[id] = make(map[chan T]struct{})
	}
	h.waiting[id][ch] = struct{}{}
	h.joined.Raise()
	if h.mayHaveEnded(id) {
		h.schedule(id)
	}
	return ch
}

// mayHaveEnded and schedule need the mutex.
func (h *Hub[T]) mayHaveEnded(id uuid.UUID) bool {
	_, now := h.newEnded[id]
	_, before := h.lastEnded[id]
	return h.polls < 2 || now || before
}

// Leave removes a waiter.
func (h *Hub[T]) Leave(id uuid.UUID, ch chan T) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.waiting[id], ch)
	if len(h.waiting[id]) == 0 {
		delete(h.waiting, id)
	}
}

func (h *Hub[T]) schedule(id uuid.UUID) {
	h.due[id] = struct{}{}
	h.wake.Raise()
}

func (h *Hub[T]) dispatch(ctx context.Context) {
	log := monitor.NewLog(h.cfg.Logger, "reading awaited answers", "awaited results can be read again")
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.wake:
		}
		ids := h.takeDue()
		if len(ids) == 0 {
			continue
		}
		answers, err := h.cfg.Read(ctx, ids)
		if ctx.Err() == nil {
			log.Report(err, zap.Int("intents", len(ids)))
		}
		if err != nil {
			h.reschedule(ids)
			continue
		}
		h.deliver(ids, answers)
	}
}

// reschedule keeps intents due after a failed read, because a poll covers only some waiters.
func (h *Hub[T]) reschedule(ids []uuid.UUID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, id := range ids {
		h.due[id] = struct{}{}
	}
}

func (h *Hub[T]) takeDue() []uuid.UUID {
	h.mu.Lock()
	defer h.mu.Unlock()
	ids := make([]uuid.UUID, 0, len(h.due))
	for id := range h.due {
		if len(h.waiting[id]) > 0 {
			ids = append(ids, id)
		}
	}
	clear(h.due)
	return ids
}

func (h *Hub[T]) deliver(ids []uuid.UUID, answers []T) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for i, id := range ids {
		if !h.cfg.Ended(answers[i]) {
			continue
		}
		for ch := range h.waiting[id] {
			select {
			case ch <- answers[i]:
			default:
			}
		}
	}
}

// polledAtOnce bounds a poll while notifications arrive, so that it does not delay notified waiters. Listening alone
// is not enough, because nothing arrives while the server's notification queue is full.
const polledAtOnce = 256

func (h *Hub[T]) pollLoop(ctx context.Context) {
	for loop.Sleep(ctx, h.pollInterval()) == nil {
		h.Poll()
		if waiting, _ := h.Status(); waiting == 0 && !h.cfg.Listen { // There is nothing to poll for, and no notification to forget.
			select {
			case <-ctx.Done():
			case <-h.joined:
			}
		}
	}
}

// pollInterval is short if polling is the only way to learn a result. It grows with the number of waiters,
// because each poll then reads them all.
func (h *Hub[T]) pollInterval() time.Duration {
	if h.cfg.Listen {
		return h.cfg.Poll
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return min(h.cfg.Poll, h.cfg.Poll/20+time.Duration(len(h.waiting))*200*time.Microsecond)
}

// Poll checks for intents whose notification was lost. The hub calls it periodically.
func (h *Hub[T]) Poll() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lastEnded, h.newEnded = h.newEnded, make(map[uuid.UUID]struct{})
	if h.listening {
		h.polls++
	}
	asked, bounded := 0, h.listening && len(h.lastEnded) > 0
	for id := range h.waiting {
		if asked++; bounded && asked > polledAtOnce {
			return
		}
		h.schedule(id)
	}
}

func (h *Hub[T]) notified(ids []uuid.UUID) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, id := range ids {
		h.newEnded[id] = struct{}{}
		if len(h.waiting[id]) > 0 {
			h.schedule(id)
		}
	}
}

// setListening also schedules a read of every intent that may have ended without a notification.
func (h *Hub[T]) setListening(yes bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.listening, h.polls = yes, 0
	if yes {
		for id := range h.waiting {
			h.schedule(id)
		}
	}
}

// Closing returns a channel that is closed when the hub shuts down.
func (h *Hub[T]) Closing() <-chan struct{} { return h.closing }

// Status returns the number of waiters and whether notifications are being received.
func (h *Hub[T]) Status() (waiting int, listening bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, channels := range h.waiting {
		waiting += len(channels)
	}
	return waiting, h.listening
}
