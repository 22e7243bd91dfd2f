package riverpatch

import (
	"context"
	"maps"

	"github.com/riverqueue/river/riverdriver"
	"github.com/riverqueue/river/rivertype"

	"waybill/outbox"
)

// Throttle limits how many bulk purchases are fetched.
type Throttle interface {
	// Allowance returns how many jobs may be fetched now: from 1 to wanted.
	Allowance(ctx context.Context, wanted int) (int, error)

	// Started is told how many bulk purchases were fetched.
	Started(n int)
}

// urgent is the River priority of orders whose caller is waiting.
const urgent = 1

// fetchThrottled leaves the bulk purchases that the throttle does not allow in the queue, where they cost nothing.
// Waiting inside a job would hold its worker and run down its timeout, and River cannot resize a running queue.
//
// Jobs come by priority, so the fetch goes on, in growing steps, until it meets a bulk purchase.
func (e executor) fetchThrottled(ctx context.Context, asked *riverdriver.JobGetAvailableParams) (*riverdriver.JobGetAvailableResult, error) {
	params, room := *asked, asked.MaxToLock
	var err error
	if params.MaxToLock, err = e.throttle.Allowance(ctx, room); err != nil {
		return nil, err
	}
	all, err := e.Executor.JobGetAvailable(ctx, &params)
	if err != nil {
		return nil, err
	}
	for last := all.Jobs; len(last) == params.MaxToLock && len(all.Jobs) < room && countBulk(last) == 0; {
		params.MaxToLock = min(2*params.MaxToLock, room-len(all.Jobs))
		more, err := e.Executor.JobGetAvailable(ctx, &params)
		if err != nil {
			break
		}
		if all.DecodeErrors == nil {
			all.DecodeErrors = more.DecodeErrors
		} else {
			maps.Copy(all.DecodeErrors, more.DecodeErrors)
		}
		last, all.Jobs = more.Jobs, append(all.Jobs, more.Jobs...)
	}
	e.throttle.Started(countBulk(all.Jobs))
	return all, nil //nolint:nilerr // The jobs so far are locked, and must run. The next fetch reports a lasting error.
}

func countBulk(jobs []*rivertype.JobRow) (n int) {
	for _, job := range jobs {
		if job.Priority > urgent && job.Kind == (outbox.BuyLabel{}).Kind() {
			n++
		}
	}
	return n
}
