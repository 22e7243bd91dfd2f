package dispatch

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch/policy"
)

// Report is what an attempt has learned about its account.
type Report struct {
	IntentID uuid.UUID

	// Result is the response to the purchase or preparation that was sent at SentAt, if any.
	Result carrier.Result
	SentAt time.Time

	// MayNeedReview is true if the call has left its order in a doubt that no lookup or repeat will resolve.
	MayNeedReview bool

	// Quote is the order's price if the attempt asked for one.
	Quote int64
}

// Health is what a result says about the carrier. Problems with one order count as refusals, so that
// they do not hold all others.
func Health(res carrier.Result) carrier.Outcome {
	if res.AboutOrder || res.Code == carrier.CodeOverPrice || res.Code == carrier.CodePaidButFailed {
		return carrier.Rejected
	}
	return res.Outcome
}

func verdict(res carrier.Result) policy.Verdict {
	switch outcome := Health(res); {
	case outcome == "", res.AccountFault != "", outcome == carrier.NotBought && res.RetryAfter > 0:
		return policy.NoVerdict
	case res.Unreadable != nil && res.Unreadable.Status/100 == 2:
		return policy.Unreadable
	case outcome == carrier.Bought, outcome == carrier.Rejected:
		return policy.Readable
	case outcome == carrier.Unknown:
		return policy.Lost
	default:
		return policy.Failed
	}
}

// Done ends the permit after the attempt's result has been stored. A fault or a pause takes effect
// before the next purchase can take the permit's place. A failure is only logged: the permit then expires.
func (p *Permit) Done(ctx context.Context, r Report) {
	ctx = context.WithoutCancel(ctx)
	d, v := p.d, verdict(r.Result)
	d.record(ctx, p.account, r)
	if !r.SentAt.IsZero() {
		d.finishPurchase(d.cfg.Now().Sub(r.SentAt))
	}
	if p.refused.Load() && r.Result.Outcome == carrier.NotBought {
		v = policy.NoVerdict
	}
	if !p.stored && v == policy.Readable {
		d.view(p.account.Name).readable.Add(1) // The next round stores it.
	}
	if !p.stored && (v == policy.Readable || v == policy.NoVerdict) {
		return
	}
	err := d.observe(ctx, p.account, func(s *Session, a *state) {
		if v == policy.Lost || v == policy.Unreadable {
			a.LastUnknown = r.IntentID
		}
		if v == policy.Lost && r.MayNeedReview { // Unreadable responses pause the account instead.
			a.AddDoubt(a.now)
		}
		a.Observe(v, 1, a.now)
		if label := r.Result.Label; label != nil {
			a.LearnPrice(p.priceClass, cmp.Or(label.Cost.Cents, r.Quote), a.now)
		} else if r.Quote > 0 {
			a.LearnPrice(p.priceClass, r.Quote, a.now)
		}
		if p.stored {
			a.InFlight--
			s.writes.ended = append(s.writes.ended, endedPermit{p.key, p.holder, r.Quote})
		}
	})
	if err != nil {
		d.cfg.Logger.Warn("a permit was not returned; it will expire", zap.String("carrier", p.account.Name), zap.Error(err))
	}
}

// observe changes an account after storing the readable responses that came before.
func (d *Dispatcher) observe(ctx context.Context, account Account, apply func(*Session, *state)) error {
	v := d.view(account.Name)
	readable := int(v.readable.Swap(0))
	var waiting, changed bool
	err := d.apply(ctx, change{account: account, apply: func(s *Session) {
		a := s.modify(account.Name)
		wasDown, hadDoubt := a.Down(), a.Doubt > 0
		a.Observe(policy.Readable, readable, a.now)
		apply(s, a)
		waiting, changed = len(a.Waiting) > 0, a.Down() != wasDown || a.Doubt > 0 != hadDoubt
	}})
	if changed {
		v.invalidate()
	}
	if waiting || changed {
		d.Nudge()
	}
	return err
}

// DoubtResolved gives an order back to the account's doubt budget, because a search has resolved it without a person.
func (d *Dispatcher) DoubtResolved(ctx context.Context, name string) error {
	d.mu.Lock()
	account, served := d.served[name]
	d.mu.Unlock()
	if !served {
		return nil
	}
	return d.observe(ctx, account, func(_ *Session, a *state) { a.ResolveDoubt() })
}

// QuoteFailed reports that the carrier failed to quote. If it is down, that counts as its trial.
func (p *Permit) QuoteFailed(ctx context.Context) {
	if s, err := p.d.cached(ctx, p.account); err == nil && s.Down() {
		_ = p.d.observe(ctx, p.account, func(_ *Session, a *state) { a.PostponeTrial(a.now) }) // After an error, the trial stays due.
	}
}

// ObserveError updates the account if the error of a request that buys nothing is an account fault.
func (p *Permit) ObserveError(ctx context.Context, err error) {
	if e, ok := errors.AsType[*carrier.AccountError](err); ok {
		p.d.record(ctx, p.account, Report{Result: carrier.Result{AccountFault: e.Fault, Code: e.Code, RetryAfter: e.RetryAfter}})
	}
}

// record stores what a result says about the account's faults. A failure is only logged, because the
// carrier's next response carries the same information.
func (d *Dispatcher) record(ctx context.Context, a Account, r Report) {
	troubled := func() bool {
		s, err := d.cached(ctx, a)
		return err == nil && s.troubled
	}
	changed, err := d.cfg.Faults.Record(ctx, a.Name, r.IntentID, r.Result, d.cfg.Now().Sub(r.SentAt), troubled)
	if changed {
		d.view(a.Name).invalidate()
	}
	if err != nil {
		d.cfg.Logger.Warn("account state was not updated", zap.String("carrier", a.Name), zap.Error(err))
	}
}
