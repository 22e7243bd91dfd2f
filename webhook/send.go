package webhook

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"sync"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/internal/eventqueue"
	"waybill/internal/position"
	"waybill/internal/tracing"
	"waybill/outbox/jobs"
)

// turn is how long a job keeps starting batches before it yields. Yielding costs a poll of the queue, so
// one batch per job would limit an endpoint to about 150 events per second.
const turn = time.Second

// Config configures a [Sender]. Networks, Keyring and Held are optional.
type Config struct {
	// Networks lists the private networks that endpoints may be in. Public addresses are always allowed.
	Networks []netip.Prefix

	// Keyring decrypts signing secrets.
	Keyring *Keyring

	// TrackingURL returns the public tracking page of a label, or "". If it is nil, events have no such page.
	TrackingURL func(account, service, trackingNo string) string

	// Held reports whether nothing may be sent now, as [outbox.Outbox.Inert] does. Events then stay due.
	Held func() bool

	Logger   *zap.Logger
	Registry prometheus.Registerer
	Now      func() time.Time
}

// Sender works the jobs that send events. Any number may run at once.
type Sender struct {
	river.WorkerDefaults[jobs.SendEvents]

	db      *pgxpool.Pool
	cfg     Config
	client  *http.Client
	metrics metrics

	tracker     *position.Tracker[eventqueue.Lane]
	oldestEnded position.Single

	// busy holds the endpoints with a delivery in flight, and whether another job arrived meanwhile. It limits a hanging
	// endpoint to one worker slot.
	mu   sync.Mutex
	busy map[uuid.UUID]bool

	paces, healths sync.Map // from endpoint id to pace, and to *health
}

// NewSender returns a Sender. Close it after its jobs have ended.
func NewSender(db *pgxpool.Pool, cfg Config) *Sender {
	return &Sender{
		db: db, cfg: cfg, client: newClient(cfg.Networks), metrics: newMetrics(cfg.Registry), busy: map[uuid.UUID]bool{},
		tracker: position.New(db, eventqueue.Queue, cfg.Now), oldestEnded: position.NewSingle(db, endedEvents, cfg.Now),
	}
}

// Watch keeps deliveries fast while another session holds a snapshot, as a backup does. It runs until ctx ends.
func (s *Sender) Watch(ctx context.Context) { s.tracker.Run(ctx, s.cfg.Logger) }

// Close closes idle connections.
func (s *Sender) Close() { s.client.CloseIdleConnections() }

// Timeout returns River's time limit for one job.
func (s *Sender) Timeout(*river.Job[jobs.SendEvents]) time.Duration { return lease }

// Work sends one endpoint's due events in batches.
func (s *Sender) Work(ctx context.Context, job *river.Job[jobs.SendEvents]) (again error) {
	id := job.Args.EndpointID
	if !s.enter(id) {
		return nil
	}
	more := false
	defer func() {
		if rang := s.leave(id); rang || more {
			again = river.JobSnooze(0)
		}
	}()
	end := s.cfg.Now().Add(turn)
	more, err := s.round(ctx, id)
	for more && err == nil && s.cfg.Now().Before(end) {
		more, err = s.round(ctx, id)
	}
	if err != nil {
		// River need not retry, because RequeueEvents soon enqueues a job for the events that are due.
		s.cfg.Logger.Warn("sending events was interrupted; they will be tried again", zap.Stringer("endpoint_id", id), zap.Error(err))
	}
	return nil
}

// enter reports whether the endpoint is free. If it is not, the job that has it will run again.
func (s *Sender) enter(id uuid.UUID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, taken := s.busy[id]
	s.busy[id] = taken
	return !taken
}

// leave frees the endpoint, and reports whether another job arrived meanwhile.
func (s *Sender) leave(id uuid.UUID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer delete(s.busy, id)
	return s.busy[id]
}

func (s *Sender) held() bool { return s.cfg.Held != nil && s.cfg.Held() }

// round sends one batch, and tells whether there may be more.
func (s *Sender) round(ctx context.Context, id uuid.UUID) (more bool, err error) {
	if s.held() {
		return false, nil
	}
	e, err := s.endpoint(ctx, id)
	if err != nil || e == nil {
		return false, err
	}
	stored, _ := s.paces.Load(id)
	current, _ := stored.(pace)
	due, more, err := s.next(ctx, *e, current.batchSize())
	if err != nil || len(due) == 0 {
		return false, err
	}
	tries, err := s.sendAll(ctx, *e, due)
	s.paces.Store(id, current.after(tries, s.cfg.Now()))
	if err := errors.Join(err, s.record(ctx, id, tries)); err != nil {
		return false, err
	}
	well, err := s.judge(ctx, *e, tries)
	return well && more, err
}

// sendAll sends events side by side, and returns what became of those that were sent.
func (s *Sender) sendAll(ctx context.Context, e endpoint, due []delivery) ([]try, error) {
	tries, errs := make([]try, len(due)), make([]error, len(due))
	var sending sync.WaitGroup
	for i, d := range due {
		sending.Go(func() { tries[i], errs[i] = s.send(ctx, e, d) })
	}
	sending.Wait()
	sent := tries[:0]
	for i, err := range errs {
		if err == nil {
			sent = append(sent, tries[i])
		}
	}
	return sent, errors.Join(errs...)
}

func (s *Sender) send(ctx context.Context, e endpoint, d delivery) (try, error) {
	body, err := json.Marshal(d.event)
	if err != nil {
		return try{}, fmt.Errorf("encoding event %s: %w", d.eventID, err)
	}
	began := s.cfg.Now()
	ctx, span := tracing.Call(tracing.Resume(ctx, d.traceParent), "webhook")
	a, err := s.post(ctx, e, d.eventID.String(), body)
	span.Status(a.status).Failed(a.outcome != accepted).End("waybill.event", d.event.Type)
	if err != nil {
		return try{}, fmt.Errorf("sending event %s: %w", d.eventID, err)
	}
	took := s.cfg.Now().Sub(began)
	s.metrics.sent.WithLabelValues(string(a.outcome)).Observe(took.Seconds())
	return try{delivery: d, answer: a, began: began, took: took, last: eventRetries.Spent(d.failures + 1)}, nil
}
