package carrierhttp

import (
	"errors"
	"time"

	"waybill/carrier"
)

const (
	firstBackoff = time.Second
	maxBackoff   = time.Minute

	// maxOutageBackoff applies unless the carrier has refused the account, so that sales resume soon after an outage.
	maxOutageBackoff = 10 * time.Second

	// maxHonoured bounds a carrier's Retry-After. FedEx blocks token requests for 10 minutes.
	maxHonoured = 15 * time.Minute
)

// Backoff spaces out requests for credentials. The wait doubles from a second to its limit. The zero
// value allows a request. It is not safe for concurrent use.
type Backoff struct {
	wait  time.Duration
	until time.Time
	err   error
}

// Fail starts the next wait, which is at least retryAfter.
func (b *Backoff) Fail(now time.Time, err error, retryAfter time.Duration) {
	limit := maxOutageBackoff
	if _, refused := errors.AsType[*carrier.AccountError](err); refused {
		limit = maxBackoff
	}
	b.wait = min(max(2*b.wait, firstBackoff), limit)
	b.until, b.err = now.Add(max(b.wait, min(retryAfter, maxHonoured))), err
}

// Waiting reports whether the wait has not ended.
func (b *Backoff) Waiting(now time.Time) bool { return now.Before(b.until) }

// Err returns the error that started the wait, or nil if the wait has ended. A Retry-After in it is
// reduced to the time that remains.
func (b *Backoff) Err(now time.Time) error {
	if !b.Waiting(now) {
		return nil
	}
	account, ok := errors.AsType[*carrier.AccountError](b.err)
	if !ok || account.RetryAfter == 0 {
		return b.err
	}
	remaining := *account
	remaining.RetryAfter = b.until.Sub(now)
	return &explainedError{b.err.Error(), errors.Join(&remaining, b.err)}
}
