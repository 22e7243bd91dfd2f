package dispatch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"

	"waybill/internal/columns"
	"waybill/internal/loop"
	"waybill/internal/monitor"
	"waybill/outbox/accountstate"
	"waybill/outbox/internal/dispatch/policy"
)

const (
	// idleRound is the longest time between two rounds. It bounds how long it takes to notice a resumed
	// account, a deadline or a dead worker's permit.
	idleRound = time.Second

	// busyRound is the shortest, so that a round finds several responses and releases several jobs.
	busyRound = 20 * time.Millisecond

	// roundSize bounds the jobs that one round inserts for one account or one reason.
	roundSize = 500

	// workerSilence is the age of a heartbeat from which its worker counts as dead.
	workerSilence = 3 * time.Second
)

func (d *Dispatcher) run(ctx context.Context) {
	log := monitor.NewLog(d.cfg.Logger, "parked work was not dispatched; trying again", "parked work is being dispatched again")
	for {
		wait, err := d.Round(ctx)
		if ctx.Err() != nil {
			return
		}
		log.Report(err)
		nudged := d.nudged
		if err != nil {
			wait, nudged = idleRound, nil
		}
		if loop.Sleep(ctx, busyRound) != nil {
			return
		}
		select {
		case <-ctx.Done():
			return
		case <-nudged:
		case <-time.After(wait - busyRound):
		}
	}
}

// survey is what a round reads without locks. While nothing can change, that is all it costs.
type survey struct {
	accounts map[string]*state
	routes   []route
	removed  []string

	// due is the earliest wake time that has come, if any.
	due *time.Time

	// stale is true if a permit or reservation has outlived its attempt.
	stale bool
}

// route is the oldest of the tickets of one class that wait for one account, and may move to the same accounts.
type route struct {
	head

	accounts []string
}

// Round releases the parked work that its accounts allow, wakes the work that must decide again, and
// frees what dead workers held. It returns the time until the next round is needed.
func (d *Dispatcher) Round(ctx context.Context) (time.Duration, error) {
	accounts := d.servedAccounts()
	sv, err := d.survey(ctx, accounts)
	if err != nil {
		return 0, err
	}
	for _, a := range accounts {
		v, s := d.view(a.Name), sv.accounts[a.Name]
		v.latest.Store(s)
		v.status.report(s, d.cfg.Now())
		d.cfg.Down.SetBool(s.InOutage(s.now), a.Name)
		d.cfg.ServiceRefused.SetBool(s.RefusedServices(s.now) != "", a.Name)
		if s.faultEnded {
			err = errors.Join(err, d.cfg.Faults.ClearEnded(ctx, a.Name))
		}
		if v.sales.Load() > 0 || s.Described != s.describe() || s.queuesOutdated {
			err = errors.Join(err, d.observe(ctx, a, func(*Session, *state) {}))
		}
	}
	if err != nil || d.cfg.Suspended() {
		return idleRound, err
	}
	d.startProbes(ctx, sv)
	locked := slices.DeleteFunc(accounts, func(a Account) bool {
		s := sv.accounts[a.Name]
		return !sv.stale && !s.Releasable(s.now)
	})
	moves := sv.moves()
	wait := idleRound
	if len(locked) > 0 || len(moves) > 0 || sv.due != nil {
		if wait, err = d.release(ctx, sv, locked, moves); err != nil {
			return 0, fmt.Errorf("releasing parked work: %w", err)
		}
	}
	for _, s := range sv.accounts {
		wait = min(wait, s.NextChange(time.Hour, s.now)-d.cfg.Now().Sub(s.readAt))
	}
	return max(0, wait), nil
}

func (d *Dispatcher) survey(ctx context.Context, accounts []Account) (survey, error) {
	sv := survey{accounts: map[string]*state{}}
	err := d.read(ctx, func(batch *pgx.Batch) {
		if slices.ContainsFunc(accounts, func(a Account) bool { return a.RatePerSecond > 0 }) {
			batch.Queue(`SELECT greatest(count(*), 1) FROM worker_heartbeats WHERE seen_at > now() - $1::interval`, workerSilence).
				QueryRow(func(row pgx.Row) error {
					workers := d.workers.Load()
					defer func() { d.workers.Store(workers) }()
					return row.Scan(&workers)
				})
		}
		d.queueLoad(batch, accounts, d.flights.Positions(), sv.accounts)
		parked := d.tickets.Positions()
		queueReadRoutes(batch, parked, func(l lane, accounts []string, since *time.Time) {
			if since != nil {
				sv.routes = append(sv.routes, route{head{l, *since}, accounts})
			}
		})
		queueReadWake(batch, parked, func(at *time.Time) { sv.due = at })
		accountstate.QueueReadRemoved(batch, &sv.removed)
		queueReadStale(batch, flightRanges(namesOf(accounts), d.flights.Positions()), &sv.stale)
	})
	return sv, err
}

// move is a route of which up to limit tickets should now use another account.
type move struct {
	route

	limit int
}

// moves applies the rule by which a job chooses its account, so that a woken job does not come back.
func (sv survey) moves() []move {
	of := func(name string) policy.Standing { return standing(sv.accounts, name) }
	var moves []move
	tried := map[lane]bool{}
	for _, r := range sv.routes {
		group := r.lane
		if group.class = policy.Background; r.class <= policy.High { // Packers' orders may prefer another account than the rest.
			group.class = policy.High
		}
		i, usable := policy.Prefer(r.accounts, group.class, of)
		switch {
		case sv.accounts[r.account] == nil && !slices.Contains(sv.removed, r.account): // The workers that know the account decide.
		case len(r.accounts) == 0 && of(r.account).Silent:
			moves = append(moves, move{r, roundSize})
		case !usable || r.accounts[i] == r.account:
		case !of(r.accounts[i]).Trial:
			moves = append(moves, move{r, roundSize})
		case !tried[group]:
			moves, tried[group] = append(moves, move{r, 1}), true
		}
	}
	return moves
}

// release commits a round, and updates the survey's accounts.
func (d *Dispatcher) release(ctx context.Context, sv survey, accounts []Account, moves []move) (wait time.Duration, err error) {
	allowed, err := d.releaseRoom(ctx)
	if err != nil {
		return 0, err
	}
	urgentWaits := func(a Account) bool { return slices.ContainsFunc(sv.accounts[a.Name].queues, head.urgent) }
	if allowed == 0 && sv.due == nil && !sv.stale && len(moves) == 0 && !slices.ContainsFunc(accounts, urgentWaits) {
		return busyRound, nil // A transaction for each bulk purchase would cost more than the purchase.
	}
	if allowed > 0 {
		accounts = d.inTurn(accounts)
	}
	var s *Session
	var left int
	err = d.cfg.Txn.InTx(ctx, "release", func(ctx context.Context, tx pgx.Tx) (err error) {
		if s, err = d.Begin(ctx, tx, accounts, nil); err != nil {
			return err
		}
		left = allowed
		woken := 0
		if sv.due != nil {
			if woken, err = s.wake(ctx, tx, roundSize, `wake_at BETWEEN $3 AND now() ORDER BY wake_at`, *sv.due); err != nil {
				return err
			}
		}
		for _, m := range moves {
			n, err := s.wake(ctx, tx, m.limit, `carrier = $3 AND route = $4 AND class = $5 AND since >= $6 ORDER BY since`,
				m.account, m.accounts, int16(m.class), m.since)
			if err != nil {
				return err
			}
			woken = max(woken, n)
		}
		if wait = idleRound; woken == roundSize {
			wait = 0
		}
		for _, a := range accounts {
			if err := s.release(ctx, tx, a.Name, &left); err != nil {
				return err
			}
			if sv.stale {
				s.writes.swept, wait = append(s.writes.swept, a.Name), 0
			}
		}
		return s.Write(ctx, tx)
	})
	if err == nil {
		maps.Copy(sv.accounts, s.accounts)
		d.releaseBulk(allowed - left)
	}
	return wait, err
}

// release turns as many of an account's tickets into jobs as the policy grants. It takes the bulk purchases
// among them from bulkRoom.
func (s *Session) release(ctx context.Context, tx pgx.Tx, account string, bulkRoom *int) error {
	a := s.accounts[account]
	if !a.Releasable(a.now) {
		return nil
	}
	bulkLimit := min(max(1, *bulkRoom), roundSize)
	tickets, err := heads(ctx, tx, a.queues, func(need policy.Need) reach {
		room := a.Room(need, roundSize, a.now)
		if room > 0 && a.ChoosesTrial(need, a.now) {
			return trialReach
		}
		return reach{all: room + 1, bulk: min(room, bulkLimit) + 1, bothEnds: a.Draining}
	})
	if err != nil {
		return err
	}
	if moved, err := s.reclassify(ctx, tx, a, tickets); moved || err != nil {
		return err
	}
	left := map[policy.Need]int{}
	for _, t := range tickets {
		if left[t.Need]++; t.obsolete {
			s.writes.unparked[t.Key] = true
		}
	}
	tickets = slices.DeleteFunc(tickets, func(t ticketRow) bool { return t.obsolete })
	parked := columns.Values(tickets, func(t *ticketRow) policy.Work { return t.Work })
	for _, r := range s.modify(account).Release(parked, roundSize, bulkLimit, a.now) {
		t := tickets[r.Index].Ticket
		if t.Bulk() {
			*bulkRoom--
		}
		left[t.Need]--
		s.writes.unparked[t.Key] = true
		s.writes.jobs = append(s.writes.jobs, t.job(account, a.config.Queue, !r.Unmetered))
		if !r.Unmetered {
			s.store(a, t, r.Grant, uuid.Nil())
		}
	}
	a.Waiting = slices.DeleteFunc(a.Waiting, func(need policy.Need) bool { return left[need] == 0 })
	return nil
}
