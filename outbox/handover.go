package outbox

import (
	"context"
	"errors"
	"fmt"

	"github.com/google/uuid"

	"waybill/carrier"
	"waybill/internal/platform/derived"
	"waybill/outbox/internal/manifest"
	"waybill/outbox/internal/query"
	"waybill/outbox/internal/tracking"
)

// Scope says whose labels an operation concerns: one caller's, or all.
type Scope = query.Scope

// End-of-day manifests.
type (
	// Manifests creates, reads and cancels manifests.
	Manifests = manifest.Service
	// ManifestRequest asks for a manifest.
	ManifestRequest = manifest.Request
	// Manifest is a manifest with its batches, its forms and the labels that were left off.
	Manifest = manifest.Manifest
	// ManifestFilter selects manifests.
	ManifestFilter = manifest.Filter
	// ManifestGroup counts the labels that are ready for one manifest.
	ManifestGroup = manifest.Group
	// ManifestReadiness lists the groups of labels that are ready for a manifest.
	ManifestReadiness = manifest.Readiness
	// Manifester works the jobs of manifests. Any number may run at once.
	Manifester = manifest.Sender
)

// Tracking and unused labels.
type (
	// LabelTracking is a label with the history of each of its pieces.
	LabelTracking = query.Tracking
	// Tracking configures how an account's labels are tracked.
	Tracking = tracking.Settings
	// Tracker works the jobs that track labels. Any number may run at once.
	Tracker = tracking.Tracker
	// UnusedFilter selects unused labels.
	UnusedFilter = tracking.Filter
	// UnusedLabel is a prepaid label that should have shipped and has no scan.
	UnusedLabel = tracking.Unused
	// UnusedTotal is the value of the unused labels in one currency.
	UnusedTotal = tracking.Total
	// VoidResult is the result of [Outbox.VoidLabels] for one label.
	VoidResult = tracking.VoidResult
)

// The numbers of label ids that a manifest request and a bulk void may have.
const (
	MaxManifestLabelIDs = manifest.MaxLabelIDs
	MaxVoidLabelIDs     = tracking.MaxVoids
)

// Manifests returns the interface to the manifests of the accounts, which are normally a *catalog.Catalog.
func (o *Outbox) Manifests(carriers manifest.Carriers) *Manifests {
	return manifest.NewService(o.txn, o.river, o.scans, carriers)
}

// NewManifester returns a Manifester for the named accounts. The program must work [HandoverQueue] with it.
func (o *Outbox) NewManifester(accounts map[string]Account) *Manifester {
	return manifest.NewSender(o.txn, o.river, o.leases, o.purchases.LabelJobs("manifester", "batch_id", accounts))
}

// NewTracker returns a Tracker for those of the named accounts that have Tracking. The program must work
// [HandoverQueue] with it, and call its Schedule method every few seconds.
func (o *Outbox) NewTracker(accounts map[string]Account) (*Tracker, error) {
	tracked, err := trackedAccounts(accounts)
	if err != nil {
		return nil, err
	}
	return tracking.NewTracker(o.txn, o.river, tracked, o.dispatcher.Contended, o.purchases.LabelJobs("tracker", "work_id", accounts)), nil
}

// trackedAccounts returns the accounts that have Tracking and support it, and an error for those that do not support it.
func trackedAccounts(accounts map[string]Account) (tracked map[string]tracking.Account, err error) {
	tracked = map[string]tracking.Account{}
	for name, a := range accounts {
		c, tracks := a.Carrier.(carrier.Tracker)
		_, follows := a.Carrier.(carrier.HistoryTracker)
		switch {
		case a.Tracking.DailyRequests <= 0:
		case !tracks || c.TrackingRules().BatchSize <= 0:
			err = errors.Join(err, fmt.Errorf("carrier %s: tracking is configured, but the account cannot track parcels", name))
		case a.Tracking.Delivery && !follows:
			err = errors.Join(err, fmt.Errorf("carrier %s: delivery tracking is configured, but the account reports only the first scan", name))
		default:
			tracked[name] = tracking.Account{Settings: a.Tracking, Carrier: c}
		}
	}
	return tracked, err
}

func (o *Outbox) unused() tracking.Report {
	return tracking.Report{Txn: o.txn, River: o.river, Conns: o.changes}
}

// UnusedLabels returns a page of unused labels, nearest refund deadline first, and whether more follow.
func (o *Outbox) UnusedLabels(ctx context.Context, scope Scope, f UnusedFilter, page Page) ([]UnusedLabel, bool, error) {
	leave, err := o.scans.Acquire(ctx, scope.CallerID)
	if err != nil {
		return nil, false, err
	}
	defer leave()
	return o.unused().List(ctx, scope, f, page)
}

// UnusedTotals adds up all pages of UnusedLabels, by currency.
func (o *Outbox) UnusedTotals(ctx context.Context, scope Scope, f UnusedFilter) ([]UnusedTotal, error) {
	leave, err := o.scans.Acquire(ctx, scope.CallerID)
	if err != nil {
		return nil, err
	}
	defer leave()
	return o.unused().Totals(ctx, scope, f)
}

// VoidLabels requests the void of up to [MaxVoidLabelIDs] labels, except those that are held or scanned, and
// returns a result for each id in order. It is safe to repeat.
func (o *Outbox) VoidLabels(ctx context.Context, scope Scope, ids []uuid.UUID) ([]VoidResult, error) {
	return o.unused().Void(ctx, scope, ids)
}

// DerivedTables returns the tables that a worker should keep up to date, so that the readers of manifests need not.
func (*Outbox) DerivedTables() []derived.Table {
	return []derived.Table{manifest.Unmanifested, manifest.Counts}
}
