package webhook

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
	"uuid"

	"go.uber.org/zap"

	"waybill/internal/loop"
	"waybill/internal/monitor"
)

const (
	// gatherFor is how long a result waits for others, so that they are recorded together.
	gatherFor = 50 * time.Millisecond

	// lookEvery is how often a courier with open requests looks for events that no job has announced, such as due retries.
	lookEvery = 500 * time.Millisecond

	// stepTimeout bounds the queries of one step. Two steps and a request fit into a lease.
	stepTimeout = 20 * time.Second
)

// backend is all I/O of a [courier]. [Sender] implements it, and a test replaces it to simulate hours in seconds.
type backend interface {
	endpoint(ctx context.Context, id uuid.UUID) (*endpoint, error)
	candidates(ctx context.Context, id uuid.UUID) ([]candidate, error)
	take(ctx context.Context, id uuid.UUID, w wanted) ([]delivery, error)
	send(ctx context.Context, e endpoint, d delivery) (answer, error)
	record(ctx context.Context, id uuid.UUID, tries []try) error
	judge(ctx context.Context, id uuid.UUID, v verdict) error
}

// courier sends one endpoint's events from one worker. It runs while it has open requests or events to send.
type courier struct {
	backend backend
	id      uuid.UUID
	now     func() time.Time
	log     *monitor.Log // of the endpoint
	ownLog  *monitor.Log // of the worker's own errors

	// Only the goroutine in [courier.run] uses health.
	health  health
	results chan *try

	mu      sync.Mutex
	running bool
	woken   loop.Signal
}

func newCourier(b backend, id uuid.UUID, now func() time.Time, logger *zap.Logger) *courier {
	logger = logger.With(zap.Stringer("endpoint_id", id))
	return &courier{
		backend: b, id: id, now: now, health: newHealth(), results: make(chan *try), woken: loop.NewSignal(),
		log:    monitor.NewLog(logger, "a webhook endpoint is failing", "a webhook endpoint accepts events again"),
		ownLog: monitor.NewLog(logger, "sending events was interrupted; they will be tried again", "sending events works again"),
	}
}

// wake makes the courier look for events. If it returns true, the courier was idle, and the caller must call [courier.run].
func (c *courier) wake() (idle bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if idle, c.running = !c.running, true; !idle {
		c.woken.Raise()
	}
	return idle
}

// retire makes the courier idle, unless it has been woken meanwhile.
func (c *courier) retire() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.running = len(c.woken) > 0
	return !c.running
}

// run sends events until there is nothing to send and every result is recorded.
func (c *courier) run(ctx context.Context) {
	looks := time.NewTicker(lookEvery)
	defer looks.Stop()
	var ended []*try
	for more := true; ; {
		var err error
		more, err = c.step(ctx, ended, more)
		if c.ownLog.Report(err); len(c.health.open) == 0 && c.retire() {
			return
		}
		ended = nil
		select {
		case t := <-c.results:
			ended = c.gather(t)
		case <-c.woken:
			more = true
		case <-looks.C:
			more = true
		}
	}
}

// gather adds the results that follow the first, until all requests have ended or gatherFor has passed.
func (c *courier) gather(first *try) []*try {
	ended, enough := []*try{first}, time.After(gatherFor)
	for len(ended) < len(c.health.open) {
		select {
		case t := <-c.results:
			ended = append(ended, t)
		case <-enough:
			return ended
		}
	}
	return ended
}

// step records results. If events may be waiting, it then fills the free places, and reports whether there may still be more.
func (c *courier) step(ctx context.Context, ended []*try, waiting bool) (more bool, err error) {
	queries, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	if err := c.finish(queries, ended); err != nil || !waiting {
		return false, err
	}
	e, err := c.backend.endpoint(queries, c.id)
	if err != nil || e == nil {
		return false, err
	}
	c.health.observe(e.failures)
	due, more, err := c.take(queries)
	for _, t := range c.health.begin(due, c.now()) {
		go func() {
			t.answer, t.err = c.backend.send(ctx, *e, t.delivery)
			t.took = c.now().Sub(t.began)
			c.results <- t
		}()
	}
	return more, err
}

// take leases the events for which there is room. There may be more unless every lane has left a place empty.
func (c *courier) take(ctx context.Context) (due []delivery, more bool, err error) {
	h, now := &c.health, c.now()
	free := h.room(now)
	if free == [lanes]int{} {
		return nil, true, nil
	}
	w := wanted{places: free}
	if free[newEvents] > 0 && h.chooses(now) {
		candidates, err := c.backend.candidates(ctx, c.id)
		if err != nil {
			return nil, false, err
		}
		w.places[newEvents], w.chosen = 0, h.suspects.choose(candidates, free[newEvents], h.fresh().allowance <= 0)
	}
	due, err = c.backend.take(ctx, c.id, w)
	for _, d := range due {
		free[d.lane()]--
	}
	return due, slices.Min(free[:]) <= 0, err
}

// finish stores what ended requests show about their events and about the endpoint. An event that was not sent stays leased.
func (c *courier) finish(ctx context.Context, ended []*try) (err error) {
	h := &c.health
	v := h.end(ended, c.now())
	var sent []try
	for _, t := range ended {
		if err = errors.Join(err, t.err); t.err == nil {
			sent = append(sent, *t)
		}
	}
	if len(sent) > 0 {
		err = errors.Join(err, c.backend.record(ctx, c.id, sent))
	}
	failures := h.failures
	if v.accepted {
		failures = 0
		c.log.Report(nil)
	} else if v.failure != nil {
		failures = max(failures, 1)
		c.log.Report(v.failure.cause())
	}
	if failures != h.failures || v.gone || v.rest+v.retryAfter > 0 {
		h.failures = failures
		err = errors.Join(err, c.backend.judge(ctx, c.id, v))
	}
	return err
}

// cause describes a failed request without its URL, which may hold a secret.
func (a answer) cause() error {
	if a.status == 0 {
		return errors.New(string(a.outcome))
	}
	return fmt.Errorf("%s with %d", a.outcome, a.status)
}
