package purchase

import (
	"strconv"
	"time"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/intent"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/tracking"
)

// Account is a carrier account as a worker uses it.
type Account struct {
	Carrier carrier.Carrier

	// Company is any text that is the same for the accounts of one carrier.
	Company string

	// Apart lists the ids of the accounts that sell test labels if this one sells real ones, and the reverse.
	Apart []string

	// Invents is true if the account may show labels that it has not sold. It is then no witness of a restore.
	Invents bool

	// Timeout bounds one purchase call. It must be shorter than the account's lease.
	Timeout time.Duration

	// Share is how many of the shared queue's workers the account may use. Its other purchases wait for the
	// account's own queue. Zero means all.
	Share int

	// RequestsPerMinute limits API requests across all workers, and RatePerSecond the purchases per worker. Zero
	// means no limit.
	RequestsPerMinute, RatePerSecond float64

	// DoubtBudget is twice the number of orders in doubt at which the account gets only trial purchases. Zero means 10.
	DoubtBudget int

	// ShipAnyway lets a blind account with a search buy again although a call may have been charged. The zero value
	// turns that off.
	ShipAnyway machine.ShipAnyway

	// OptionsSum identifies the adapter's options, or is 0. A call that was sent under other options is neither
	// repeated nor looked up, but needs manual review.
	OptionsSum int32

	// Credentials returns a digest of the carrier's address and the secret in use. It may be nil. A call that was sent with other
	// credentials is repeated or written off only after the account has shown a label that it sold under those.
	Credentials func() int32

	// Configuration is any text that changes when the account's settings do. The account then starts with few purchases
	// at once, as a new one does. A change of its number or OptionsSum always has that effect.
	Configuration string

	// Tracking makes a tracker check the account's labels for a first scan. The zero value turns that off.
	Tracking tracking.Settings

	// Calendar replaces a ship date that has passed. If it is nil, the new date is today or that of a [carrier.Rescheduler].
	Calendar carrier.Calendar
}

// blind reports whether the account offers no way to learn the outcome of a purchase whose response was lost.
func (a Account) blind() bool { return a.Carrier.Capabilities().Class(0) == carrier.Blind }

// slotWaits is how much longer a lease is at an account with a low request limit, so that a quote, a preparation and
// the purchase each have time to wait for their slot.
func (a Account) slotWaits() time.Duration {
	spacing := policy.Limits{RequestsPerMinute: a.RequestsPerMinute}.Spacing()
	if spacing < 2*time.Second || spacing > 2*time.Minute {
		return 0
	}
	return 4 * spacing
}

// FindsByReference reports whether the account can look a label up without the carrier key that bought it.
func FindsByReference(a Account) bool {
	lookup := a.Carrier.Capabilities().Lookup
	return lookup != nil && !lookup.ByKey
}

// describe returns the account as a claim records it. Its search counts only if this process works searches.
func (s *Service) describe(a Account) intent.Account {
	caps := a.Carrier.Capabilities()
	if !s.Searches.Load() {
		caps.Search = nil
	}
	return intent.Account{ID: a.Carrier.Name(), Number: a.Carrier.Account(), Options: a.OptionsSum, Credentials: a.credentials(), Caps: caps}
}

// Limits returns the account as the dispatcher sees it.
func (s *Service) Limits(a Account) dispatch.Account {
	name, caps := a.Carrier.Name(), a.Carrier.Capabilities()
	d := dispatch.Account{
		Name: name, RequestsPerMinute: a.RequestsPerMinute, RatePerSecond: a.RatePerSecond, DoubtBudget: a.DoubtBudget,
		Lease: s.cfg.Leases.Of(name) + a.slotWaits(), Queue: jobs.SharedQueue,
		Resolves:      !a.blind(),
		Configuration: a.Carrier.Account() + " " + strconv.Itoa(int(a.OptionsSum)) + " " + a.Configuration,
	}
	if caps.Lookup != nil && (caps.Class(0) != carrier.Keyed || machine.ReplaysFailures(caps)) {
		d.QuietPeriod = caps.Lookup.QuietPeriod()
	}
	if a.Share > 0 {
		d.Queue = jobs.Queue(name)
	}
	return d
}

// serve makes this process release the accounts' parked work.
func (s *Service) serve(accounts map[string]Account) {
	var served []dispatch.Account
	for _, a := range accounts {
		account := s.Limits(a)
		account.Probe = s.probe(a)
		served = append(served, account)
	}
	s.cfg.Dispatcher.Serve(served...)
}
