// Package dispatch decides when work may use a carrier account. Every request to a carrier passes
// through it. The decisions are in package policy; this package keeps their state in Postgres.
//
// Work that may go gets a [Permit]. Other work is parked: its River job is replaced by a ticket, which
// costs nothing until a round of the [Dispatcher] releases it as a new job. An account's decisions are
// made in a [Session], under the lock of its row in dispatch_accounts.
//
// That lock is taken after any idempotency keys. Budget is taken in its own commit before the claim, so the wait for a
// request slot precedes the record of the call, and the account's lock never delays a claim. Slots are evenly spaced,
// because carriers also limit periods shorter than a minute. A reservation is settled from the intent's row, so dead
// workers and settlements need no extra step.
//
// Parked work has no job, because nothing would recover one that is stranded in River's state pending, and River could
// apply the result of the parking run to the next run. A round runs when a timer or a response frees capacity, and at least
// once a second. It also wakes a ticket at its wake_at, for a deadline or a cancellation, and when another choice of its
// route becomes better. A round in which nothing can change takes no lock and writes nothing. To choose what goes next, a round
// compares the oldest ticket of each priority and caller, so a packer's order overtakes a wave.
//
// Design decisions:
//
//   - All purchases start in one queue, with a share of workers per carrier. Overflow is parked and released into the carrier's own
//     queue, so a hanging carrier delays no other. With one carrier, released orders go to the front of the shared queue; behind a
//     backlog, their permits would stay unused.
//   - Purchases yield to accepting by fetching fewer jobs. Without any limit, a peak on two cores has about half of its orders refused.
//     Parking the jobs would cost more writes than it saves. The signal is a sequence, which takes no lock and leaves no dead rows.
package dispatch

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/internal/columns"
	"waybill/internal/groupcommit"
	"waybill/internal/loop"
	"waybill/internal/monitor"
	"waybill/internal/position"
	"waybill/outbox/accountstate"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/txn"
)

// Account is this process's configuration of a carrier account.
type Account struct {
	Name string

	// RequestsPerMinute applies to all processes together, and RatePerSecond to the purchases of each
	// worker. Zero means no limit.
	RequestsPerMinute, RatePerSecond float64

	// DoubtBudget is [policy.Account.DoubtBudget].
	DoubtBudget int

	// Probe is nil unless this process serves the account.
	Probe Probe

	// These are copied to [policy.Account].
	Resolves      bool
	QuietPeriod   time.Duration
	Configuration string

	// Lease is how long a permit counts if its worker dies.
	Lease time.Duration

	// Queue is the River queue of released purchases.
	Queue string
}

func namesOf(accounts []Account) []string {
	return columns.Values(accounts, func(a *Account) string { return a.Name })
}

func (a Account) spacing() time.Duration {
	return policy.Limits{RequestsPerMinute: a.RequestsPerMinute}.Spacing()
}

// Config configures a Dispatcher. All fields but Manual and MinBulkRate are required.
type Config struct {
	Txn    txn.Runner
	River  *river.Client[pgx.Tx]
	Batch  groupcommit.Config
	Faults accountstate.Recorder
	Logger *zap.Logger
	Now    func() time.Time

	// Down and ServiceRefused are set for each served account in each round.
	Down, ServiceRefused *monitor.Gauge

	// Refresh is how long an account's state is cached for work that needs no budget.
	Refresh time.Duration

	// Suspended reports whether all parked work must stay parked.
	Suspended func() bool

	// Manual leaves it to the caller to run each [Dispatcher.Round] and [Dispatcher.Advance].
	Manual bool

	// MinBulkRate is [policy.Yield.Minimum]. If it is 0, bulk purchases never give way.
	MinBulkRate int
}

// Dispatcher is one process's access to the accounts. Any number may share a database.
type Dispatcher struct {
	cfg     Config
	changes *groupcommit.Batcher[change, struct{}]
	intake  intake

	// workers is the number of live workers, which multiplies Account.RatePerSecond.
	workers atomic.Int64

	tickets *position.Tracker[lane]
	flights *position.Tracker[flightLane]

	// start begins the rounds, track begins to follow the positions, and stop ends both. nudged asks for a round soon.
	start, track, stop func()
	running            sync.WaitGroup
	nudged             loop.Signal

	mu     sync.Mutex
	served map[string]Account
	views  map[string]*view
}

// New returns a Dispatcher whose transactions run on ctx. End it with Close.
func New(ctx context.Context, cfg Config) *Dispatcher {
	d := &Dispatcher{cfg: cfg, nudged: loop.NewSignal(), served: map[string]Account{}, views: map[string]*view{}}
	d.changes = groupcommit.New(ctx, cfg.Batch, d.applyAll)
	d.intake.yield.Minimum, d.intake.queues = float64(cfg.MinBulkRate), map[string]*queueIntake{}
	d.workers.Store(1)
	ctx, d.stop = context.WithCancel(ctx)
	d.tickets, d.flights = position.New(cfg.Txn.DB, d.ticketQueue(), cfg.Now), position.New(cfg.Txn.DB, d.flightQueue(), cfg.Now)
	d.start = sync.OnceFunc(func() {
		d.running.Go(func() { d.run(ctx) })
		d.running.Go(func() { d.sumSpend(ctx) })
	})
	d.track = sync.OnceFunc(func() {
		if !cfg.Manual && ctx.Err() == nil {
			d.running.Go(func() { d.tickets.Run(ctx, cfg.Logger) })
			d.running.Go(func() { d.flights.Run(ctx, cfg.Logger) })
		}
	})
	return d
}

// Serve makes this process release the parked work of the accounts, and starts its rounds.
func (d *Dispatcher) Serve(accounts ...Account) {
	d.mu.Lock()
	for _, a := range accounts {
		d.served[a.Name] = a
	}
	d.mu.Unlock()
	if !d.cfg.Manual {
		d.start()
	}
}

// Advance moves the positions of a Manual dispatcher.
func (d *Dispatcher) Advance(ctx context.Context) error {
	return errors.Join(d.tickets.Advance(ctx), d.flights.Advance(ctx))
}

// Close ends the rounds and commits the queued changes.
func (d *Dispatcher) Close(ctx context.Context) error {
	d.stop()
	d.track() // It starts nothing any more, and a call that is still starting returns first.
	d.running.Wait()
	return d.changes.Close(ctx)
}

func (d *Dispatcher) servedAccounts() []Account {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Collect(maps.Values(d.served))
}

// usedAccounts returns the names of the accounts that this process has read.
func (d *Dispatcher) usedAccounts() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Collect(maps.Keys(d.views))
}

func (d *Dispatcher) serves(name string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, ok := d.served[name]
	return ok
}

// Nudge asks for a round soon. Call it after parking work.
func (d *Dispatcher) Nudge() { d.nudged.Raise() }

// staleRefusal is the multiple of Config.Refresh that covers the time between two idle rounds, each of which reads the state.
const staleRefusal = 5

// Unmetered returns a permit if the account's cached state lets work with this need go without any
// budget, or with a credit. Otherwise it returns nil, and the work must ask in a Session.
func (d *Dispatcher) Unmetered(ctx context.Context, a Account, need policy.Need) (*Permit, error) {
	if a.RequestsPerMinute > 0 || need.Buys() && a.RatePerSecond > 0 {
		return nil, nil
	}
	v, now := d.view(a.Name), d.cfg.Now()
	// The latest state says which rule to try. It may be a little old, because a Session reads the account anyway.
	latest := v.latest.Load()
	free := latest == nil || latest.Unmetered(need, latest.clock(now))
	credited := !free && need.Buys() && v.credits.take(now, a.creditLife())
	if !free && !credited && now.Sub(latest.readAt) < staleRefusal*d.cfg.Refresh {
		return nil, nil
	}
	if credited && !latest.Unlimited(need, latest.clock(now)) {
		v.invalidate() // An account that is not busy can afford a read per purchase, so a pause applies at once.
	}
	s, err := d.cached(ctx, a)
	if err != nil {
		return nil, err
	}
	if now := s.clock(d.cfg.Now()); !s.Unmetered(need, now) && (!credited || !s.Replaces(now)) {
		return nil, nil
	}
	return &Permit{d: d, account: a, granted: d.cfg.Now(), Purchase: need.Buys(), unchecked: s}, nil
}

// Permit returns a permit for a job that needs one account, or nil. A job that must wait is parked for up
// to patience, if that is positive.
func (d *Dispatcher) Permit(ctx context.Context, a Account, t Ticket, patience time.Duration) (permit *Permit, err error) {
	if permit, err = d.Unmetered(ctx, a, t.Need); permit != nil || err != nil {
		return permit, err
	}
	err = d.apply(ctx, change{account: a, key: &t.Key, apply: func(s *Session) {
		if permit = s.Ask(a.Name, t); permit == nil && patience > 0 {
			t.WakeAt = s.accounts[a.Name].now.Add(patience)
			s.Park(a.Name, t)
		}
	}})
	if err == nil && permit == nil {
		d.Nudge()
	}
	return permit, err
}

// change is a step in a session that needs no other lock. It runs again if its transaction does.
type change struct {
	account Account
	key     *Key // Names the work whose released permit the change may take.
	apply   func(*Session)
}

// apply outlives its context, because the change writes to its caller's variables.
func (d *Dispatcher) apply(ctx context.Context, c change) error {
	_, err := d.changes.Do(context.WithoutCancel(ctx), c)
	return err
}

func (d *Dispatcher) applyAll(ctx context.Context, changes []change) ([]struct{}, error) {
	accounts := columns.Values(changes, func(c *change) Account { return c.account })
	var keys []Key
	for _, c := range changes {
		if c.key != nil {
			keys = append(keys, *c.key)
		}
	}
	return make([]struct{}, len(changes)), d.cfg.Txn.ForBatches().InTx(ctx, "account", func(ctx context.Context, tx pgx.Tx) error {
		s, err := d.Begin(ctx, tx, accounts, keys)
		if err != nil {
			return err
		}
		for _, c := range changes {
			c.apply(s)
		}
		return s.Write(ctx, tx)
	})
}
