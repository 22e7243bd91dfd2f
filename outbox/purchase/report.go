package purchase

import (
	"context"
	"fmt"
	"time"

	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/internal/loop"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/intent"
	"waybill/outbox/jobs"
	"waybill/outbox/machine"
)

// retrySchedule spaces the runs of a job that fails. It is capped so that a carrier's recovery is noticed soon.
var retrySchedule = loop.Schedule{
	Initial: 500 * time.Millisecond, Factor: 1.5, Max: 30 * time.Second, Jitter: loop.Jitter{Below: 1, Above: 1}, Strict: true,
}

// NextRetry returns the time of a failed job's next run, by exponential backoff with full jitter.
func (w *Worker) NextRetry(job *river.Job[jobs.BuyLabel]) time.Time {
	return w.cfg.Now().Add(retrySchedule.Delay(Failures(job)))
}

// Failures returns the number of failed runs of a job and of the jobs that it has replaced.
func Failures(job *river.Job[jobs.BuyLabel]) int { return job.Args.Resumed.Retries + len(job.Errors) }

// reportTakeover counts and logs a claim over an expired lease. The claim may have ended the attempt at once, by asking for a search
// or for manual review.
func (w *Worker) reportTakeover(job *river.Job[jobs.BuyLabel], c *intent.Claim) {
	w.cfg.Metrics.Takeovers.Inc()
	w.Logger.Warn("took over from an attempt that stored no result",
		zap.Stringer("intent_id", job.Args.IntentID), zap.Int64("job_id", job.ID), zap.String("carrier", c.Order.Carrier),
		zap.String("step", string(c.Plan.Step)), zap.String("plan", string(c.Plan.Reason)))
}

// followUp reports what became of a conclusion, and returns the job's result for River.
func (a *Attempt) followUp(c machine.Conclusion, completion intent.Completion) error {
	if completion != intent.Stored {
		a.cfg.Metrics.Fenced.Inc()
		fields := []zap.Field{zap.String("state", string(c.State)), zap.String("result", string(completion))}
		if c.Label != nil {
			fields = append(fields, zap.String("carrier_label_id", c.Label.ID))
		}
		a.logger.Warn("lease was lost; only evidence was written", fields...)
		return nil
	}
	if c.State == machine.Purchased {
		a.cfg.Metrics.IntentToLabel.Observe(a.Before.Now.Add(a.cfg.Now().Sub(a.AskedAt)).Sub(a.Order.CreatedAt).Seconds())
	}
	a.worker.ReportStored(a.logger, a.Order.Carrier, c)
	switch c.Follow {
	case machine.Stop:
		return nil
	case machine.Later:
		return river.JobSnooze(c.JobDelay(a.Before))
	case machine.Retry:
		return fmt.Errorf("label intent %s: %s", a.Lease.IntentID, c.Reason)
	default:
		return fmt.Errorf("label intent %s: unknown follow-up %q", a.Lease.IntentID, c.Follow)
	}
}

// ReportStored counts a conclusion that has been committed, and logs its label's warning.
func (s *Service) ReportStored(logger *zap.Logger, account string, c machine.Conclusion) {
	if l := c.Label; l != nil && l.Warning != "" {
		logger.Warn("the label lacks something that was ordered", zap.String("carrier", account), zap.String("warning", l.Warning))
		s.cfg.Metrics.Warnings.WithLabelValues(account, l.Warning).Inc()
	}
	if c.State.Final() {
		s.cfg.Metrics.Ended.WithLabelValues(account, string(c.State), string(c.End)).Inc()
	}
}

// ReportSearch is [Service.ReportStored] for a step of a search.
func (s *Service) ReportSearch(ctx context.Context, logger *zap.Logger, account string, traits policy.Traits, c machine.Conclusion) {
	s.ReportStored(logger, account, c)
	if c.State.Final() || c.Reason == machine.LostLabelCancelled {
		s.doubtResolved(ctx, logger, account, traits, time.Time{})
	}
}

func (s *Service) doubtResolved(ctx context.Context, logger *zap.Logger, account string, traits policy.Traits, callEnded time.Time) {
	if err := s.cfg.Dispatcher.DoubtResolved(ctx, account, traits, callEnded); err != nil {
		logger.Warn("the account's doubt budget was not updated", zap.String("carrier", account), zap.Error(err))
	}
}

// The log messages of a purchase that was not sent.
const (
	leaseTooShort  = "call not begun: the lease does not cover it any more"
	notRecorded    = "call not begun: the lease had expired, the order was withdrawn, or an earlier label had arrived"
	newSecret      = "call not begun: the account has a new secret"
	keyTooOld      = "call not begun: the carrier may have forgotten the key by now"
	noSlot         = "call not begun: the request limit left no slot within the lease"
	deadlinePassed = "call not begun: buy_by has passed"
)

// notBegun ends an attempt that has sent no purchase.
func (a *Attempt) notBegun(why string) machine.Conclusion {
	a.logger.Warn(why, zap.Duration("left", a.timeLeft()), zap.Duration("took", a.cfg.Now().Sub(a.AskedAt)), zap.Int("times_before", a.Before.Unbegun))
	return machine.ConcludeNotBegun()
}

func (a *Attempt) log(step string, c machine.Conclusion, fields ...zap.Field) {
	write := a.logger.Info
	if c.State == machine.InDoubt {
		write = a.logger.Warn
	}
	write(step, append(fields,
		zap.String("carrier", a.Order.Carrier),
		zap.String("state", string(c.State)),
		zap.String("plan", string(a.Plan.Reason)),
		zap.String("reason", string(c.Reason)),
		zap.Bool("takeover", a.TookOver))...)
}
