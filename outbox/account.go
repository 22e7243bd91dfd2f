package outbox

import (
	"context"
	"time"

	"waybill/carrier"
	"waybill/outbox/internal/accountstate"
	"waybill/outbox/internal/dispatch"
)

// Account is a carrier account as a worker uses it.
type Account struct {
	Carrier carrier.Carrier

	// Timeout bounds one purchase call. It must be shorter than the carrier's lease.
	Timeout time.Duration

	// Gate is a further limit of the program's own, or nil. The dispatcher needs none.
	Gate Gate

	// Share is how many of the shared queue's workers the carrier may use. Its other purchases wait for
	// the carrier's own [Queue]. Zero means all.
	Share int

	// RequestsPerMinute limits API requests across all workers, and RatePerSecond the purchases per
	// worker. Zero means no limit.
	RequestsPerMinute, RatePerSecond float64

	// OptionsSum identifies the adapter's options, or is 0. A call that was sent under other options is
	// neither repeated nor looked up, but needs manual review.
	OptionsSum int32

	// Tracking makes a [Tracker] check the account's labels for a first scan. The zero value turns that off.
	Tracking Tracking
}

// The state of carrier accounts that all workers share.
type (
	// Accounts lists, pauses and resumes carrier accounts.
	Accounts = accountstate.Store
	// AccountState is the state of an account. Every state but AccountActive holds purchases.
	AccountState = accountstate.State
	// AccountStatus describes an account.
	AccountStatus = accountstate.Status
	// AccountSpend is an account's charges in each currency.
	AccountSpend = accountstate.Spend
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

// serve makes this process release the accounts' parked work.
func (o *Outbox) serve(accounts map[string]Account) {
	var served []dispatch.Account
	for _, a := range accounts {
		served = append(served, o.dispatchAccount(a))
	}
	o.dispatcher.Serve(served...)
}

// Dispatch runs one round of the dispatcher: it releases the parked work that the accounts of this
// process's workers allow. It is needed only with Config.ManualDispatch.
func (o *Outbox) Dispatch(ctx context.Context) error {
	_, err := o.dispatcher.Round(ctx)
	return err
}

// CarrierDown reports whether the latest purchases at an account have all failed, and whether a trial
// purchase is due. It does not read the database, and may be a second out of date.
func (o *Outbox) CarrierDown(name string) (down, trial bool) { return o.dispatcher.Down(name) }
