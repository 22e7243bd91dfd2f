package dispatch

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/internal/bykey"
	"waybill/internal/columns"
	"waybill/internal/position"
	"waybill/outbox/accountstate"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/txn"
)

// state is an account as it was read from the database.
type state struct {
	policy.Account
	record

	config Account

	// now is the database's time of the reading, and readAt the process's.
	now, readAt time.Time

	// queues has the oldest ticket in each of the account's queues.
	queues []head

	// queuesOutdated is true if the stored queues remain from a snapshot that has ended.
	queuesOutdated bool

	// storedRequest is LastRequest as it was read.
	storedRequest time.Time

	// troubled is true if a sale would clear a fault, a throttle or a run of unreadable responses.
	troubled bool

	// faultEnded is [accountstate.FaultEndedSQL].
	faultEnded bool
}

// clock converts the process's time to the database's.
func (s *state) clock(local time.Time) time.Time { return s.now.Add(local.Sub(s.readAt)) }

// local converts the database's time to the process's.
func (s *state) local(t time.Time) time.Time { return s.readAt.Add(t.Sub(s.now)) }

// queueLoad reads the accounts into states.
func (d *Dispatcher) queueLoad(batch *pgx.Batch, accounts []Account, flights position.Positions[flightLane], states map[string]*state) {
	names := namesOf(accounts)
	for _, name := range names {
		d.view(name)
	}
	d.track()
	parked, queues := d.tickets.Positions(), map[string][]head{}
	queueReadQueues(batch, names, parked, func(l lane, since *time.Time) {
		if since != nil {
			queues[l.account] = append(queues[l.account], head{l, *since})
		}
	})
	ranges := flightRanges(names, flights)
	var n int
	var s state
	var memory storedMemory
	selected := columns.List{
		columns.Read("c.n", &n),
		columns.Read("a.paused_by IS NOT NULL", &s.Paused),
		columns.Read("coalesce(CASE WHEN a.fault_intent_id IS NULL THEN a.fault END, '')", &s.Fault), // One order's fault stops no other.
		columns.Read(accountstate.FaultEndedSQL, &s.faultEnded),
		columns.Read("a.trial_at", columns.ZeroIfNull(&s.FaultTrialAt)),
		columns.Read("a.throttled_at", columns.ZeroIfNull(&s.ThrottledSince)),
		columns.Read("a.throttled_until", columns.ZeroIfNull(&s.ThrottledUntil)),
		columns.Read("num_nonnulls(a.fault, a.fault_intent_id, a.throttled_at) > 0 OR coalesce(a.unreadable_run, 0) > 0", &s.troubled),
		columns.Read("coalesce(a.daily_limit_cents, 0)", &s.SpendLimit),
		columns.Read("CASE WHEN a.daily_limit_cents > 0 THEN "+accountstate.ChargedSQL+" ELSE 0 END", &s.Spent),
		columns.Read("CASE WHEN a.daily_limit_cents > 0 THEN (SELECT coalesce(sum(r.cents), 0)::bigint "+flyingReserved+") ELSE 0 END", &s.Reserved),
		columns.Read("(SELECT count(*) "+accountPermits+" AND p.purchase AND "+livePermit+")", &s.InFlight),
		columns.Read("(SELECT last_at "+slotRow("c.name")+")", columns.ZeroIfNull(&s.LastRequest)),
		columns.Read("coalesce((SELECT memory "+accountstate.DispatchRow("c.name")+"), '{}')", &memory),
		columns.Read("clock_timestamp()", &s.now),
	}
	batch.Queue(`
		SELECT `+selected.SQL()+`
		FROM `+ranges.NumberedAs("c")+`
		LEFT JOIN carrier_accounts AS a ON a.carrier = c.name`, ranges.Args()...,
	).Query(func(rows pgx.Rows) error {
		return selected.ForEach(rows, func() error {
			s.readAt = d.cfg.Now()
			s.Memory, s.record = memory.Memory, memory.record
			s.Forget(s.now)
			s.config, s.storedRequest = accounts[n-1], s.LastRequest
			s.setQueues(queues[s.config.Name], parked != nil)
			s.DoubtBudget, s.Resolves, s.Configuration = s.config.DoubtBudget, s.config.Resolves, s.config.Configuration
			s.QuietPeriod = s.config.QuietPeriod
			s.Limits = policy.Limits{
				RequestsPerMinute: s.config.RequestsPerMinute, PurchasesPerSecond: s.config.RatePerSecond * float64(d.workers.Load()),
			}
			states[s.config.Name] = new(s)
			s, memory = state{}, storedMemory{} // The next account must not share the maps and slices in Memory.
			return nil
		})
	})
}

// slotRow is the [bykey.Newest] row of an account in carrier_request_slots.
func slotRow(account string) string { return bykey.Newest("carrier_request_slots", "carrier", account) }

// setQueues notes what is parked. If publish is true, the next save stores the queues for other processes.
func (s *state) setQueues(queues []head, publish bool) {
	s.queues, s.Queues, s.queuesOutdated = queues, nil, s.Queues != nil && !publish
	for _, need := range policy.StoredNeeds {
		if slices.ContainsFunc(queues, func(q head) bool { return q.need == need }) {
			s.Waiting = append(s.Waiting, need)
		}
	}
	if publish {
		s.Queues = columns.Values(queues, func(q *head) storedQueue { return storedQueue{q.need, q.class, q.caller, q.since} })
	}
}

// queueSave stores what the policy has changed. Only a worker knows all of an account's limits, so only
// a worker describes its queue and its health.
func (s *state) queueSave(batch *pgx.Batch, describe bool) {
	if describe {
		s.Described = s.describe()
	}
	var bottleneck *policy.Reason
	if obstacle := s.Obstacle(policy.Purchase, s.now); obstacle != "" && s.Hold(policy.Purchase, s.now) == "" {
		bottleneck = &obstacle
	} else if s.Unlimited(policy.Purchase, s.now) {
		bottleneck = new(policy.Concurrency) // All that is left is the workers' own limit.
	}
	batch.Queue(`
		UPDATE dispatch_accounts
		SET memory = $2, down = CASE WHEN $4 THEN $3 ELSE down END,
			bottleneck = CASE WHEN $4 THEN coalesce($5, bottleneck) ELSE bottleneck END,
			pace_seconds = CASE WHEN $4 THEN $6 ELSE pace_seconds END
		WHERE ctid = (SELECT ctid `+accountstate.DispatchRow("$1")+`)`,
		s.config.Name, storedMemory{s.Memory, s.record}, s.Described.InOutage, describe, bottleneck, s.Interval().Seconds())
	switch {
	case s.RequestsPerMinute == 0 || s.LastRequest.IsZero() || s.LastRequest.Equal(s.storedRequest):
	case s.storedRequest.IsZero():
		batch.Queue(`
			INSERT INTO carrier_request_slots (carrier, last_at) VALUES ($1, $2) ON CONFLICT (carrier) DO UPDATE SET last_at = $2`,
			s.config.Name, s.LastRequest)
	default:
		batch.Queue(`UPDATE carrier_request_slots SET last_at = $2 WHERE ctid = (SELECT ctid `+slotRow("$1")+`)`, s.config.Name, s.LastRequest)
	}
}

// read runs queries without a transaction of its own, on indexes even if a table's statistics are stale.
func (d *Dispatcher) read(ctx context.Context, queue func(*pgx.Batch)) error {
	ctx, cancel := context.WithTimeout(ctx, txn.Timeout)
	defer cancel()
	batch := &pgx.Batch{}
	batch.Queue(bykey.Settings + bykey.NoBitmaps)
	queue(batch)
	return txn.ReadError("carrier account", d.cfg.Txn.DB.SendBatch(ctx, batch).Close())
}

// view is what a process keeps of one account between sessions.
type view struct {
	// sales counts the unmetered sales that have not been stored yet.
	sales    atomic.Int64
	unstored unstoredSales

	credits credits
	status  *statusLog

	// latest is the most recent state. It must not be modified.
	latest atomic.Pointer[state]

	// quoting is held by the one quote that is asking for a slot, and quotes counts those in line.
	quoting chan struct{}
	quotes  atomic.Int64

	mu       sync.Mutex
	err      error
	loadedAt time.Time
}

func (d *Dispatcher) view(name string) *view {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.views[name] == nil {
		d.views[name] = &view{quoting: make(chan struct{}, 1), status: newStatusLog(d.cfg.Logger, name)}
	}
	return d.views[name]
}

// cached returns a recent state. It also caches errors, so that jobs do not queue up behind an
// unreachable database.
func (d *Dispatcher) cached(ctx context.Context, a Account) (*state, error) {
	v := d.view(a.Name)
	v.mu.Lock()
	defer v.mu.Unlock()
	if age := d.cfg.Now().Sub(v.loadedAt); age < 0 || age >= d.cfg.Refresh {
		states := map[string]*state{}
		v.err = d.read(context.WithoutCancel(ctx), func(batch *pgx.Batch) { d.queueLoad(batch, []Account{a}, d.flights.Positions(), states) })
		if v.loadedAt = d.cfg.Now(); v.err == nil {
			v.latest.Store(states[a.Name])
		}
	}
	return v.latest.Load(), v.err
}

// unchanged returns the latest state, or nil if this process has changed the account since it was cached.
func (v *view) unchanged() *state {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.loadedAt.IsZero() {
		return nil
	}
	return v.latest.Load()
}

func (v *view) invalidate() {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.loadedAt = time.Time{}
}

// Down reports whether the account's carrier counted as down when it was last read, and whether a trial
// purchase is due.
func (d *Dispatcher) Down(name string) (down, trial bool) {
	s := d.view(name).latest.Load()
	if s == nil || !s.InOutage(s.now) {
		return false, false
	}
	return true, s.Standing(s.clock(d.cfg.Now())).Trial
}
