package webhook

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/internal/eventqueue"
	"waybill/internal/loop"
	"waybill/internal/position"
	"waybill/internal/tracing"
	"waybill/outbox/jobs"
)

// turn is how long a job waits for the courier that it has started. A courier that is still busy then goes on without a job.
const turn = 30 * time.Second

// Config configures a [Sender]. Networks, Keyring, TrackingURL and Held are optional.
type Config struct {
	// Networks lists the private networks that endpoints may be in. Public addresses are always allowed.
	Networks []netip.Prefix

	// Tracker has the positions in the queue of events. It keeps deliveries fast while another session holds a snapshot, as a backup does.
	Tracker *eventqueue.Tracker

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

	db          *pgxpool.Pool
	cfg         Config
	client      *http.Client
	metrics     metrics
	oldestEnded position.Single

	stopping atomic.Bool
	running  sync.WaitGroup

	mu       sync.Mutex
	couriers map[uuid.UUID]*courier
}

// NewSender returns a Sender. End it with [Sender.Stop], and with [Sender.Close] once its jobs have ended.
func NewSender(db *pgxpool.Pool, cfg Config) *Sender {
	return &Sender{
		db: db, cfg: cfg, client: newClient(cfg.Networks), metrics: newMetrics(cfg.Registry), couriers: map[uuid.UUID]*courier{},
		oldestEnded: position.NewSingle(db, endedEvents, cfg.Now),
	}
}

// Stop makes the Sender take no further events.
func (s *Sender) Stop() { s.stopping.Store(true) }

// Close waits until the results of all open requests are recorded, and closes the connections.
func (s *Sender) Close(ctx context.Context) error {
	s.Stop()
	defer s.client.CloseIdleConnections()
	_, err := loop.Await(ctx, func() (struct{}, error) {
		s.running.Wait()
		return struct{}{}, nil
	})
	if err != nil {
		return fmt.Errorf("stopping with webhook requests open; their events will be sent again: %w", err)
	}
	return nil
}

// Timeout returns River's time limit for one job.
func (s *Sender) Timeout(*river.Job[jobs.SendEvents]) time.Duration { return 2 * turn }

// Work wakes an endpoint's courier. It never fails, because RequeueEvents soon enqueues a job for the events that are still due.
func (s *Sender) Work(ctx context.Context, job *river.Job[jobs.SendEvents]) error {
	c := s.courier(job.Args.EndpointID)
	if !c.wake() {
		return nil
	}
	running, done := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, done)()
	finished := make(chan struct{})
	s.running.Go(func() {
		defer close(finished)
		defer done()
		c.run(running)
	})
	select {
	case <-finished:
	case <-time.After(turn):
	}
	return nil
}

func (s *Sender) courier(id uuid.UUID) *courier {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.couriers[id] == nil {
		s.couriers[id] = newCourier(s, id, s.cfg.Now, s.cfg.Logger)
	}
	return s.couriers[id]
}

func (s *Sender) held() bool { return s.stopping.Load() || s.cfg.Held != nil && s.cfg.Held() }

// send makes one request. After an error, the endpoint has not been asked, or its response is unknown.
func (s *Sender) send(ctx context.Context, e endpoint, d delivery) (answer, error) {
	body, err := json.Marshal(d.event)
	if err != nil {
		return answer{}, fmt.Errorf("encoding event %s: %w", d.eventID, err)
	}
	began := s.cfg.Now()
	ctx, span := tracing.Call(tracing.Resume(ctx, d.traceParent), "webhook")
	a, err := s.post(ctx, e, d.eventID.String(), body)
	span.Status(a.status).Failed(a.outcome != accepted).End("waybill.event", d.event.Type)
	if err != nil {
		return answer{}, fmt.Errorf("sending event %s: %w", d.eventID, err)
	}
	s.metrics.sent.WithLabelValues(string(a.outcome)).Observe(s.cfg.Now().Sub(began).Seconds())
	return a, nil
}
