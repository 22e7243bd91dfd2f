package accountstate

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/platform/pacing"
	"waybill/outbox/internal/txn"
)

const (
	// trialEvery is how often one purchase tests whether an account's fault has been fixed.
	trialEvery = 5 * time.Second

	// recheckEvery is the minimum time that a held job waits.
	recheckEvery = 2 * time.Second

	// maxThrottle bounds the effect of one Retry-After on the whole account.
	maxThrottle = time.Hour
)

// Config configures a Tracker.
type Config struct {
	Name string

	// RequestsPerMinute limits API requests across all workers. Zero means no limit.
	RequestsPerMinute float64

	// PauseAfter is the number of consecutive unreadable success responses that pauses the account.
	PauseAfter int

	// Refresh is how long the account's state is cached.
	Refresh time.Duration

	Now    func() time.Time
	Logger *zap.Logger
}

// Tracker is a worker's view of one account.
type Tracker struct {
	store            Store
	cfg              Config
	pacer, ratePacer *pacing.Pacer

	mu       sync.Mutex
	cached   snapshot
	err      error
	loadedAt time.Time
}

type snapshot struct {
	state                        State
	throttled                    time.Duration
	faulty, trialDue, unreadable bool
}

// NewTracker returns a Tracker.
func NewTracker(store Store, cfg Config) *Tracker {
	return &Tracker{store: store, cfg: cfg, pacer: pacing.New(0, cfg.Now), ratePacer: pacing.New(cfg.RequestsPerMinute/60, cfg.Now)}
}

// Hold says which requests an account does not allow now.
type Hold struct {
	// Purchases is true if purchases must wait, and All if other requests must wait too.
	Purchases, All bool

	// Wait is the minimum time before the hold should be checked again.
	Wait time.Duration
}

// Hold returns the account's current restrictions. For a purchase at an account with a fault, one
// caller across all workers is let through every few seconds as a trial.
func (t *Tracker) Hold(ctx context.Context, purchase bool) (Hold, error) {
	s, err := t.load(ctx)
	switch {
	case err != nil, s.state == Active:
		return Hold{}, err
	case s.throttled > 0:
		return Hold{Purchases: true, All: true, Wait: min(s.throttled, pacing.Window)}, nil
	case purchase && s.trialDue && (s.state == OutOfFunds || s.state == BadCredentials):
		defer t.invalidate()
		won, err := t.store.exec(ctx, `
			UPDATE carrier_accounts SET trial_at = now() + make_interval(secs => $2)
			WHERE carrier = $1 AND trial_at <= now()`, t.cfg.Name, trialEvery.Seconds())
		return Hold{Purchases: !won, Wait: recheckEvery}, err
	default:
		return Hold{Purchases: true, Wait: recheckEvery}, nil
	}
}

// Postpone returns how long a held job should wait, so that a backlog does not return all at once.
func (t *Tracker) Postpone(least time.Duration) time.Duration { return t.pacer.Delay(least) }

// load also caches errors, so that jobs do not queue up behind an unreachable database.
func (t *Tracker) load(ctx context.Context) (snapshot, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if age := t.cfg.Now().Sub(t.loadedAt); age >= 0 && age < t.cfg.Refresh {
		return t.cached, t.err
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), txn.Timeout)
	defer cancel()
	s := snapshot{state: Active}
	err := t.store.DB.QueryRow(ctx, `
		SELECT `+StateSQL+`, coalesce(a.throttled_until - now(), '0'), a.fault IS NOT NULL,
			coalesce(a.trial_at <= now(), false), a.unreadable_run > 0
		FROM carrier_accounts AS a
		WHERE a.carrier = $1`, t.cfg.Name).Scan(&s.state, &s.throttled, &s.faulty, &s.trialDue, &s.unreadable)
	if errors.Is(err, pgx.ErrNoRows) {
		err = nil
	}
	t.cached, t.err, t.loadedAt = s, txn.ReadError("carrier account", err), t.cfg.Now()
	return t.cached, t.err
}

func (t *Tracker) invalidate() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.loadedAt = time.Time{}
}

// Observe updates the account from the result of a request that was sent at the given time. A failure
// is only logged, because the carrier's next response carries the same information.
func (t *Tracker) Observe(ctx context.Context, intentID uuid.UUID, res carrier.Result, sent time.Time) {
	var err error
	switch {
	case res.Unreadable != nil:
		err = t.recordUnreadable(ctx, intentID, res)
	case res.AccountFault != "" || res.RetryAfter > 0 && !res.AboutOrder && res.Outcome != carrier.Unknown:
		err = t.recordFault(ctx, res)
	case res.Outcome == carrier.Bought:
		if s, _ := t.load(ctx); !s.faulty && !s.unreadable {
			return
		}
		// A purchase that was already in flight when the fault began does not show that it has ended.
		_, err = t.store.exec(ctx, `
			UPDATE carrier_accounts
			SET unreadable_run = 0, recovered_at = CASE WHEN fault IS NULL THEN recovered_at ELSE now() END, `+clearFault+`
			WHERE carrier = $1 AND (fault_at IS NULL OR fault_at < now() - make_interval(secs => $2))`,
			t.cfg.Name, t.cfg.Now().Sub(sent).Seconds())
	default:
		return
	}
	t.invalidate()
	if err != nil {
		t.cfg.Logger.Warn("account state was not updated", zap.String("carrier", t.cfg.Name), zap.Error(err))
	}
}

// ObserveError updates the account if the error of a lookup or download is an account fault.
func (t *Tracker) ObserveError(ctx context.Context, err error) {
	if e, ok := errors.AsType[*carrier.AccountError](err); ok {
		t.Observe(ctx, uuid.Nil, carrier.Result{AccountFault: e.Fault, Code: e.Code, RetryAfter: e.RetryAfter}, time.Time{})
	}
}

func (t *Tracker) recordFault(ctx context.Context, res carrier.Result) (err error) {
	if res.RetryAfter > 0 || res.AccountFault == carrier.Throttled {
		_, err = t.store.exec(ctx, `
			INSERT INTO carrier_accounts AS a (carrier, throttled_until) VALUES ($1, now() + make_interval(secs => $2))
			ON CONFLICT (carrier) DO UPDATE SET throttled_until = greatest(a.throttled_until, excluded.throttled_until)`,
			t.cfg.Name, min(cmp.Or(res.RetryAfter, time.Second), maxThrottle).Seconds())
	}
	if err != nil || res.AccountFault != carrier.OutOfFunds && res.AccountFault != carrier.BadCredentials {
		return err
	}
	// A continuing fault keeps its start and trial times, so failing lookups cannot prevent recovery.
	_, err = t.store.exec(ctx, `
		INSERT INTO carrier_accounts AS a (carrier, fault, fault_code, fault_at, trial_at)
		VALUES ($1, $2, $3, now(), now() + make_interval(secs => $4))
		ON CONFLICT (carrier) DO UPDATE
		SET fault = $2, fault_code = $3, fault_at = coalesce(a.fault_at, now()), trial_at = coalesce(a.trial_at, excluded.trial_at)`,
		t.cfg.Name, string(res.AccountFault), carrier.Sanitise(res.Code), trialEvery.Seconds())
	return err
}

// RecoveredSince reports whether a purchase has ended a fault of the account after the given time, by
// the database's clock. It reports false if the database does not respond.
func (t *Tracker) RecoveredSince(ctx context.Context, since time.Time) bool {
	recovered, _ := t.store.exec(ctx, `SELECT FROM carrier_accounts WHERE carrier = $1 AND recovered_at > $2`, t.cfg.Name, since)
	return recovered
}
