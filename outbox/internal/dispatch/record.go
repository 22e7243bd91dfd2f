package dispatch

import (
	"context"
	"slices"
	"sync"
	"time"
	"uuid"

	"waybill/outbox/internal/dispatch/policy"
)

const (
	// recentSale is how long a sale shows that its account works.
	recentSale = time.Minute

	// sampleLife is how long a sold order is preferred as the sample. An older one may have been erased or archived.
	sampleLife = 24 * time.Hour
)

// storedMemory is the JSON object in dispatch_accounts.memory.
type storedMemory struct {
	policy.Memory
	record
}

// record is stored beside the policy's memory. Releases before 0.5.0 drop most of it, so every field may be missing.
type record struct {
	// Sample is the order that probes normally quote. It is the latest sale or, without one, the latest unknown outcome.
	// The latter may have caused its own failure, so that its quotes fail at a healthy carrier.
	Sample [16]byte `json:"last_unknown,omitzero"`

	// SaleBegan is when the attempt of the latest sale began.
	SaleBegan time.Time `json:"sale_began,omitzero"`

	// Described is the account's health for processes that lack its configuration. It is zero while the account is healthy.
	Described description `json:"health,omitzero"`

	// Queues lets the estimate of an order's wait skip the tickets that an old snapshot keeps. It is nil without one.
	Queues []storedQueue `json:"queues,omitzero"`
}

// storedQueue is a queue that has tickets, and the time of its oldest.
type storedQueue struct {
	Need   policy.Need  `json:"need"`
	Class  policy.Class `json:"class"`
	Caller string       `json:"caller_id"`
	Since  time.Time    `json:"since"`
}

// includeInQueues makes Queues cover a ticket that is being parked, and reports whether it has changed them.
func (r *record) includeInQueues(t Ticket) bool {
	own := storedQueue{t.Need, t.Class, t.Caller, t.Since.Truncate(time.Microsecond)}
	i := slices.IndexFunc(r.Queues, func(q storedQueue) bool { return q.Need == own.Need && q.Class == own.Class && q.Caller == own.Caller })
	switch {
	case i < 0:
		r.Queues = append(r.Queues, own)
	case own.Since.Before(r.Queues[i].Since):
		r.Queues[i] = own
	default:
		return false
	}
	return true
}

type description struct {
	policy.Health

	InOutage bool `json:"in_outage"`
}

func (s *state) describe() description {
	if health := s.Health(s.now); health.State != policy.Healthy {
		return description{health, s.InOutage(s.now)}
	}
	return description{}
}

// sale is a purchase that succeeded. began is by the process's clock.
type sale struct {
	intentID uuid.UUID
	began    time.Time
}

// unstoredSales holds the latest sale with each set of traits, until the account is next stored.
type unstoredSales struct {
	mu     sync.Mutex
	latest map[policy.Traits]sale
}

func (u *unstoredSales) add(t policy.Traits, sold sale) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.latest == nil {
		u.latest = map[policy.Traits]sale{}
	}
	u.latest[t] = sold
}

func (u *unstoredSales) take() map[policy.Traits]sale {
	u.mu.Lock()
	defer u.mu.Unlock()
	taken := u.latest
	u.latest = nil
	return taken
}

func (s *state) recordSales(sales map[policy.Traits]sale) {
	for traits, sold := range sales {
		s.Disprove(traits)
		began := s.clock(sold.began)
		if began.After(s.SaleBegan) || s.SaleBegan.After(s.now) {
			s.Sample, s.SaleBegan = sold.intentID, began
		}
	}
	if len(sales) > 0 {
		s.FindKinds(s.SaleBegan, s.now)
	}
}

// SoldSince reports whether the account has recently sold a label in an attempt that began after the given time of the
// database. An earlier attempt may have passed the failing step before an outage. sample is the order to probe with.
func (p *Permit) SoldSince(ctx context.Context, since time.Time) (sold bool, sample uuid.UUID, err error) {
	err = p.d.observe(ctx, p.account, func(_ *Session, a *state) {
		sold, sample = a.SaleBegan.After(since) && a.now.Sub(a.SaleBegan) < recentSale, a.Sample
	})
	return sold, sample, err
}
