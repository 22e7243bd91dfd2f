package outbox

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/internal/platform/tracing"
	"waybill/outbox/internal/accountstate"
)

// Account is a carrier account as a worker uses it.
type Account struct {
	Carrier carrier.Carrier

	// Timeout bounds one purchase call. It must be shorter than the carrier's lease.
	Timeout time.Duration

	// Gate is this worker's rate limit and circuit breaker, or nil.
	Gate Gate

	// Share is how many of the shared queue's workers the carrier may use. Zero means all.
	Share int

	// RequestsPerMinute limits API requests across all workers. Zero means no limit.
	RequestsPerMinute float64
}

// Gate admits one worker's calls to an account. If it also has a method Down() bool, orders with
// fallbacks move on while that returns true.
type Gate interface {
	// Enter asks for permission to call. If done is nil, wait says when to ask again. Otherwise done
	// must be called with the outcome, or with "" if no purchase was sent.
	Enter() (done func(carrier.Outcome), wait time.Duration)
}

func (a Account) down() bool {
	breaker, ok := a.Gate.(interface{ Down() bool })
	return ok && breaker.Down()
}

// The state of carrier accounts that all workers share.
type (
	// Accounts lists, pauses and resumes carrier accounts.
	Accounts = accountstate.Store
	// AccountState is the state of an account. Every state but AccountActive holds purchases.
	AccountState = accountstate.State
	// AccountStatus describes an account.
	AccountStatus = accountstate.Status
	// UnreadableResponse is the redacted record of a response that an adapter could not interpret.
	UnreadableResponse = accountstate.Unreadable
)

// The account states.
const (
	AccountActive         = accountstate.Active
	AccountThrottled      = accountstate.Throttled
	AccountOutOfFunds     = accountstate.OutOfFunds
	AccountBadCredentials = accountstate.BadCredentials
	AccountPaused         = accountstate.Paused
	AccountSpendLimit     = accountstate.SpendLimit
)

// Accounts returns the operator's interface to carrier accounts.
func (o *Outbox) Accounts() Accounts { return Accounts{DB: o.db} }

func (o *Outbox) tracker(a Account) *accountstate.Tracker {
	name := a.Carrier.Name()
	t, ok := o.trackers.Load(name)
	if !ok {
		t, _ = o.trackers.LoadOrStore(name, accountstate.NewTracker(o.Accounts(), accountstate.Config{
			Name: name, RequestsPerMinute: a.RequestsPerMinute, PauseAfter: o.cfg.PauseAfterUnreadable,
			Refresh: o.cfg.AccountRefresh, Now: o.cfg.Now, Logger: o.cfg.Logger,
		}))
	}
	return t.(*accountstate.Tracker)
}

// How long a job waits for a request slot before it is postponed. Purchases wait less, so that a
// backlog of them cannot starve documents, voids and quotes.
const (
	purchaseHorizon = 500 * time.Millisecond
	requestHorizon  = 2 * time.Second
)

// admit passes the account's gate and request limit. If the job must wait, the error snoozes it.
// Otherwise done reports the outcome to the gate; only its first call counts.
func (o *Outbox) admit(ctx context.Context, a Account, horizon time.Duration) (_ context.Context, done func(carrier.Outcome), err error) {
	done = func(carrier.Outcome) {}
	if a.Gate != nil {
		report, wait := a.Gate.Enter()
		if report == nil {
			return ctx, nil, river.JobSnooze(wait)
		}
		var once sync.Once
		done = func(outcome carrier.Outcome) { once.Do(func() { report(outcome) }) }
	}
	limited, wait, err := o.tracker(a).Admit(ctx, horizon)
	if err != nil || wait > 0 {
		done("")
		return ctx, nil, cmp.Or(err, river.JobSnooze(wait))
	}
	return limited, done, nil
}

// admitRequest is admit for requests that buy nothing. Of the account's states, only throttling
// holds them, and they do not count for the circuit breaker.
func (o *Outbox) admitRequest(ctx context.Context, a Account) (_ context.Context, done func(), err error) {
	hold, err := o.tracker(a).Hold(ctx, false)
	if err != nil || hold.All {
		return ctx, nil, cmp.Or(err, river.JobSnooze(o.tracker(a).Postpone(hold.Wait)))
	}
	ctx, report, err := o.admit(ctx, a, requestHorizon)
	return ctx, func() { report("") }, err
}

// Rates quotes a shipment within the account's shared request limit and its Timeout. The error is
// [carrier.ErrNoRates] if the carrier cannot quote, and a [*carrier.AccountError] if it is throttled.
func (o *Outbox) Rates(ctx context.Context, a Account, s carrier.Shipment) ([]carrier.Rate, error) {
	rater, ok := a.Carrier.(carrier.Rater)
	if !ok {
		return nil, carrier.ErrNoRates
	}
	ctx, done, err := o.admitRequest(ctx, a)
	if snooze, ok := errors.AsType[*river.JobSnoozeError](err); ok {
		return nil, &carrier.AccountError{Fault: carrier.Throttled, RetryAfter: snooze.Duration}
	}
	if err != nil {
		return nil, err
	}
	defer done()
	return o.quote(ctx, a, rater, s, a.Timeout)
}

func (o *Outbox) quote(ctx context.Context, a Account, r carrier.Rater, s carrier.Shipment, limit time.Duration) ([]carrier.Rate, error) {
	asking, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, span := tracing.Call(ctx, "carrier rates")
	rates, err := r.Rates(asking, s)
	span.Failed(err != nil).End()
	// Rating is often authorised separately, so its other faults must not hold purchases.
	if e, ok := errors.AsType[*carrier.AccountError](err); ok && e.Fault == carrier.Throttled {
		o.tracker(a).ObserveError(ctx, err)
	}
	return rates, err
}

// priceOf returns the quoted price of a service.
func priceOf(rates []carrier.Rate, service string) (carrier.Money, bool) {
	i := slices.IndexFunc(rates, func(r carrier.Rate) bool { return r.Service == service })
	if i < 0 {
		return carrier.Money{}, false
	}
	return rates[i].Cost, true
}
