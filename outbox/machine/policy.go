package machine

import (
	"cmp"
	"time"

	"waybill/carrier"
)

// Policy bounds how often an intent is tried. Zero values take the defaults.
type Policy struct {
	// MaxCalls is the number of purchase calls after which an intent fails, or stays in doubt if a
	// call is open. By default it is 50, not counting the calls that fail during an outage.
	MaxCalls int

	// MaxChargeableCalls caps the calls that could each have been charged: the first, and each one
	// with a new key or no key after an unknown outcome. The intent then fails if lookups prove
	// that nothing was sold, and otherwise needs manual review. Default 3.
	MaxChargeableCalls int

	// MaxUnreadableCalls is the lower cap that applies after an unreadable response. Default 2.
	MaxUnreadableCalls int

	// MinLookups is the number of empty lookups needed to prove that nothing was bought. Default 6.
	MinLookups int

	// MaxFailedLookups is the number of consecutive failed lookups before manual review. Default 500.
	MaxFailedLookups int

	// MinSpacing is the minimum time between two lookups. Default 0.4 s.
	MinSpacing time.Duration

	// MaxDeferrals is the number of Retry-After responses after which they count against MaxCalls.
	// Account faults never count. Default 500.
	MaxDeferrals int

	// ReviewAfter is how long a search may take before manual review is requested. The search continues
	// afterwards. Default 30 s.
	ReviewAfter time.Duration

	// waitsOutOutages is false if MaxCalls was set explicitly.
	waitsOutOutages bool
}

const (
	// maxRepeats is the number of identical responses after which another call is pointless.
	maxRepeats = 3

	// callsPerChoice is the number of transient failures after which an order prefers another choice.
	callsPerChoice = 3

	// shortDelay is the longest Retry-After for one order that it waits out although it has an alternative.
	shortDelay = 30 * time.Second

	// heldDelay is how long an intent waits after an account fault. It exceeds the interval of the
	// account's trial purchases, so one order that always causes the fault cannot block the others.
	heldDelay = 15 * time.Second
)

// WithDefaults fills in the zero fields.
func (p Policy) WithDefaults() Policy {
	if p.MaxCalls == 0 {
		p.MaxCalls, p.waitsOutOutages = 50, true
	}
	p.MinLookups = cmp.Or(p.MinLookups, 6)
	p.MaxFailedLookups = cmp.Or(p.MaxFailedLookups, 500)
	p.MinSpacing = cmp.Or(p.MinSpacing, 400*time.Millisecond)
	p.MaxDeferrals = cmp.Or(p.MaxDeferrals, 500)
	p.MaxChargeableCalls = cmp.Or(p.MaxChargeableCalls, 3)
	p.MaxUnreadableCalls = cmp.Or(p.MaxUnreadableCalls, 2)
	p.ReviewAfter = cmp.Or(p.ReviewAfter, 30*time.Second)
	return p
}

// spacing spreads the required lookups over the quiet period and one more interval. A clock that is stepped forward
// ends only the interval in which that happens, so the whole period still elapses.
func (p Policy) spacing(l carrier.Lookup) time.Duration {
	return max(p.MinSpacing, l.QuietPeriod()/time.Duration(max(1, p.MinLookups-2)))
}

func (p Policy) chargeableCalls(unreadable bool) int {
	if unreadable {
		return min(p.MaxChargeableCalls, p.MaxUnreadableCalls)
	}
	return p.MaxChargeableCalls
}
