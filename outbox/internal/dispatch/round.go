package dispatch

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"

	"waybill/internal/platform/columns"
	"waybill/internal/platform/loop"
	"waybill/internal/platform/monitor"
	"waybill/outbox/internal/accountstate"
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

	// due is true if a ticket's wake time has come, and stale if a permit or reservation has outlived its attempt.
	due, stale bool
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
		if s.faultEnded {
			err = errors.Join(err, d.cfg.Faults.ClearEnded(ctx, a.Name))
		}
		if v.sales.Load() > 0 || s.Described != s.describe() {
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
	if len(locked) > 0 || len(moves) > 0 || sv.due {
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
		d.queueLoad(batch, accounts, sv.accounts)
		queueReadRoutes(batch, &sv.routes)
		accountstate.QueueReadRemoved(batch, &sv.removed)
		batch.Queue(`
			SELECT
				coalesce((SELECT min(wake_at) FROM dispatch_tickets) <= now(), false),
				EXISTS (SELECT FROM dispatch_permits AS p WHERE p.carrier = ANY ($1) AND NOT `+livePermit+`)
				OR EXISTS (
					SELECT FROM spend_reservations AS r
					WHERE r.carrier = ANY ($1) AND `+idleReservation+` AND NOT (r.in_doubt AND `+accountstate.UnresolvedSQL+`)
				)`, columns.Values(accounts, func(a *Account) string { return a.Name }),
		).QueryRow(func(row pgx.Row) error { return row.Scan(&sv.due, &sv.stale) })
	})
	return sv, err
}

// move is a route of which up to limit tickets should now use another account: those in a range of classes.
type move struct {
	route
	classes [2]policy.Class
	limit   int
}

// moves applies the rule by which a job chooses its account, so that a woken job does not come back.
func (sv survey) moves() []move {
	of := func(name string) policy.Standing { return standing(sv.accounts, name) }
	var moves []move
	for _, r := range sv.routes {
		for _, classes := range [][2]policy.Class{{policy.Resolve, policy.High}, {policy.Normal, policy.Background}} {
			i, usable := policy.Prefer(r.Accounts, classes[1], of) // Packers' orders may prefer another account than the rest.
			switch {
			case sv.accounts[r.Account] == nil && !slices.Contains(sv.removed, r.Account): // The workers that know the account decide.
			case len(r.Accounts) == 0 && of(r.Account).Silent:
				moves = append(moves, move{r, classes, roundSize})
			case usable && r.Accounts[i] != r.Account && of(r.Accounts[i]).Trial:
				moves = append(moves, move{r, classes, 1})
			case usable && r.Accounts[i] != r.Account:
				moves = append(moves, move{r, classes, roundSize})
			}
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
	if allowed == 0 && !sv.due && !sv.stale && len(moves) == 0 {
		if urgent, err := d.urgentWaits(ctx, accounts); !urgent || err != nil {
			return busyRound, err // A transaction for each bulk purchase would cost more than the purchase.
		}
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
		if sv.due {
			if woken, err = s.wake(ctx, tx, roundSize, `wake_at <= now() ORDER BY wake_at`); err != nil {
				return err
			}
		}
		for _, m := range moves {
			n, err := s.wake(ctx, tx, m.limit, `carrier = $3 AND route = $4 AND class BETWEEN $5 AND $6 ORDER BY class, since`,
				m.Account, m.Accounts, int16(m.classes[0]), int16(m.classes[1]))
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
	tickets, err := heads(ctx, tx, account, func(need policy.Need) reach {
		room := a.Room(need, roundSize, a.now)
		if room > 0 && a.ChoosesTrial(need, a.now) {
			return trialReach
		}
		return reach{all: room + 1, bulk: min(room, bulkLimit) + 1, bothEnds: a.Draining}
	})
	if err != nil {
		return err
	}
	if moved, err := reclassify(ctx, tx, a, tickets); moved || err != nil {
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
			s.store(a, t, r.Grant, uuid.Nil)
		}
	}
	a.Waiting = slices.DeleteFunc(a.Waiting, func(need policy.Need) bool { return left[need] == 0 })
	return nil
}
