package manifest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/fault"
	"waybill/internal/tracing"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/labeljob"
	"waybill/outbox/internal/txn"
	"waybill/outbox/jobs"
	"waybill/outbox/problem"
)

// Sender works the jobs of manifests. Any number may run at once.
type Sender struct {
	river.WorkerDefaults[jobs.SendManifest]

	txn    txn.Runner
	river  *river.Client[pgx.Tx]
	leases jobs.Leases
	cfg    labeljob.Config
}

// NewSender returns a Sender.
func NewSender(runner txn.Runner, client *river.Client[pgx.Tx], leases jobs.Leases, cfg labeljob.Config) *Sender {
	return &Sender{txn: runner, river: client, leases: leases, cfg: cfg}
}

// NextRetry backs off after a database error.
func (s *Sender) NextRetry(job *river.Job[jobs.SendManifest]) time.Time {
	return s.cfg.RetryAt(labeljob.Attempt(job.JobRow, job.Args.Resumed), maxBackoff)
}

// Work takes a batch's next step. The job is postponed until the batch has no more.
func (s *Sender) Work(ctx context.Context, job *river.Job[jobs.SendManifest]) error {
	a := &attempt{txn: s.txn, river: s.river, token: uuid.New(), lease: s.leases.Of(job.Args.Carrier)}
	switch err := a.load(ctx, job.Args.BatchID); {
	case errors.Is(err, problem.ErrNotFound):
		return nil
	case err != nil:
		return err
	case a.dueAt.After(a.now):
		return river.JobSnooze(a.dueAt.Sub(a.now))
	}
	ctx, permit, err := s.cfg.Permit(ctx, labeljob.Request{
		Job: job.JobRow, Resumed: job.Args.Resumed, Kind: job.Args.Kind(), ID: a.id, Carrier: a.carrier, Account: a.account,
		Class: policy.Resolve, Caller: a.caller, Since: a.createdAt, Patience: labeljob.Recheck,
	})
	if err != nil {
		return err
	}
	err = s.step(context.WithoutCancel(ctx), a, permit)
	if errors.Is(err, errLeaseEnded) {
		return river.JobSnooze(time.Second)
	}
	return err
}

func (s *Sender) step(ctx context.Context, a *attempt, permit labeljob.Permit) error {
	began := s.cfg.Now()
	if err := a.claim(ctx); err != nil {
		return err
	}
	account, ok := permit.Carrier.(carrier.Manifester)
	if !ok {
		return fmt.Errorf("account %s takes no manifests in this worker", a.carrier)
	}
	reader := newLabelReader(s.txn.DB, map[string]carrier.Manifester{a.carrier: account})
	labels, err := reader.onBatch(ctx, a.id)
	if err != nil {
		return err
	}
	lookup := a.open || a.state == Created
	if !lookup {
		if labels, err = a.addOpenLabels(ctx, reader, labels); err != nil {
			return err
		}
		read := labels
		var c conclusion
		if labels, c = a.review(read); labels == nil {
			return s.finish(ctx, a, c, nil)
		}
		if labels[0] != read[0] { // A lookup takes the sender from the first label that was sent, and must repeat this request.
			if err := reader.takeShipment(ctx, labels[0]); err != nil {
				return err
			}
		}
		began = s.cfg.Now()
		if err := a.recordCall(ctx, c.entries, quietPeriod(account)); err != nil {
			return err
		}
		if lookup = !a.lostSince.IsZero(); lookup {
			a.firstCalledAt = a.lostSince
		}
	}
	call := account.Manifest
	if lookup {
		call = account.FindManifest
	}
	result, err := s.send(ctx, call, a.request(labels), began.Add(permit.Timeout))
	if err != nil {
		return err
	}
	permit.Observe(ctx, throttleOf(result))
	if result.Outcome == carrier.ManifestRejected { // A void may have arrived meanwhile.
		if labels, err = reader.onBatch(ctx, a.id); err != nil {
			return err
		}
	}
	c := a.conclude(result, lookup, labels)
	if permit.Counts(ctx, throttleOf(result)) {
		c = a.count(c)
	}
	return s.finish(ctx, a, c, labels)
}

// quietPeriod is how long the carrier may take to show a request that it has received.
func quietPeriod(c carrier.Carrier) time.Duration {
	if lookup := c.Capabilities().Lookup; lookup != nil {
		return lookup.QuietPeriod()
	}
	return 0
}

// addOpenLabels adds the labels that a close of the whole account would take besides the batch's own.
func (a *attempt) addOpenLabels(ctx context.Context, reader *labelReader, labels []*label) ([]*label, error) {
	if !a.wholeAccount {
		return labels, nil
	}
	day, err := reader.wholeDay(ctx, a.carrier, a.shipDate)
	return append(labels, slices.DeleteFunc(day, func(l *label) bool {
		return l.group == nil || !bytes.Equal(l.group.hash[:], a.groupHash)
	})...), err
}

// send makes a request that ends by the deadline, which lies within the lease. A process that has been
// paused beyond it sends nothing.
func (s *Sender) send(
	ctx context.Context, call func(context.Context, carrier.ManifestRequest) carrier.ManifestResult, r carrier.ManifestRequest, deadline time.Time,
) (carrier.ManifestResult, error) {
	if err := fault.Point(ctx, "manifest", "before_send"); err != nil {
		return carrier.ManifestResult{}, err
	}
	left := deadline.Sub(s.cfg.Now())
	if left <= 0 {
		return carrier.ManifestResult{}, errLeaseEnded
	}
	calling, cancel := context.WithTimeout(ctx, left)
	defer cancel()
	calling, span := tracing.Call(calling, "carrier manifest")
	result := call(calling, r)
	span.Failed(result.Outcome != carrier.ManifestCreated).End()
	return result, fault.Point(ctx, "manifest", "after_answer")
}

// throttleOf returns the account error of a throttled request. Other faults stay with the batch: a
// credential that lacks the manifest API can still buy labels.
func throttleOf(r carrier.ManifestResult) error {
	if r.AccountFault != carrier.Throttled {
		return nil
	}
	return &carrier.AccountError{Fault: r.AccountFault, Code: r.Code, RetryAfter: r.RetryAfter}
}

// finish records a conclusion, and returns the job's result.
func (s *Sender) finish(ctx context.Context, a *attempt, c conclusion, labels []*label) error {
	var forms *formSet
	if c.result.Outcome == carrier.ManifestCreated && c.state == Created {
		forms = a.newFormSet(ctx, c.result.Forms, labels)
	}
	more, err := a.record(ctx, c, forms)
	if err != nil {
		return err
	}
	if c.state == InDoubt || c.state == Failed && c.reason != reasonNoLabels {
		s.cfg.Logger.Warn("a manifest has ended without a form", zap.Stringer("manifest_id", a.manifestID),
			zap.String("carrier", a.carrier), zap.String("reason", c.reason), zap.String("carrier_code", carrier.Sanitise(c.result.Code)))
	}
	if more {
		return river.JobSnooze(c.wait)
	}
	return nil
}
