package outbox

import (
	"context"
	"time"

	"waybill/carrier"
	"waybill/outbox/internal/purchase"
	"waybill/outbox/internal/recovery"
)

// ErrNoRecovery means that no recovery is open, and ErrRecovering that one since the same time is.
var (
	ErrNoRecovery = recovery.ErrNone
	ErrRecovering = recovery.ErrOpen
)

// Recovery describes the restore of a backup.
type Recovery struct {
	// LostSince is the last moment that the backup holds.
	LostSince time.Time
	Actor     string
	Why       string

	// CheckLabels is how many of the backup's latest labels are looked up, to find voids that were lost.
	CheckLabels int
}

type (
	// RecoveryStatus describes the latest recovery.
	RecoveryStatus = recovery.Status
	// RecoveryProblem is a version of a parcel that needs attention.
	RecoveryProblem = recovery.Problem
	// Checker works the jobs that look up a parcel's other versions during a recovery.
	Checker = recovery.Checker
)

// The kinds of RecoveryProblem.
const (
	UnclaimedLabel   = recovery.Unclaimed
	UncheckedVersion = recovery.Unchecked
	TwoLiveLabels    = recovery.Duplicate
)

// BeginRecovery makes workers assume that every unfinished or new order may already have been bought.
// Repeating it is refused with ErrRecovering. A recovery since another time is another restore, and
// protects all intents anew.
func (o *Outbox) BeginRecovery(ctx context.Context, r Recovery) error {
	return recovery.Begin(ctx, o.db, recovery.Restore(r))
}

// EndRecovery declares that no more lost orders will be repeated, and returns the number of intents in
// manual review. Intents ordered until now, and labels that a lookup has found, stay protected.
func (o *Outbox) EndRecovery(ctx context.Context, actor, why string) (waiting int, err error) {
	return recovery.End(ctx, o.db, actor, why)
}

// MayBeLost reports whether an order may repeat one that a restore has lost: a recovery is open, or an
// earlier one has found its label.
func (o *Outbox) MayBeLost(ctx context.Context, p Parcel) (bool, error) {
	return recovery.MayBeLost(ctx, o.db, p)
}

// RecoveryStatus returns what the latest recovery has done and what remains, or ErrNoRecovery.
func (o *Outbox) RecoveryStatus(ctx context.Context) (RecoveryStatus, error) {
	return recovery.ReadStatus(ctx, o.db)
}

// NewChecker makes recoveries look up a parcel's other versions at the named accounts, and returns the
// worker of those lookups. The program must work [SearchQueue] with it and call [Outbox.AdvanceRecovery].
// Without a Checker, a recovery knows only the versions that have been ordered again.
func (o *Outbox) NewChecker(accounts map[string]Account) *Checker {
	planner := &recovery.Planner{Txn: o.txn, River: o.river}
	for name, a := range accounts {
		account := recovery.Account{Name: name, Number: a.Carrier.Account(), Lookup: purchase.FindsByReference(a)}
		_, account.Pieces = a.Carrier.(carrier.MultiPiece)
		if account.Lookup {
			account.Settles = a.Timeout + a.Carrier.Capabilities().Lookup.QuietPeriod()
		}
		planner.Accounts = append(planner.Accounts, account)
	}
	o.planner.Store(planner)
	o.purchases.Checks.Store(true)
	return recovery.NewChecker(o.txn, o.river, o.purchases.LabelJobs("checker", "check_id", accounts))
}

// AdvanceRecovery plans a recovery's lookups and applies their results. It returns the number of intents
// that it dealt with. Call it about once a second, after [Outbox.NewChecker].
func (o *Outbox) AdvanceRecovery(ctx context.Context) (int, error) {
	planner := o.planner.Load()
	if planner == nil || o.Inert() {
		return 0, nil
	}
	return planner.Advance(ctx)
}
