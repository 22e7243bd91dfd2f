// Package outbox buys each accepted label once and keeps its response. It is the core of the API and the worker. To order
// labels from a running Waybill, use [waybill/client] instead.
//
// # Usage
//
// [New] starts an [Outbox] on a migrated database. Its methods fall into these groups:
//
//   - Ordering: [Outbox.Accept] stores a [Submission] as an [Intent], [Outbox.Wait] waits for its result, and
//     [Outbox.Cancel] withdraws it.
//   - Buying: [Outbox.NewBuyer] returns the River worker that calls the carriers. The other New methods return the workers
//     for voids, documents, searches, manifests, tracking and recoveries.
//   - Labels: [Outbox.Document] returns the file to print, and [Outbox.Revise] changes or voids a label. The methods that
//     read and list come from [query.Reader].
//   - Operations: [Outbox.Settle] ends a manual review, [Outbox.Accounts] pauses accounts, and [Outbox.BeginRecovery]
//     protects orders after a restore.
//   - Maintenance: a worker calls [Outbox.RequeueOrphans] and [Outbox.SweepKeys] periodically.
//
// # Aliases
//
// Most types are aliases of types under outbox/internal. To see all fields and methods of one, look up its target:
//
//	go doc waybill/outbox/internal/accept.Submission
//
// docs/contributors/architecture.md follows one purchase through those packages.
package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/document"
	"waybill/internal/operations/lineage"
	"waybill/internal/platform/connlimit"
	"waybill/internal/platform/eventqueue"
	"waybill/internal/platform/groupcommit"
	"waybill/internal/platform/monitor"
	"waybill/internal/platform/notify"
	"waybill/internal/platform/position"
	"waybill/outbox/internal/accept"
	"waybill/outbox/internal/accountstate"
	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/fetch"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/maintenance"
	"waybill/outbox/internal/purchase"
	"waybill/outbox/internal/query"
	"waybill/outbox/internal/recovery"
	"waybill/outbox/internal/settle"
	"waybill/outbox/internal/txn"
	"waybill/outbox/internal/waiters"
)

// Errors that a caller may act on. Everything else is internal.
var (
	// ErrOverloaded means that orders arrive faster than they commit. Nothing was stored, and the request may be repeated.
	ErrOverloaded = accept.ErrOverloaded

	// ErrUnavailable means that the database is unreachable, or that the outcome of a commit is unknown. A repeat
	// with the same key returns the actual result.
	ErrUnavailable = txn.ErrUnavailable

	// ErrNotFound means that a row does not exist or belongs to another caller.
	ErrNotFound = txn.ErrNotFound
)

// Passes reports whether a Postgres error is temporary, so that the request may be retried.
func Passes(refused *pgconn.PgError) bool { return txn.Retryable(refused) }

// Config configures an [Outbox]. Now, Logger and Metrics are required. Other zero values take the defaults.
type Config struct {
	// KeyTTL is how long a completed idempotency key is kept; default 24 h.
	KeyTTL time.Duration

	// Lease is how long one attempt may act on an intent unless Leases says otherwise;
	// default 30 s.
	Lease time.Duration

	// Leases holds the lease of carriers that need another one, by carrier name.
	Leases map[string]time.Duration

	// Patience bounds how long a transaction is retried while the database is unreachable or a
	// commit's outcome is unknown; default 2 s.
	Patience time.Duration

	// Listen makes [Outbox.Wait] use Postgres notifications as well as polling. Leave it false behind a pooler in
	// transaction mode.
	Listen bool

	// Poll is how often waiting requests are looked up without a notification; default 1 s. Without Listen, they are
	// looked up as much as 20 times as often.
	Poll time.Duration

	// MaxBatch (default 256) limits the items in one group commit, Queue (8192) the items that wait for one, and Flushers
	// (2) the concurrent commits of each step.
	MaxBatch, Queue, Flushers int

	// AcceptWait is how long a submission should wait for its commit. One that would wait longer is refused
	// with ErrOverloaded. Default 200 ms.
	AcceptWait time.Duration

	// MinBulkRate makes bulk purchases give way while an API is slow to accept orders, down to this many per second.
	// The program must then fetch its jobs through [Outbox.FetchJobs]. By default, they never give way.
	MinBulkRate int

	// AccountRefresh is how long a worker caches the state of an account; default 250 ms.
	AccountRefresh time.Duration

	// PauseAfterUnreadable is the number of consecutive unreadable success responses that pauses an
	// account; default 5.
	PauseAfterUnreadable int

	// DetectLostCommits allows purchases only on a server that [Outbox.CheckCommits] has verified. The
	// program must then call that method about once a second.
	DetectLostCommits bool

	// WitnessCommits makes a process that never calls CheckCommits, such as an API, commit a heartbeat every second.
	// After a failover, the process then tells the workers whether its commits have survived.
	WitnessCommits bool

	// SynchronousStorage declares that the database keeps every acknowledged commit through a failover.
	// CheckCommits then accepts a failover that no process has witnessed.
	SynchronousStorage bool

	// ManualDispatch stops the workers from releasing parked work in the background. The program must then
	// call [Outbox.Dispatch]. It is meant for tests.
	ManualDispatch bool

	// Objects stores documents outside Postgres; default none.
	Objects document.ObjectStore

	Policy  Policy
	Logger  *zap.Logger
	Metrics *Metrics
	Now     func() time.Time
}

func (c Config) withDefaults() Config {
	c.KeyTTL = cmp.Or(c.KeyTTL, 24*time.Hour)
	c.Lease = cmp.Or(c.Lease, 30*time.Second)
	c.Patience = cmp.Or(c.Patience, 2*time.Second)
	c.Poll = cmp.Or(c.Poll, time.Second)
	c.MaxBatch = cmp.Or(c.MaxBatch, 256)
	c.Queue = cmp.Or(c.Queue, 8192)
	c.Flushers = cmp.Or(c.Flushers, 2)
	c.AcceptWait = cmp.Or(c.AcceptWait, 200*time.Millisecond)
	c.AccountRefresh = cmp.Or(c.AccountRefresh, 250*time.Millisecond)
	c.PauseAfterUnreadable = cmp.Or(c.PauseAfterUnreadable, 5)
	c.Policy = c.Policy.WithDefaults()
	return c
}

// Outbox manages the intents of one database. Create it with [New], and stop it with [Outbox.Close].
type Outbox struct {
	// Reader provides the methods that read and list intents and labels.
	*query.Reader

	db     *pgxpool.Pool
	river  *river.Client[pgx.Tx]
	cfg    Config
	txn    txn.Runner
	leases jobs.Leases

	accept      *accept.Service
	waiter      *accept.Waiter
	intents     *intent.Store
	purchases   *purchase.Service
	dispatcher  *dispatch.Dispatcher
	documents   *fetch.Store
	settlements settle.Service
	lineage     *lineage.Monitor
	planner     atomic.Pointer[recovery.Planner] // set by NewChecker

	// These serve RequeueEvents, and the tasks that delete what has expired.
	eventPositions  *position.Tracker[eventqueue.Lane]
	expiryPositions maintenance.Positions

	// scans limits the connections of lists and manifests, which may take seconds. Changes never wait for them.
	scans, changes *admission.ConnLimiter

	stopWitnessing func(context.Context)
}

// New starts an Outbox on a migrated database. Transactions run on ctx, so it must outlive the
// signal to stop.
func New(ctx context.Context, db *pgxpool.Pool, cfg Config) (*Outbox, error) {
	cfg = cfg.withDefaults()
	if cfg.Now == nil || cfg.Logger == nil || cfg.Metrics == nil {
		return nil, errors.New("outbox: Config.Now, Logger and Metrics are required")
	}
	inserter, err := jobs.NewInserter(db, cfg.Logger)
	if err != nil {
		return nil, fmt.Errorf("making the job inserter: %w", err)
	}
	conns := connlimit.Of(db)
	o := &Outbox{
		db: db, river: inserter, cfg: cfg,
		txn:     txn.Runner{DB: db, Patience: cfg.Patience, Witness: new(lineage.Witness)},
		leases:  jobs.Leases{Default: cfg.Lease, ByCarrier: cfg.Leases},
		scans:   &admission.ConnLimiter{Pool: conns, Class: connlimit.Slow},
		changes: &admission.ConnLimiter{Pool: conns, Class: connlimit.Short},
	}
	o.txn.Log = monitor.NewLog(cfg.Logger, "orders cannot be updated in Postgres; run waybill doctor", "orders can be updated again")
	o.txn.Notifier = &notify.Sender{
		DB: db, Log: monitor.NewLog(cfg.Logger, "Postgres refuses notifications, so each order takes up to two seconds longer", "notifications can be sent again"),
	}
	o.eventPositions, o.expiryPositions = position.New(db, eventqueue.Queue, cfg.Now), maintenance.NewPositions(db, cfg.Now)
	o.Reader = query.NewReader(db, o.scans)
	store, _ := cfg.Objects.(lineage.Store)
	o.lineage = &lineage.Monitor{InTx: o.txn.InPlainTx, Witness: o.txn.Witness, Store: store, Declared: cfg.SynchronousStorage}
	o.accept = accept.New(ctx, accept.Config{
		Txn: o.txn, River: inserter, Batch: o.batch("accept"), Target: cfg.AcceptWait, Metrics: cfg.Metrics.accept, Now: cfg.Now,
	})
	o.waiter = accept.NewWaiter(ctx, o.txn, o.batch("answer"), waiters.Config[Answer]{DB: db, Logger: cfg.Logger, Listen: cfg.Listen, Poll: cfg.Poll})
	o.intents = intent.NewStore(ctx, intent.Config{
		Txn: o.txn, River: inserter, Leases: o.leases, KeyTTL: cfg.KeyTTL, Guard: o.queueRequireLineage, Batch: o.batch, Logger: cfg.Logger, Now: cfg.Now,
	})
	o.settlements = settle.Service{Txn: o.txn, River: inserter, Conns: o.changes, Complete: o.intents.ConcludeSettlement}
	faults := accountstate.Recorder{Store: o.Accounts(), PauseAfter: cfg.PauseAfterUnreadable}
	o.dispatcher = dispatch.New(ctx, dispatch.Config{
		Txn: o.txn, River: inserter, Batch: o.serialBatch("account"), Faults: faults, Logger: cfg.Logger, Now: cfg.Now,
		Refresh: cfg.AccountRefresh, Suspended: o.lineage.Lost, Manual: cfg.ManualDispatch, MinBulkRate: cfg.MinBulkRate, Down: cfg.Metrics.breakerOpen,
	})
	storing := o.batch("document")
	storing.MaxWeight = intent.MaxDocumentBytes
	o.documents = fetch.NewStore(ctx, fetch.Config{
		Txn: o.txn, Files: document.NewStore(db, cfg.Objects, cfg.Now), Batch: storing, Logger: cfg.Logger, Fallbacks: cfg.Metrics.documentFallbacks,
	})
	o.purchases = purchase.New(ctx, purchase.Config{
		Txn: o.txn, Intents: o.intents, Dispatcher: o.dispatcher, Documents: o.documents, Faults: faults, Leases: o.leases, Policy: cfg.Policy,
		Lineage: o.lineage, Inert: o.Inert, Batch: o.serialBatch(routeStep), Logger: cfg.Logger, Metrics: cfg.Metrics.purchase, Now: cfg.Now,
	})
	cfg.Metrics.watch(o)
	o.stopWitnessing = o.startWitnessing(ctx)
	return o, nil
}

// Close commits all queued work and stops. Requests that are waiting get their intent's current result.
func (o *Outbox) Close(ctx context.Context) error {
	defer o.stopWitnessing(ctx)
	defer o.txn.Notifier.Wait()
	o.waiter.Hub.Close()
	return errors.Join(
		o.accept.Close(ctx),
		o.purchases.Close(ctx),
		o.intents.Close(ctx),
		o.dispatcher.Close(ctx),
		o.documents.Close(ctx),
		o.waiter.Close(ctx),
	)
}

const (
	// gather is the longest time that a batch waits for more items under load. A longer wait would save
	// CPU time but starve a worker with few slots.
	gather = 40 * time.Millisecond

	// lightLoad is the number of items per second up to which no batch waits.
	lightLoad = 100

	// linger replaces gather, at any load, for the bulk purchases that hold nothing scarce while they wait.
	linger = 100 * time.Millisecond
)

func (o *Outbox) batch(step string) groupcommit.Config {
	return groupcommit.Config{
		MaxBatch:  o.cfg.MaxBatch,
		Queue:     o.cfg.Queue,
		Flushers:  o.cfg.Flushers,
		Gather:    gather,
		LightLoad: lightLoad,
		Linger:    linger,
		Splits:    txn.IsPermanent,
		Observe:   func(n int) { o.cfg.Metrics.batchSize.WithLabelValues(step).Observe(float64(n)) },
	}
}

// serialBatch configures a step that holds its accounts' locks until it has committed. A second transaction
// would only split the batch, and add a commit to the wait of every worker that needs those locks.
func (o *Outbox) serialBatch(step string) groupcommit.Config {
	cfg := o.batch(step)
	cfg.Flushers = 1
	return cfg
}
