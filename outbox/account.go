package outbox

import (
	"context"

	"waybill/carrier"
	"waybill/outbox/internal/accountstate"
	"waybill/outbox/internal/machine"
	"waybill/outbox/internal/purchase"
)

// Account configures a carrier account for a worker. Carrier is its adapter, and Timeout limits one purchase call and must
// be shorter than the lease. [purchase.Account] describes the optional limits.
type Account = purchase.Account

// ShipAnyway is the risk of a second charge that an account accepts in order to avoid manual review.
type ShipAnyway = machine.ShipAnyway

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
	// AccountRisk sums up what an account has risked by closing calls without proof.
	AccountRisk = accountstate.Risk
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

// RemovedAccount is an account that no running worker has configured, and its open work.
type RemovedAccount = accountstate.Removed

// CheckAccounts finds the accounts that no running worker has configured, and wakes their waiting work so that it can move
// or go to manual review. It returns how many jobs it requeued. Call it about every five seconds.
func (o *Outbox) CheckAccounts(ctx context.Context) (freed int, err error) {
	return o.purchases.CheckAccounts(ctx)
}

// Rates quotes a shipment within the account's shared request limit and its Timeout. The error is
// [carrier.ErrNoRates] if the carrier cannot quote, and a [*carrier.AccountError] if it is throttled
// or the limit leaves no room within five seconds.
func (o *Outbox) Rates(ctx context.Context, a Account, s carrier.Shipment) ([]carrier.Rate, error) {
	return o.purchases.Rates(ctx, a, s)
}

// Dispatch runs one round of the dispatcher: it releases the parked work that the accounts of this
// process's workers allow. It is needed only with Config.ManualDispatch.
func (o *Outbox) Dispatch(ctx context.Context) error {
	_, err := o.dispatcher.Round(ctx)
	return err
}

// CarrierDown reports whether the latest purchases at an account have all failed or it is over its doubt budget, and
// whether a trial purchase is due. It does not read the database, and may be a second out of date.
func (o *Outbox) CarrierDown(name string) (down, trial bool) { return o.dispatcher.Down(name) }
