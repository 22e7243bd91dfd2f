package dispatch

import (
	"context"
	"time"

	"waybill/carrier"
	"waybill/internal/loop"
	"waybill/outbox/internal/dispatch/policy"
)

// quotePatience is how long a caller's quote waits for its slot.
const quotePatience = 5 * time.Second

// Quote returns a permit for a request that waits in its process instead of being parked, such as a caller's request for
// rates. If it cannot go within five seconds, the error is a throttled [*carrier.AccountError].
func (d *Dispatcher) Quote(ctx context.Context, a Account) (*Permit, error) {
	if permit, err := d.Unmetered(ctx, a, policy.Request); permit != nil || err != nil {
		return permit, err
	}
	throttled := func(wait time.Duration) error {
		return &carrier.AccountError{Fault: carrier.Throttled, RetryAfter: wait}
	}
	deadline := d.cfg.Now().Add(quotePatience)
	v := d.view(a.Name)
	ahead := v.quotes.Add(1) - 1
	defer v.quotes.Add(-1)
	if wait := time.Duration(ahead) * a.spacing(); wait > quotePatience {
		return nil, throttled(wait)
	}
	select {
	case v.quoting <- struct{}{}:
		defer func() { <-v.quoting }()
	case <-time.After(quotePatience):
		return nil, throttled(quotePatience)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	for {
		permit := &Permit{d: d, account: a}
		var wait time.Duration
		err := d.apply(ctx, change{account: a, apply: func(s *Session) {
			account := s.accounts[a.Name]
			var slot time.Time
			if slot, wait = account.Quote(max(0, deadline.Sub(d.cfg.Now())), account.now); wait == 0 {
				permit.slot = s.modify(a.Name).local(slot)
			}
		}})
		if err != nil || wait == 0 {
			return permit, err
		}
		if wait = max(wait, busyRound); d.cfg.Now().Add(wait).After(deadline) {
			return nil, throttled(wait)
		}
		if err := loop.Sleep(ctx, wait); err != nil {
			return nil, err
		}
	}
}
