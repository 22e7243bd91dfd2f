package dispatch

import (
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"time"
	"uuid"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch/policy"
)

// Report is what an attempt has learned about its account.
type Report struct {
	IntentID uuid.UUID
	Traits   policy.Traits

	// Result is the response to the purchase or preparation that was sent at SentAt, if any.
	Result carrier.Result
	SentAt time.Time

	// Verdict is what the result says about the carrier.
	Verdict policy.Verdict

	// Unclear is true if either the order or an outage may have caused a refusal. WorksForOthers is true once an
	// outage has been ruled out.
	Unclear, WorksForOthers bool

	// Quote is the order's price if the attempt asked for one.
	Quote int64
}

// Done ends the permit after the attempt's result has been stored. A fault or a pause takes effect
// before the next purchase can take the permit's place. A failure is only logged: the permit then expires.
func (p *Permit) Done(ctx context.Context, r Report) {
	ctx = context.WithoutCancel(ctx)
	d, v := p.d, r.Verdict
	if p.refused.Load() && r.Result.Outcome == carrier.NotBought {
		v = policy.NoVerdict
	}
	d.view(p.account.Name).status.observe(r, v, d.cfg.Now())
	d.recordFaults(ctx, p.account, r)
	if !r.SentAt.IsZero() {
		d.finishPurchase(d.cfg.Now().Sub(r.SentAt))
	}
	if v == policy.Sold {
		p.noteSale(r)
	}
	if !p.stored && !r.Unclear && !r.Result.FaultOfService && (v == policy.Sold || v == policy.Refused || v == policy.NoVerdict) {
		return
	}
	order := policy.OrderID(crc32.ChecksumIEEE(r.IntentID[:]))
	err := d.observe(ctx, p.account, func(s *Session, a *state) {
		switch {
		case r.Result.Outcome == carrier.Unknown && a.now.Sub(a.SaleBegan) > sampleLife:
			a.Sample = r.IntentID
		case r.Result.FaultOfService:
			a.ObserveRefusedService(r.Traits, cmp.Or(carrier.Sanitise(r.Result.Code), "unknown"), a.now)
		case r.WorksForOthers:
			a.Unclear = nil
		case r.Unclear:
			a.ObserveUnclear(order)
		}
		a.ObserveOrder(order, r.Traits, v, a.now)
		if label := r.Result.Label; label != nil {
			a.LearnPrice(p.priceClass, cmp.Or(label.Cost.Cents, r.Quote), a.now)
		} else if r.Quote > 0 {
			a.LearnPrice(p.priceClass, r.Quote, a.now)
		}
		if p.stored {
			a.Finish(v, a.now)
			s.writes.ended = append(s.writes.ended, endedPermit{p.key, p.holder, r.Quote})
		}
	})
	if err != nil {
		d.cfg.Logger.Warn("a permit was not returned; it will expire", zap.String("carrier", p.account.Name), zap.Error(err))
	}
}

// noteSale keeps a sale in the process until the account is next stored, in the next round at the latest.
func (p *Permit) noteSale(r Report) {
	v := p.d.view(p.account.Name)
	v.unstored.add(r.Traits, sale{r.IntentID, p.granted})
	if !p.stored {
		v.sales.Add(1)
	}
	if s := v.latest.Load(); s != nil && s.Replaces(s.now) && !s.Unmetered(policy.Purchase, s.now) {
		v.credits.add(p.d.cfg.Now(), p.account.creditLife())
	}
}

// observe changes an account after storing the sales that came before.
func (d *Dispatcher) observe(ctx context.Context, account Account, apply func(*Session, *state)) error {
	v := d.view(account.Name)
	sales, latest := int(v.sales.Swap(0)), v.unstored.take()
	var waiting, changed bool
	err := d.apply(ctx, change{account: account, apply: func(s *Session) {
		a := s.modify(account.Name)
		before, hadDoubt := a.Health(a.now), a.Doubt > 0
		a.Observe(policy.Sold, sales, a.now)
		a.recordSales(latest)
		apply(s, a)
		waiting, changed = len(a.Waiting) > 0, a.Health(a.now) != before || a.Doubt > 0 != hadDoubt
	}})
	if changed {
		v.invalidate()
	}
	if waiting || changed {
		d.Nudge()
	}
	return err
}

// DoubtResolved takes an unknown outcome off the account's record, because a lookup or a search has found its label.
func (d *Dispatcher) DoubtResolved(ctx context.Context, name string, traits policy.Traits, callEnded time.Time) error {
	d.mu.Lock()
	account, served := d.served[name]
	d.mu.Unlock()
	if !served {
		return nil
	}
	return d.observe(ctx, account, func(_ *Session, a *state) {
		a.ResolveDoubt(callEnded)
		a.Disprove(traits)
	})
}

// QuoteFailed reports that the carrier failed to quote. If it is down, that counts as its trial.
func (p *Permit) QuoteFailed(ctx context.Context) {
	if s, err := p.d.cached(ctx, p.account); err == nil && s.Tripped(s.now) {
		_ = p.d.observe(ctx, p.account, func(_ *Session, a *state) { a.TrialAt = a.now.Add(policy.TrialEvery) }) // After an error, the trial stays due.
	}
}

// ObserveError updates the account if the error of a request that buys nothing is an account fault.
func (p *Permit) ObserveError(ctx context.Context, err error) {
	if e, ok := errors.AsType[*carrier.AccountError](err); ok {
		p.d.recordFaults(ctx, p.account, Report{Result: carrier.Result{AccountFault: e.Fault, Code: e.Code, RetryAfter: e.RetryAfter}})
	}
}

// recordFaults stores what a result says about the account's faults. A failure is only logged, because the
// carrier's next response carries the same information.
func (d *Dispatcher) recordFaults(ctx context.Context, a Account, r Report) {
	troubled := func() bool {
		if s := d.view(a.Name).unchanged(); s != nil && !s.troubled && d.cfg.Now().Sub(s.readAt) < staleRefusal*d.cfg.Refresh {
			return false // If another process has just stored a fault, a later sale clears it.
		}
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
