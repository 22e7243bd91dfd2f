package labeljob

import (
	"context"
	"errors"
	"time"

	"github.com/riverqueue/river"
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/loop"
)

// Backoff returns the schedule of these jobs: exponential with jitter, up to limit.
func Backoff(limit time.Duration) loop.Schedule {
	schedule := loop.Doubling(limit)
	schedule.Jitter.Below = 0.5
	return schedule
}

// Counts reports whether a call that failed with err uses one of its work's [loop.Retries]. It does not if the carrier
// throttled it, if the account's request limit kept one of its requests back, or if the job was interrupted. ctx is
// the job's context, without the call's timeout.
func (p Permit) Counts(ctx context.Context, err error) bool {
	fault, ok := errors.AsType[*carrier.AccountError](err)
	throttled := ok && fault.Fault == carrier.Throttled
	return !throttled && ctx.Err() == nil && (p.Limited == nil || !p.Limited())
}

// Retry logs an attempt that has counted, and returns the job's result. The delay follows the stored number of
// failures, because River's own count starts again when a job is replaced.
func (c Config) Retry(r loop.Retries, failures int, cause error) error {
	c.Logger.Warn("an attempt failed and will be repeated", zap.Int("failures", failures), zap.Int("max_attempts", r.Attempts), zap.Error(cause))
	return errors.Join(cause, river.JobSnooze(r.Delay(failures-1)))
}
