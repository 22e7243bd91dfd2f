package void

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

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
)

// The reasons in a void's timeline entries.
const (
	reasonAnswered = "void_answered"
	reasonUnknown  = "void_outcome_unknown"
	reasonGivenUp  = "void_given_up"
	reasonTooLate  = "void_asked_too_late"
	reasonFound    = "void_found_by_lookup"
	reasonStopped  = "void_stopped"
)

// Retries are the attempts of a void. After the last, it is in doubt.
var Retries = labeljob.Backoff(time.Hour).For(3 * day)

// Voider works the jobs that void labels. Any number may run at once.
type Voider struct {
	river.WorkerDefaults[jobs.VoidLabel]

	store store
	guard Guard
	cfg   labeljob.Config
}

// NewVoider returns a Voider that enqueues webhook deliveries with client.
func NewVoider(runner txn.Runner, client *river.Client[pgx.Tx], guard Guard, cfg labeljob.Config) *Voider {
	return &Voider{store: store{runner, client}, guard: guard, cfg: cfg}
}

// NextRetry backs off after a database error, or an attempt that did not count.
func (v *Voider) NextRetry(job *river.Job[jobs.VoidLabel]) time.Time {
	return v.cfg.RetryAt(labeljob.Attempt(job.JobRow, job.Args.Resumed), Retries.Max)
}

// Work sends one void and records the response. After an unknown outcome, the job runs again.
func (v *Voider) Work(ctx context.Context, job *river.Job[jobs.VoidLabel]) error {
	p, err := v.store.load(ctx, job.Args.LabelID)
	switch {
	case err != nil || p == nil:
		return err
	case p.reusable: // Checked before asking for a permit, because a removed account may never return.
		state, result := p.tooLate()
		return v.store.record(ctx, p, state, reasonTooLate, result)
	}
	class := policy.Background
	if p.lost { // Its order waits for the void.
		class = policy.Resolve
	}
	ctx, permit, err := v.cfg.Permit(ctx, labeljob.Request{
		Job: job.JobRow, Resumed: job.Args.Resumed, Kind: job.Args.Kind(), ID: p.labelID, Carrier: job.Args.Carrier, Account: p.account,
		Class: class, Caller: p.caller, Since: p.requestedAt, Patience: labeljob.Recheck,
	})
	if err != nil {
		return err
	}
	err = v.attempt(ctx, permit, p, labeljob.Attempt(job.JobRow, job.Args.Resumed) > 1 || p.sentBefore)
	if errors.Is(err, errChanged) {
		return river.JobSnooze(0)
	}
	return err
}

func (v *Voider) attempt(ctx context.Context, permit labeljob.Permit, p *pending, repeat bool) error {
	// The checks and the void share one timeout, which leaves the job time to record the result. The checks get half of
	// it, so that one which hangs cannot block the void.
	calling, cancel := context.WithTimeout(ctx, permit.Timeout)
	defer cancel()
	deadline, _ := calling.Deadline()
	checkBy := deadline.Add(-permit.Timeout / 2)
	seen := notSeen
	if repeat {
		seen = lookUp(ctx, permit.Carrier, p, checkBy)
	}
	if seen == seenVoided {
		return v.store.record(ctx, p, Voided, reasonFound, carrier.VoidResult{State: carrier.Voided})
	}
	if spared, err := v.spareIfScanned(ctx, p, checkBy); spared || err != nil {
		return err
	}
	if p.automatic {
		obstacle, err := v.clear(ctx, p, checkBy)
		if err != nil {
			return err
		}
		if obstacle != "" {
			return v.stop(ctx, p, obstacle, seen, permit.Counts(ctx, nil))
		}
	}
	_, span := tracing.Call(tracing.Resume(ctx, p.traceParent), "carrier void")
	result, err := send(calling, permit.Carrier, p.request)
	span.Failed(result.State != carrier.Voided).End()
	if err != nil {
		return err
	}
	failure := &carrier.AccountError{Fault: result.AccountFault, Code: result.Code, RetryAfter: result.RetryAfter}
	permit.Observe(ctx, failure)
	if p.automatic && result.AccountFault != "" {
		if err := v.store.uncount(ctx, p); err != nil {
			return err
		}
	}
	result = p.weigh(result, seen)
	switch result.State {
	case carrier.Voided:
		return v.store.record(ctx, p, Voided, reasonAnswered, result)
	case carrier.VoidRefused:
		return v.store.record(ctx, p, Refused, reasonAnswered, p.withWindow(permit.Carrier, result))
	default:
		// A refusal counts even if the read that should confirm it was throttled, because the void could otherwise never end.
		return v.fail(ctx, p, p.withWindow(permit.Carrier, result), result.Code == carrier.CodeRefusalUnconfirmed || permit.Counts(ctx, failure))
	}
}

// weigh corrects the adapter's result with what only the outbox knows.
func (p *pending) weigh(result carrier.VoidResult, seen sighting) carrier.VoidResult {
	switch {
	case result.Code == carrier.CodeNothingToRefund && p.scanned:
		return carrier.VoidResult{State: carrier.VoidRefused, Code: string(Scanned), Message: "the carrier bills the label, because it has scanned the parcel"}
	case result.State != carrier.VoidRefused, seen == seenLive:
	case result.Code == carrier.CodeVoidNotOffered && p.failures > 0:
		result.State, result.Message = carrier.VoidUnknown, "the account no longer offers voids, but an earlier attempt may have voided the label"
	case seen == lookupFailed && result.Code != carrier.CodeVoidNotOffered:
		message := "the label may already be void, and could not be looked up; " + result.Code + ": " + result.Message
		return carrier.VoidResult{State: carrier.VoidUnknown, Code: carrier.CodeRefusalUnconfirmed, Message: message}
	}
	return result
}

// fail records an attempt with an unknown outcome, and puts the void in doubt if it was the last.
func (v *Voider) fail(ctx context.Context, p *pending, result carrier.VoidResult, counts bool) error {
	cause := fmt.Errorf("voiding label %s: the outcome is unknown (%q)", p.labelID, carrier.Sanitise(result.Code))
	if !counts {
		return errors.Join(v.store.recordFailure(ctx, p, p.failures, result), cause)
	}
	failures := p.failures + 1
	if Retries.Spent(failures) {
		v.cfg.Logger.Warn("the carrier has not confirmed the void; it needs manual review", zap.Stringer("label_id", p.labelID),
			zap.String("carrier", p.carrier), zap.Int("failures", failures))
		return v.store.record(ctx, p, InDoubt, reasonGivenUp, result)
	}
	if err := v.store.recordFailure(ctx, p, failures, result); err != nil {
		return err
	}
	return v.cfg.Retry(Retries, failures, cause)
}

// sighting is what a lookup has shown about a label.
type sighting int

const (
	notSeen sighting = iota
	lookupFailed
	seenLive
	seenVoided
)

// lookUp looks the label up before a repeat, because the adapter might take the carrier's
// "already voided" for a refusal. A lookup by key does not name a voided label.
func lookUp(ctx context.Context, c carrier.Carrier, p *pending, deadline time.Time) sighting {
	if lookup := c.Capabilities().Lookup; lookup == nil || lookup.ByKey {
		return notSeen
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	found, err := c.Find(ctx, p.query)
	switch {
	case errors.Is(err, carrier.ErrInconclusive):
		return notSeen
	case err != nil:
		return lookupFailed
	case slices.ContainsFunc(found, func(l carrier.Label) bool { return l.ID == p.request.LabelID && l.Voided }):
		return seenVoided
	case slices.ContainsFunc(found, func(l carrier.Label) bool { return l.ID == p.request.LabelID }):
		return seenLive
	default:
		return notSeen
	}
}

func send(ctx context.Context, c carrier.Carrier, r carrier.VoidRequest) (carrier.VoidResult, error) {
	if err := fault.Point(ctx, "void", "before_send"); err != nil {
		return carrier.VoidResult{}, err
	}
	result := c.Void(ctx, r)
	return result, fault.Point(ctx, "void", "after_answer")
}
