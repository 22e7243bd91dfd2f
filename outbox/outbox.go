// Package outbox buys each accepted label once and keeps its response. It never holds a transaction
// across a carrier call and knows no carrier by name.
//
// A purchase passes through accept.go, buyer.go, admit.go, claim.go, attempt.go and complete.go.
// internal/dispatch decides when it may go, and internal/machine whether it is safe.
// Every transaction keeps two rules:
//
//   - An unfinished intent changes only under the row lock of its idempotency key. The key's lease
//     token says which attempt may store a result.
//   - A purchase call is committed as open before it is sent, and only a known outcome closes it.
package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/document"
	"waybill/internal/operations/lineage"
	"waybill/internal/platform/groupcommit"
	"waybill/internal/platform/pressure"
	"waybill/outbox/internal/accountstate"
	"waybill/outbox/internal/admission"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/fetch"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/query"
	"waybill/outbox/internal/recovery"
	"waybill/outbox/internal/settle"
	"waybill/outbox/internal/txn"
	"waybill/outbox/internal/waiters"
)

// Errors that a caller may act on. Everything else is internal.
var (
	// ErrOverloaded: more comes than is committed. Nothing was stored; the same request may come again.
	ErrOverloaded = errors.New("outbox is overloaded")

	// ErrUnavailable: the database is away, or the outcome of a commit could not be learned in
	// time. Repeating with the same key tells the truth.
	ErrUnavailable = txn.ErrUnavailable

	// ErrNotFound: no such row, or another caller's.
	ErrNotFound = txn.ErrNotFound
)

// Passes reports whether a Postgres error is temporary, so that the request may be retried.
func Passes(refused *pgconn.PgError) bool { return txn.Retryable(refused) }

// Config of an Outbox. Zero values take the defaults; Now, Logger and Metrics are required.
type Config struct {
	// KeyTTL is how long a completed idempotency key is kept; default 24 h.
	KeyTTL time.Duration

	// Lease is how long one attempt may act on an intent unless Leases says otherwise;
	// default 30 s.
	Lease time.Duration

	// Leases holds the lease of carriers that need another one, by carrier name.
	Leases map[string]time.Duration

	// Patience bounds how long an event is tried again while the database is away or a commit's
	// outcome is unknown; default 2 s.
	Patience time.Duration

	// Listen is false where the connection cannot hold a session (a transaction pooler): results
	// are then found by polling alone.
	Listen bool

	// Poll is how often waiting requests are looked up without a notification; default 1 s.
	Poll time.Duration

	// MaxBatch, Queue and Flushers size the group commits; see groupcommit.Config.
	MaxBatch, Queue, Flushers int

	// AcceptWait is how long a submission should wait for its commit. What would wait longer is refused
	// with ErrOverloaded. Default 200 ms.
	AcceptWait time.Duration

	// AccountRefresh is how long a worker caches the state of an account; default 250 ms.
	AccountRefresh time.Duration

	// PauseAfterUnreadable is the number of consecutive unreadable success responses that pauses an
	// account; default 5.
	PauseAfterUnreadable int

	// DetectLostCommits allows purchases only on a server that [Outbox.CheckCommits] has verified. The
	// program must then call that method about once a second.
	DetectLostCommits bool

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

// Outbox owns the intents of one database. Make it with New, end it with Close.
type Outbox struct {
	// Reader provides the methods that read and list intents and labels.
	*query.Reader

	db     *pgxpool.Pool
	river  *river.Client[pgx.Tx]
	cfg    Config
	txn    txn.Runner
	leases jobs.Leases

	acceptor    acceptor
	completer   completer
	settlements settle.Service
	documents   *fetch.Store

	admission   *admission.Controller
	accepting   *groupcommit.Batcher[acceptItem, Answer]
	admitting   *groupcommit.Batcher[admitItem, admitted]
	claiming    *groupcommit.Batcher[claimItem, *claimed]
	journalling *groupcommit.Batcher[*callItem, bool]
	completing  *groupcommit.Batcher[completeItem, completion]
	answering   *groupcommit.Batcher[uuid.UUID, Answer]
	hub         *waiters.Hub[Answer]
	lineage     *lineage.Monitor
	dispatcher  *dispatch.Dispatcher
	faults      accountstate.Recorder
	searching   atomic.Bool                      // set by NewSearcher
	planner     atomic.Pointer[recovery.Planner] // set by NewChecker
	changes     *admission.ConnLimiter           // of their own: a list may take seconds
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
	conns := db.Config().MaxConns
	o := &Outbox{
		db: db, river: inserter, cfg: cfg,
		txn:     txn.Runner{DB: db, Patience: cfg.Patience},
		leases:  jobs.Leases{Default: cfg.Lease, ByCarrier: cfg.Leases},
		Reader:  query.NewReader(db),
		changes: admission.NewConnLimiter(conns / 2),
	}
	o.lineage = lineage.New(o.txn.InPlainTx)
	cfg.Metrics.watchLineage(o.lineage)
	o.admission = admission.New(cfg.AcceptWait, cfg.Queue+cfg.Flushers*cfg.MaxBatch, cfg.Now)
	// Workers take about a second to slow down, so the signal must come long before orders are refused.
	detector := pressure.NewDetector(cfg.AcceptWait / 4)
	o.acceptor = acceptor{txn: o.txn, river: inserter, admission: o.admission, pressure: detector, now: cfg.Now}
	o.completer = completer{txn: o.txn, river: inserter, keyTTL: cfg.KeyTTL}
	o.settlements = settle.Service{Txn: o.txn, River: inserter, Conns: o.changes, Complete: o.completer.completeSettlement}
	o.accepting = groupcommit.New(ctx, o.batch("accept"), o.acceptor.acceptAdmitted)
	o.faults = accountstate.Recorder{Store: o.Accounts(), PauseAfter: cfg.PauseAfterUnreadable}
	o.dispatcher = dispatch.New(ctx, dispatch.Config{
		Txn: o.txn, River: inserter, Batch: o.serialBatch("account"), Faults: o.faults, Logger: cfg.Logger, Now: cfg.Now,
		Refresh: cfg.AccountRefresh, Suspended: o.lineage.Lost, Manual: cfg.ManualDispatch,
	})
	o.admitting = groupcommit.New(ctx, o.serialBatch("admit"), o.admitAll)
	o.claiming = groupcommit.New(ctx, o.batch("claim"), o.claimAll)
	o.journalling = groupcommit.New(ctx, o.batch("journal"), o.journalAll)
	completing := o.batch("complete")
	completing.MaxWeight = maxDocumentBytes
	o.completing = groupcommit.NewWeighed(ctx, completing, documentBytes, o.completer.completeAll)
	storing := o.batch("document")
	storing.MaxWeight = maxDocumentBytes
	o.documents = fetch.NewStore(ctx, fetch.Config{
		Txn: o.txn, Files: document.NewStore(db, cfg.Objects, cfg.Now), Batch: storing, Logger: cfg.Logger, Fallbacks: cfg.Metrics.fallbacks,
	})
	o.answering = groupcommit.New(ctx, o.batch("answer"), o.answerAll)
	o.hub = waiters.New(ctx, waiters.Config[Answer]{
		DB: db, Logger: cfg.Logger, Listen: cfg.Listen, Poll: cfg.Poll, Read: o.answerAll, Ended: Answer.ended,
	})
	cfg.Metrics.watchAdmission(o.admission)
	cfg.Metrics.watchQueues(map[string]func() int{
		"accept":   o.accepting.Depth,
		"admit":    o.admitting.Depth,
		"claim":    o.claiming.Depth,
		"journal":  o.journalling.Depth,
		"complete": o.completing.Depth,
		"answer":   o.answering.Depth,
	})
	return o, nil
}

// Close carries out everything that was taken and stops. Callers still waiting get their answer.
func (o *Outbox) Close(ctx context.Context) error {
	o.hub.Close()
	return errors.Join(
		o.accepting.Close(ctx),
		o.admitting.Close(ctx),
		o.claiming.Close(ctx),
		o.journalling.Close(ctx),
		o.completing.Close(ctx),
		o.dispatcher.Close(ctx),
		o.documents.Close(ctx),
		o.answering.Close(ctx),
	)
}

// gather is the longest time that a batch waits for more items under load. A longer wait would save
// CPU time but starve a worker with few slots.
const gather = 40 * time.Millisecond

func (o *Outbox) batch(step string) groupcommit.Config {
	return groupcommit.Config{
		MaxBatch: o.cfg.MaxBatch,
		Queue:    o.cfg.Queue,
		Flushers: o.cfg.Flushers,
		Gather:   gather,
		Splits:   txn.IsPermanent,
		Observe:  func(n int) { o.cfg.Metrics.batchSize.WithLabelValues(step).Observe(float64(n)) },
	}
}

// serialBatch configures a step that holds its accounts' locks until it has committed. A second transaction
// would only split the batch, and add a commit to the wait of every worker that needs those locks.
func (o *Outbox) serialBatch(step string) groupcommit.Config {
	cfg := o.batch(step)
	cfg.Flushers = 1
	return cfg
}
