package tracking

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"waybill/carrier"
	"waybill/internal/position"
	"waybill/internal/tracing"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/labeljob"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
)

// Account is an account whose labels are tracked.
type Account struct {
	Settings

	Carrier carrier.Tracker
}

func (a Account) id() string { return a.Carrier.Name() }

// Tracker works the jobs that track labels. Any number may run at once.
type Tracker struct {
	river.WorkerDefaults[jobs.TrackLabels]

	txn      txn.Runner
	river    *river.Client[pgx.Tx]
	accounts map[string]Account
	windows  map[string]*window
	yielding func() bool
	cfg      labeljob.Config
	checks   *position.Tracker[checkLane]
}

// NewTracker returns a Tracker for the accounts, which are keyed by id. yielding reports whether more urgent work needs the machine.
func NewTracker(runner txn.Runner, client *river.Client[pgx.Tx], accounts map[string]Account, yielding func() bool, cfg labeljob.Config) *Tracker {
	windows := map[string]*window{}
	for id, a := range accounts {
		windows[id] = newWindow(a.DailyRequests, a.Carrier.TrackingRules().BatchSize)
	}
	return &Tracker{
		txn: runner, river: client, accounts: accounts, windows: windows, yielding: yielding, cfg: cfg,
		checks: position.New(runner.DB, checkQueue(slices.Collect(maps.Keys(accounts))), cfg.Now),
	}
}

// NextRetry backs off after a database error.
func (t *Tracker) NextRetry(job *river.Job[jobs.TrackLabels]) time.Time {
	return t.cfg.RetryAt(labeljob.Attempt(job.JobRow, job.Args.Resumed), time.Minute)
}

// Work sends an account's requests for a few seconds. The job runs again until nothing is due or the budget is spent.
func (t *Tracker) Work(ctx context.Context, job *river.Job[jobs.TrackLabels]) error {
	a, ok := t.accounts[job.Args.Carrier]
	if !ok {
		return nil // A worker that tracks the account enqueues another job.
	}
	r := run{Tracker: t, account: a, window: t.windows[job.Args.Carrier], busy: map[uuid.UUID]bool{}, responses: make(chan response, maxParcels)}
	r.ask = labeljob.Request{
		Job: job.JobRow, Resumed: job.Args.Resumed, Kind: job.Args.Kind(), ID: job.Args.WorkID(), Carrier: a.id(), Account: a.Carrier.Account(),
		Class: policy.Background, Since: t.cfg.Now(), Patience: labeljob.Recheck,
	}
	return r.work(ctx)
}

// track sends one request, and returns each parcel's events since its purchase.
func (a Account) track(ctx context.Context, parcels []carrier.ParcelRef) (fresh []carrier.History, err error) {
	ctx, span := tracing.Call(ctx, "carrier track")
	defer func() { span.Failed(err != nil).End() }()
	if c, ok := a.Carrier.(carrier.HistoryTracker); ok {
		fresh, err = c.Histories(ctx, parcels)
	} else {
		var scans []carrier.Scan
		scans, err = a.Carrier.Track(ctx, parcels)
		for _, scan := range scans {
			fresh = append(fresh, historyOf(scan))
		}
	}
	if err != nil {
		return nil, err
	}
	if len(fresh) != len(parcels) {
		return nil, fmt.Errorf("got %d results for %d parcels", len(fresh), len(parcels))
	}
	for i, parcel := range parcels {
		fresh[i] = fresh[i].Since(parcel.SoldAt)
	}
	return fresh, nil
}
