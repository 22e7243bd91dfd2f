package loop

import (
	"context"
	"errors"
	"time"

	"github.com/cenkalti/backoff/v7"
)

// Backoff repeats a failing call within one process. Its pauses grow from Initial to Max, with jitter.
type Backoff struct {
	Initial, Max time.Duration

	// Patience limits the time of all tries and pauses together, and Tries their number. Zero means no limit.
	Patience time.Duration
	Tries    uint
}

// Retry calls try until it succeeds, returns a [Permanent] error or reaches a limit, and returns its last error. If ctx
// ends first, Retry returns ctx.Err(). It always calls try at least once.
func (b Backoff) Retry(ctx context.Context, try func() error) error {
	pauses := backoff.NewExponentialBackOff()
	pauses.InitialInterval, pauses.MaxInterval = b.Initial, b.Max
	_, err := backoff.Retry(ctx, func() (struct{}, error) { return struct{}{}, try() },
		backoff.WithBackOff(pauses), backoff.WithMaxElapsedTime(b.Patience), backoff.WithMaxTries(b.Tries))
	if err != nil && !errors.Is(err, backoff.ErrPermanent) && ctx.Err() != nil {
		return ctx.Err() // The library reports the context's cause, which need not match context.Canceled.
	}
	return backoff.LastError(err)
}

// Permanent marks an error after which [Backoff.Retry] does not try again.
func Permanent(err error) error { return backoff.Permanent(err) }
