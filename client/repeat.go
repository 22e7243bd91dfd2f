package client

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"time"

	"github.com/cenkalti/backoff/v7"
)

// do repeats a request until it succeeds, fails permanently, or the context ends.
func (c *Client) do(ctx context.Context, r request) error {
	var body []byte
	if r.body != nil {
		var err error
		if body, err = json.Marshal(r.body); err != nil {
			return unsendable(r.doing, err)
		}
	}
	var last *Error
	pause := newPause()
	_, err := retry(ctx, pause, func() (none struct{}, _ error) {
		failed := c.send(ctx, r, body)
		if failed == nil {
			return none, nil
		}
		if !c.repeats(r, failed) {
			last = failed
			return none, backoff.Permanent(failed)
		}
		// Keep the most useful error: one that names the intent, then any other, and lastly the end of the context.
		if last == nil || ctx.Err() == nil && (last.IntentID == "" || failed.IntentID != "") {
			last = failed
		}
		pause.heed(failed)
		return none, failed
	})
	var answered *Error
	switch {
	case err == nil:
		return nil
	case !errors.As(err, &answered):
		last.endedBy(err)
	}
	return fmt.Errorf("%s: %w", r.doing, last)
}

// retry repeats try until it succeeds or returns a permanent error. If the context ends first, it returns ctx.Err().
func retry[T any](ctx context.Context, p *pause, try func() (T, error)) (T, error) {
	result, err := backoff.Retry(ctx, try, backoff.WithBackOff(p), backoff.WithMaxElapsedTime(0))
	if err == nil || errors.Is(err, backoff.ErrPermanent) {
		return result, backoff.LastError(err)
	}
	return result, ctx.Err() // The library reports the context's cause, which need not match context.Canceled.
}

// endedBy puts the context's error in front of the last attempt's error.
func (e *Error) endedBy(end error) {
	if e.Err != nil && !errors.Is(e.Err, end) {
		end = fmt.Errorf("%w, after: %w", end, e.Err)
	}
	e.Err = end
}

// repeats reports whether to send the request again.
func (c *Client) repeats(r request, e *Error) bool {
	switch e.Code {
	case RequestInProgress:
		return r.awaits
	case PurchaseInDoubt:
		return r.awaits && c.cfg.WaitOutDoubt
	default:
		return e.meaning().passes
	}
}

// pause is the delay before a retry: the server's Retry-After, plus exponential backoff with jitter, so that clients that
// were refused together do not return together.
type pause struct {
	*backoff.ExponentialBackOff
	asked time.Duration
}

func newPause() *pause {
	return &pause{ExponentialBackOff: &backoff.ExponentialBackOff{
		InitialInterval: 100 * time.Millisecond, Multiplier: 2, MaxInterval: 10 * time.Second, RandomizationFactor: backoff.DefaultRandomizationFactor,
	}}
}

// heed applies a response's Retry-After.
func (p *pause) heed(e *Error) {
	p.asked = e.RetryAfter
	if e.IntentID != "" {
		p.Reset() // The order is stored, so there is no failure to back off from.
	}
}

// NextBackOff implements backoff.BackOff.
func (p *pause) NextBackOff() time.Duration { return p.asked + p.ExponentialBackOff.NextBackOff() }
