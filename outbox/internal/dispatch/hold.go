package dispatch

import (
	"cmp"
	"context"
	"time"
	"uuid"

	"waybill/internal/loop"
	"waybill/outbox/internal/dispatch/policy"
)

// renewalsPerLease makes a permit's renewal come within the margin that its lease reserves for storing the result.
const renewalsPerLease = 30

// Hold keeps a purchase in flight until release is called, which must happen before [Permit.Done]. Without it, the permit
// would expire with the lease while its label still waits to be stored, and another purchase would take its place.
//
// A hold that ends before the first renewal writes nothing. That renewal also stores a permit that came from a credit.
func (p *Permit) Hold(ctx context.Context, key Key) (release func()) {
	ctx, cancel := context.WithCancel(ctx)
	every, ended := p.account.Lease/renewalsPerLease, make(chan struct{})
	first := time.AfterFunc(every, func() {
		defer close(ended)
		p.stored, p.key, p.holder = true, key, cmp.Or(p.holder, uuid.New())
		loop.Run(ctx, func() time.Duration {
			// After an error, the next renewal tries again. No purchase is granted meanwhile, because that needs the same tables.
			_ = p.d.apply(ctx, change{account: p.account, apply: func(s *Session) {
				a := s.accounts[p.account.Name]
				s.store(a, Ticket{Key: key, Work: policy.Work{Need: policy.Purchase}}, policy.Grant{Slot: a.now}, p.holder)
			}})
			return every
		})
	})
	return func() {
		if cancel(); !first.Stop() {
			<-ended
		}
	}
}
