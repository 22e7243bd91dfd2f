// Package accept is the API's side of the outbox. It commits each new order with its idempotency key and its job,
// returns the saved response to a repeat, and lets a request wait for its result. It never calls a carrier.
//
// The number of pieces is a column of the intent, because it is part of the parcel's identity. The trigger label_intents_overlap checks
// that identity on insertion, also for an API of an earlier release. Parcel numbers are consecutive, so the first label of an order's
// first parcel can skip the check.
package accept

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/riverqueue/river"

	"waybill/internal/groupcommit"
	"waybill/internal/pressure"
	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/txn"
)

// ErrOverloaded means that orders arrive faster than they commit. Nothing was stored.
var ErrOverloaded = errors.New("outbox is overloaded")

// Config connects a Service to its database. All fields are required.
type Config struct {
	Txn   txn.Runner
	River *river.Client[pgx.Tx]
	Batch groupcommit.Config

	// Checks limits the connections of [Service.Check].
	Checks *admission.ConnLimiter

	// Target is how long a submission should wait for its commit. One that would wait longer is refused.
	Target time.Duration

	Metrics *Metrics
	Now     func() time.Time
}

// Service accepts orders. Concurrent submissions share a transaction.
type Service struct {
	// Admission decides which submissions may wait for a commit.
	Admission *admission.Controller

	cfg      Config
	pressure *pressure.Detector
	batches  *groupcommit.Batcher[order, Answer]
}

// New starts a Service whose transactions run on ctx.
func New(ctx context.Context, cfg Config) *Service {
	s := &Service{
		Admission: admission.New(cfg.Target, cfg.Batch.Queue+cfg.Batch.Flushers*cfg.Batch.MaxBatch, cfg.Now),
		cfg:       cfg,
		// Workers take about a second to slow down, so the signal must come long before orders are refused. A smaller margin also
		// signals under an ordinary load, even if the batch's own wait is left out of the latency.
		pressure: pressure.NewDetector(cfg.Target * 2 / 5),
	}
	s.batches = groupcommit.New(ctx, cfg.Batch, s.flush)
	return s
}

// flush commits a batch, reports its duration to admission control, and frees its places there.
func (s *Service) flush(ctx context.Context, orders []order) ([]Answer, error) {
	answers, err := s.commit(ctx, orders)
	if changedMeanwhile(err) {
		answers, err = s.commit(ctx, orders)
	}
	s.Admission.Flushed(len(orders), orders[0].admitted)
	if now := s.cfg.Now(); err == nil {
		s.pressure.Observe(now, len(orders), now.Sub(orders[0].admitted))
	}
	if err != nil && len(orders) > 1 && txn.IsPermanent(err) {
		return nil, err // The batch is split and flushed again, so its orders keep their places.
	}
	for i := range orders {
		s.Admission.Leave(orders[i].CallerID)
	}
	return answers, err
}

// changedMeanwhile reports whether a batch failed because, during its insert, one of its orders was stopped or the original of one
// was archived. The next try sees that change.
func changedMeanwhile(err error) bool {
	refused, ok := errors.AsType[*pgconn.PgError](err)
	return ok && (refused.ConstraintName == "label_intents_not_archived" || refused.ConstraintName == "label_intents_not_stopped")
}

// MayBeLost reports whether a recovery would concern the submission, were it accepted now.
func (s *Service) MayBeLost(ctx context.Context, sub Submission) (bool, error) {
	return sub.forRecovery().MayBeLost(ctx, s.cfg.Txn.DB)
}

// QueueDepth returns the number of submissions that wait for a group commit.
func (s *Service) QueueDepth() int { return s.batches.Depth() }

// Close commits the queued submissions and stops.
func (s *Service) Close(ctx context.Context) error { return s.batches.Close(ctx) }
