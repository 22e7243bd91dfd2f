// Package outbox buys each accepted label once and keeps its response. It is the core of the API and the worker. To order
// labels from a running Waybill, use [waybill/client] instead.
//
// [New] connects the packages below this one to a migrated database. Each field of an [Outbox] is one of those packages'
// services, and its New methods return the River workers. Package accept is the API's side of a purchase, and package
// purchase is the worker's side.
//
// The lease, the transactions and the dispatcher are under outbox/internal, so no code outside this folder can take a lease,
// record a call or store its result. docs/contributors/architecture.md follows one purchase through the packages.
package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/internal/connlimit"
	"waybill/internal/groupcommit"
	"waybill/internal/monitor"
	"waybill/internal/notify"
	"waybill/outbox/accept"
	"waybill/outbox/accountstate"
	"waybill/outbox/fetch"
	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/intent"
	"waybill/outbox/internal/txn"
	"waybill/outbox/internal/waiters"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/maintenance"
	"waybill/outbox/manifest"
	"waybill/outbox/purchase"
	"waybill/outbox/query"
	"waybill/outbox/revise"
	"waybill/outbox/settle"
	"waybill/outbox/stop"
	"waybill/outbox/tracking"
	"waybill/storage/document"
	"waybill/storage/lineage"
)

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

	// Listen makes [accept.Waiter] use Postgres notifications as well as polling. Leave it false behind a pooler in
	// transaction mode.
	Listen bool

	// Poll is how often waiting requests are looked up without a notification; default 1 s. Without Listen, they are
	// looked up as much as 20 times as often.
	Poll time.Duration

	// MaxBatch (default 256) limits the items in one group commit, Queue (8192) the items that wait for one, and Flushers
	// (2) the concurrent commits of each step.
	MaxBatch, Queue, Flushers int

	// AcceptWait is how long a submission should wait for its commit. One that would wait longer is refused
	// with [accept.ErrOverloaded]. Default 200 ms.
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

	Policy  machine.Policy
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

	Orders      *accept.Service
	Waiter      *accept.Waiter
	Purchases   *purchase.Service
	Documents   *fetch.Store
	Revisions   revise.Service
	Stops       stop.Service
	Unused      tracking.Report
	Settlements settle.Service
	Accounts    accountstate.Store
	Maintenance *maintenance.Service

	db         *pgxpool.Pool
	river      *river.Client[pgx.Tx]
	cfg        Config
	txn        txn.Runner
	leases     jobs.Leases
	intents    *intent.Store
	dispatcher *dispatch.Dispatcher
	lineage    *lineage.Monitor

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
	o.Reader = query.NewReader(db, o.scans)
	o.Revisions = revise.NewService(o.txn, inserter, o.changes, o.Reader)
	o.Stops = stop.Service{Txn: o.txn, Conns: o.changes, Cancel: o.Cancel}
	o.Unused = tracking.NewReport(o.txn, inserter, o.scans, o.changes)
	o.Accounts = accountstate.Store{DB: db}
	o.Maintenance = maintenance.New(jobs.Requeuer{Txn: o.txn, Client: inserter, Leases: o.leases}, cfg.Metrics.maintenance, cfg.Now)
	store, _ := cfg.Objects.(lineage.Store)
	o.lineage = &lineage.Monitor{InTx: o.txn.InPlainTx, Witness: o.txn.Witness, Store: store, Declared: cfg.SynchronousStorage}
	o.Orders = accept.New(ctx, accept.Config{
		Txn: o.txn, River: inserter, Batch: o.batch("accept"), Checks: o.changes, Target: cfg.AcceptWait, Metrics: cfg.Metrics.accept, Now: cfg.Now,
	})
	o.Waiter = accept.NewWaiter(ctx, o.txn, o.batch("answer"), waiters.Config[accept.Answer]{DB: db, Logger: cfg.Logger, Listen: cfg.Listen, Poll: cfg.Poll})
	o.intents = intent.NewStore(ctx, intent.Config{
		Txn: o.txn, River: inserter, Leases: o.leases, KeyTTL: cfg.KeyTTL, Guard: o.queueRequireLineage, Batch: o.batch, Logger: cfg.Logger, Now: cfg.Now,
	})
	o.Settlements = settle.NewService(o.txn, inserter, o.changes, o.intents.ConcludeSettlement)
	faults := accountstate.Recorder{Store: o.Accounts, PauseAfter: cfg.PauseAfterUnreadable}
	o.dispatcher = dispatch.New(ctx, dispatch.Config{
		Txn: o.txn, River: inserter, Batch: o.serialBatch("account"), Faults: faults, Logger: cfg.Logger, Now: cfg.Now,
		Refresh: cfg.AccountRefresh, Suspended: o.lineage.Lost, Manual: cfg.ManualDispatch, MinBulkRate: cfg.MinBulkRate,
		Down: cfg.Metrics.breakerOpen, ServiceRefused: cfg.Metrics.serviceRefused,
	})
	storing := o.batch("document")
	storing.MaxWeight = intent.MaxDocumentBytes
	o.Documents = fetch.NewStore(ctx, fetch.Config{
		Txn: o.txn, Files: document.NewStore(db, cfg.Objects, cfg.Now), Batch: storing, Logger: cfg.Logger, Fallbacks: cfg.Metrics.documentFallbacks,
	})
	o.Purchases = purchase.New(ctx, purchase.Config{
		Txn: o.txn, Intents: o.intents, Dispatcher: o.dispatcher, Documents: o.Documents, Faults: faults, Leases: o.leases, Policy: cfg.Policy,
		Lineage: o.lineage, Inert: o.Inert, Batch: o.serialBatch(routeStep), Logger: cfg.Logger, Metrics: cfg.Metrics.purchase, Now: cfg.Now,
	})
	cfg.Metrics.watch(o)
	o.stopWitnessing = o.startWitnessing(ctx)
	return o, nil
}

// Manifests returns the service for the manifests of the given accounts, which are normally a *catalog.Catalog.
func (o *Outbox) Manifests(carriers manifest.Carriers) *manifest.Service {
	return manifest.NewService(o.txn, o.river, o.scans, carriers)
}

// Close commits all queued work and stops. Requests that are waiting get their intent's current result.
func (o *Outbox) Close(ctx context.Context) error {
	defer o.stopWitnessing(ctx)
	defer o.txn.Notifier.Wait()
	o.Waiter.Hub.Close()
	return errors.Join(
		o.Orders.Close(ctx),
		o.Purchases.Close(ctx),
		o.intents.Close(ctx),
		o.dispatcher.Close(ctx),
		o.Documents.Close(ctx),
		o.Waiter.Close(ctx),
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
