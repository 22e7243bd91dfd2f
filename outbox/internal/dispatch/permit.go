package dispatch

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/internal/loop"
	"waybill/outbox/internal/dispatch/policy"
)

// ErrNoSlot means that the account's request limit allows no request in time.
var ErrNoSlot = errors.New("the account's request limit allows no request in time")

// Permit allows one job to use an account. A purchase must end it with [Permit.Done].
type Permit struct {
	// Purchase is true if the job may buy. Unpriced is true if it should get a quote first, because the
	// account has a spend limit and no estimate of the price.
	Purchase, Unpriced bool

	// Trial is true if the purchase tests an account, or a kind of order, for which other orders have failed.
	Trial bool

	// Degraded is [policy.Account.Degraded] at the time of the grant.
	Degraded bool

	d          *Dispatcher
	granted    time.Time
	account    Account
	key        Key
	holder     uuid.UUID
	priceClass string
	stored     bool // It has a row in dispatch_permits.

	// unchecked is the state from which the permit was granted, if that happened before its order was read.
	unchecked *state

	// refused is set if a request was not sent for lack of a slot.
	refused atomic.Bool

	mu   sync.Mutex
	slot time.Time // The slot that came with the permit, by the process's clock, until a call takes it.
}

const (
	// maxBookings bounds the slots that one request may let pass because its process is stalled.
	maxBookings = 3

	// defaultPatience is how long a request without a deadline waits for its slot.
	defaultPatience = 30 * time.Second
)

// Uncounted reports whether the permit is for a purchase that uses none of its account's limits.
func (p *Permit) Uncounted() bool { return p.Purchase && !p.stored }

// Covers reports whether the permit is valid for an order. If it is not, the order must ask in a [Session].
func (p *Permit) Covers(t policy.Traits) bool { return p.unchecked == nil || !p.unchecked.SetsAside(t) }

// Reserve waits for the slot of the job's next request, and returns the context for the call. An adapter's
// first request in that context uses the slot, and each further one waits for its own. Waiting before the
// call keeps the wait out of its timeout. The error is ErrNoSlot if the wait would exceed patience.
func (p *Permit) Reserve(ctx context.Context, patience time.Duration) (context.Context, error) {
	c := &call{permit: p}
	p.mu.Lock()
	c.slot, p.slot = p.slot, time.Time{}
	p.mu.Unlock()
	if err := c.wait(ctx, patience); err != nil || p.account.RequestsPerMinute == 0 {
		return ctx, err
	}
	return carrier.WithRequestLimiter(ctx, c.await), nil
}

// Wait waits for the slot that came with the permit, and keeps it for the first call.
func (p *Permit) Wait(ctx context.Context) error {
	if p.slot.IsZero() {
		return nil
	}
	return loop.Sleep(ctx, p.slot.Sub(p.d.cfg.Now()))
}

// call paces the requests of one call to an adapter.
type call struct {
	permit *Permit

	mu   sync.Mutex
	slot time.Time // When the next request may be sent. It is zero once it has been used.
}

// wait returns once the call has a slot that has begun and is still valid.
func (c *call) wait(ctx context.Context, patience time.Duration) error {
	now := c.permit.d.cfg.Now
	deadline := now().Add(patience)
	for booked := 0; ; booked++ {
		if !c.slot.IsZero() {
			if err := loop.Sleep(ctx, c.slot.Sub(now())); err != nil {
				return err
			}
		}
		if c.permit.account.RequestsPerMinute == 0 || !c.slot.IsZero() && now().Sub(c.slot) <= policy.Tolerance {
			return nil
		}
		if booked == maxBookings {
			return ErrNoSlot
		}
		if err := c.book(ctx, max(0, deadline.Sub(now()))); err != nil {
			return err
		}
	}
}

func (c *call) book(ctx context.Context, patience time.Duration) error {
	account, ok := c.permit.account, false
	var slot time.Time
	err := c.permit.d.apply(ctx, change{account: account, apply: func(s *Session) {
		a := s.modify(account.Name)
		slot, ok = a.Continue(patience, a.now)
		slot = a.local(slot)
	}})
	switch {
	case err != nil:
		return err
	case !ok:
		return ErrNoSlot
	}
	c.slot = slot
	return nil
}

// await is called by the adapter before each request.
func (c *call) await(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	patience := defaultPatience
	if deadline, ok := ctx.Deadline(); ok {
		// A call that times out after waiting would leave its outcome unknown.
		patience = time.Until(deadline) / 2 //nolint:forbidigo // Context deadlines use the real clock.
	}
	var err error
	if c.slot.IsZero() && c.permit.account.spacing() > patience {
		// At so low a limit a call of several requests could never finish. The request goes before its slot,
		// which delays later work and keeps the average rate.
		err = c.book(ctx, policy.MaxLead)
	} else {
		err = c.wait(ctx, patience)
	}
	if c.slot = (time.Time{}); err != nil {
		c.permit.refused.Store(true)
	}
	return err
}
