// Package purchase is the worker's side of the outbox. It takes a purchase job through four steps: claim the intent,
// record the call, call the carrier, and complete the intent. Start reading at [Worker.Work].
//
// Package dispatch decides when a request may go, package machine whether it is safe, and package intent stores
// each step. No transaction is open while a carrier is called, and no carrier is known by name.
//
// Design decisions:
//
//   - A batch waits by urgency. Most of a transaction's cost does not depend on its size, so bulk purchases wait up to 100 ms to share
//     one. A packer's order ends that wait, and so does a blind account's label, which a crash would lose.
//   - When a lookup proves that nothing was sold, the worker buys under the same lease. If the account has no budget for that, the call
//     is closed first, so that the proof cannot go stale in the queue.
package purchase

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"waybill/internal/groupcommit"
	"waybill/internal/monitor"
	"waybill/outbox/accountstate"
	"waybill/outbox/fetch"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/recovery"
	"waybill/storage/lineage"
)

// Config holds what the workers of one process share. All fields are required.
type Config struct {
	Txn        txn.Runner
	Intents    *intent.Store
	Dispatcher *dispatch.Dispatcher
	Documents  *fetch.Store
	Faults     accountstate.Recorder
	Leases     jobs.Leases
	Policy     machine.Policy

	// Lineage says whether commits may have been lost. Inert is true while nothing outside the database may be changed.
	Lineage *lineage.Monitor
	Inert   func() bool

	// Batch configures the group commit in which jobs ask the dispatcher.
	Batch groupcommit.Config

	Logger  *zap.Logger
	Metrics *Metrics
	Now     func() time.Time
}

// Service makes the workers of one process, and asks the dispatcher for them.
type Service struct {
	// Searches is true if this process works search jobs.
	Searches atomic.Bool

	// Planner is set if this process works a recovery's checks.
	Planner atomic.Pointer[recovery.Planner]

	// proofs holds the latest result of each [proof], so that one request serves all orders.
	proofs sync.Map

	// unanswered reports the accounts whose questions fail.
	unanswered *monitor.Log

	cfg     Config
	routing *groupcommit.Batcher[routeRequest, routed]
}

// New starts a Service whose transactions run on ctx.
func New(ctx context.Context, cfg Config) *Service {
	s := &Service{cfg: cfg, unanswered: monitor.NewLog(cfg.Logger.Named("buyer"),
		"an account cannot be asked for lost labels, so orders may be bought without that check; if a backup was restored, begin a recovery",
		"the account can be asked for lost labels again")}
	s.routing = groupcommit.New(ctx, cfg.Batch, s.routeBatch)
	return s
}

// QueueDepth returns the number of jobs that wait to ask the dispatcher.
func (s *Service) QueueDepth() int { return s.routing.Depth() }

// Close decides for the queued jobs and stops.
func (s *Service) Close(ctx context.Context) error { return s.routing.Close(ctx) }
