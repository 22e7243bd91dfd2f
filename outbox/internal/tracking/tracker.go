package tracking

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/platform/tracing"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/jobs"
	"waybill/outbox/internal/labeljob"
	"waybill/outbox/internal/txn"
)

// Account is an account whose labels are tracked.
type Account struct {
	Settings

	Carrier carrier.Tracker
}

func (a Account) id() string { return a.Carrier.Name() }

// Tracker works the jobs that check labels for a scan. Any number may run at once.
type Tracker struct {
	river.WorkerDefaults[jobs.TrackLabels]

	txn      txn.Runner
	river    *river.Client[pgx.Tx]
	accounts map[string]Account
	cfg      labeljob.Config
}

// NewTracker returns a Tracker for the accounts, which are keyed by id.
func NewTracker(runner txn.Runner, client *river.Client[pgx.Tx], accounts map[string]Account, cfg labeljob.Config) *Tracker {
	return &Tracker{txn: runner, river: client, accounts: accounts, cfg: cfg}
}

// NextRetry backs off after a database error.
func (t *Tracker) NextRetry(job *river.Job[jobs.TrackLabels]) time.Time {
	return t.cfg.RetryAt(labeljob.Attempt(job.JobRow, job.Args.Resumed), time.Minute)
}

// Work sends one request for an account. The job runs again until nothing is due or the budget is spent.
func (t *Tracker) Work(ctx context.Context, job *river.Job[jobs.TrackLabels]) error {
	a, ok := t.accounts[job.Args.Carrier]
	if !ok {
		return nil // A worker that tracks the account enqueues another job.
	}
	ctx, permit, err := t.cfg.Permit(ctx, labeljob.Request{
		Job: job.JobRow, Resumed: job.Args.Resumed, Kind: job.Args.Kind(), ID: job.Args.WorkID(), Carrier: a.id(), Account: a.Carrier.Account(),
		Class: policy.Background, Since: t.cfg.Now(), Patience: labeljob.Recheck,
	})
	if err != nil {
		return err
	}
	defer permit.Release()
	checks, err := t.claim(ctx, a)
	if err != nil || len(checks) == 0 {
		return err
	}
	scans, err := track(ctx, a.Carrier, checks, permit.Timeout)
	ctx = context.WithoutCancel(ctx)
	if err != nil {
		// The dispatcher is not told. Tracking often has its own credentials and quota, and must not hold purchases.
		t.cfg.Logger.Warn("a tracking request failed", zap.String("carrier", a.id()), zap.String("error", carrier.Sanitise(err.Error())))
		return t.recordFailure(ctx, a, checks, err)
	}
	more, err := t.record(ctx, a, checks, scans)
	if err != nil {
		return fmt.Errorf("recording the scans of account %s: %w", a.id(), err)
	}
	if more {
		return river.JobSnooze(0)
	}
	return nil
}

func track(ctx context.Context, c carrier.Tracker, checks []check, timeout time.Duration) ([]carrier.Scan, error) {
	var parcels []carrier.ParcelRef
	for _, check := range checks {
		parcels = append(parcels, check.parcels[check.from:check.to]...)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	ctx, span := tracing.Call(ctx, "carrier track")
	scans, err := c.Track(ctx, parcels)
	if err == nil && len(scans) != len(parcels) {
		err = fmt.Errorf("got %d results for %d parcels", len(scans), len(parcels))
	}
	span.Failed(err != nil).End()
	return scans, err
}
