package outbox

import (
	"context"
	"errors"
	"fmt"

	"waybill/carrier"
	"waybill/outbox/fetch"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
	"waybill/outbox/manifest"
	"waybill/outbox/purchase"
	"waybill/outbox/recovery"
	"waybill/outbox/search"
	"waybill/outbox/settle"
	"waybill/outbox/tracking"
	"waybill/outbox/void"
)

// NewVoider returns a Voider for the named accounts. Jobs of other accounts wait.
func (o *Outbox) NewVoider(accounts map[string]purchase.Account) *void.Voider {
	cfg := o.Purchases.LabelJobs("voider", "label_id", accounts)
	tracked, _ := trackedAccounts(accounts) // An account that cannot track sends no automatic void.
	// The check before an implied void also uses the accounts whose tracking is off.
	for name, a := range accounts {
		if c, ok := a.Carrier.(carrier.Tracker); ok && a.Tracking.DailyRequests <= 0 && c.TrackingRules().BatchSize > 0 {
			tracked[name] = tracking.Account{Carrier: c}
		}
	}
	return void.NewVoider(o.txn, o.river, tracking.Guard(tracking.NewTracker(o.txn, o.river, tracked, o.dispatcher.Contended, cfg)), cfg)
}

// NewFetcher returns a Fetcher for the named accounts. Jobs of other accounts wait.
func (o *Outbox) NewFetcher(accounts map[string]purchase.Account) *fetch.Fetcher {
	return fetch.NewFetcher(o.Documents, o.Purchases.LabelJobs("fetcher", "label_id", accounts))
}

// NewSearcher turns searches on and returns their worker for the named accounts. The program must work
// [jobs.SearchQueue] with it and call [Outbox.EnqueueSearches]. Without a Searcher, an unknown outcome at a blind
// carrier goes straight to manual review.
func (o *Outbox) NewSearcher(accounts map[string]purchase.Account) *search.Searcher {
	o.Purchases.Searches.Store(true)
	store := search.Store{
		Txn: o.txn, River: o.river, Policy: o.cfg.Policy, Guard: o.requireLineage,
		Complete: o.intents.ConcludeSearch, RecordExtra: o.intents.RecordExtra, ShipAnyway: map[string]machine.ShipAnyway{},
	}
	for name, a := range accounts {
		store.ShipAnyway[name] = a.ShipAnyway
	}
	return search.NewSearcher(store, o.Purchases.LabelJobs("searcher", "intent_id", accounts), o.Purchases.ReportSearch)
}

// EnqueueSearches enqueues a job for every search whose next step is due. It also ends the orders in doubt that were
// cancelled and replaced by a later version, and begins the search for their labels. Call it about once a second.
func (o *Outbox) EnqueueSearches(ctx context.Context) error {
	if err := (jobs.Requeuer{Txn: o.txn, Client: o.river}).EnqueueSearches(ctx); err != nil || o.lineage.Lost() {
		return err
	}
	return settle.Replaced{Txn: o.txn, Guard: o.requireLineage, Complete: o.intents.ConcludeSearch}.End(ctx)
}

// NewChecker makes recoveries look up a parcel's other versions at the named accounts, and returns the
// worker of those lookups. The program must work [jobs.SearchQueue] with it and call [Outbox.AdvanceRecovery].
// Without a Checker, a recovery knows only the versions that have been ordered again.
func (o *Outbox) NewChecker(accounts map[string]purchase.Account) *recovery.Checker {
	planner := &recovery.Planner{Txn: o.txn, River: o.river}
	for name, a := range accounts {
		account := recovery.Account{Name: name, Number: a.Carrier.Account(), Lookup: purchase.FindsByReference(a), Apart: a.Apart}
		_, account.Pieces = a.Carrier.(carrier.MultiPiece)
		account.Search, account.SearchByReference = recovery.Searches(a.Carrier) && !a.Invents, recovery.SearchesByReference(a.Carrier)
		if account.Lookup {
			account.Settles = a.Timeout + a.Carrier.Capabilities().Lookup.QuietPeriod()
		}
		planner.Accounts = append(planner.Accounts, account)
	}
	o.Purchases.Planner.Store(planner)
	return recovery.NewChecker(o.txn, o.river, o.Purchases.LabelJobs("checker", "check_id", accounts))
}

// AdvanceRecovery plans a recovery's lookups and applies their results. It returns the number of intents
// that it dealt with. Call it about once a second, after [Outbox.NewChecker].
func (o *Outbox) AdvanceRecovery(ctx context.Context) (int, error) {
	planner := o.Purchases.Planner.Load()
	if planner == nil || o.Inert() {
		return 0, nil
	}
	return planner.Advance(ctx)
}

// NewManifester returns the worker of manifests for the named accounts. The program must work [jobs.HandoverQueue] with it.
func (o *Outbox) NewManifester(accounts map[string]purchase.Account) *manifest.Sender {
	return manifest.NewSender(o.txn, o.river, o.leases, o.Purchases.LabelJobs("manifester", "batch_id", accounts))
}

// NewTracker returns a Tracker for those of the named accounts that have Tracking. The program must work
// [jobs.HandoverQueue] with it, and call its Schedule method every few seconds.
func (o *Outbox) NewTracker(accounts map[string]purchase.Account) (*tracking.Tracker, error) {
	tracked, err := trackedAccounts(accounts)
	if err != nil {
		return nil, err
	}
	return tracking.NewTracker(o.txn, o.river, tracked, o.dispatcher.Contended, o.Purchases.LabelJobs("tracker", "work_id", accounts)), nil
}

// trackedAccounts returns the accounts that have Tracking and support it, and an error for those that do not support it.
func trackedAccounts(accounts map[string]purchase.Account) (tracked map[string]tracking.Account, err error) {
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
