package carrierverify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"golang.org/x/time/rate"

	"waybill/carrier"
	"waybill/carrier/carrierverify/recording"
	"waybill/carrier/connector"
	"waybill/internal/loop"
)

const (
	// throttledAttempts and longestStep, in units of Config.LookupEvery, make the waits outlast a window of one minute.
	throttledAttempts = 12
	longestStep       = 8

	// longestRetryAfter is the longest wait that a carrier may ask for. A person is watching the command.
	longestRetryAfter = 2 * time.Minute
)

func (r *run) newCall(op recording.Op) recording.Call {
	key := "carrier::verify:" + cmp.Or(r.keyReference, r.reference) + r.keySuffix
	return recording.Call{
		Op: op, Shipment: r.Shipment, Reference: r.reference, CarrierKey: key, RemoteID: r.remoteID, Since: r.started,
	}
}

// call makes one call about the purchase.
func (r *run) call(ctx context.Context, op recording.Op) recording.Return {
	return r.Perform(ctx, r.newCall(op))
}

// Perform makes a call that buys nothing, and repeats it while the carrier rate limits it.
func (c Config) Perform(ctx context.Context, call recording.Call) recording.Return {
	returned := c.performOnce(ctx, call)
	for attempt := 1; c.awaitRateLimit(ctx, attempt, returned); attempt++ {
		returned = c.performOnce(c.spaced(ctx), call)
	}
	return returned
}

// Probe tests an account's credentials. It waits out a rate limit, because a sandbox may allow only a few requests a
// minute, and writes a line to notices if that takes long.
func Probe(ctx context.Context, account carrier.Carrier, timeout time.Duration, notices io.Writer) error {
	cfg := Config{Carrier: account, Timeout: timeout, LookupEvery: time.Second, Report: func(check Check) {
		fmt.Fprintf(notices, "%s: %s\n", account.Name(), check.Detail)
	}}
	return cfg.Perform(ctx, recording.Call{Op: recording.Probe}).Err
}

// sendPurchase repeats a purchase only if a rate limit has certainly kept it from buying. It finishes a call that it
// has begun even if ctx ends, so that the label can be voided.
func (r *run) sendPurchase(ctx context.Context) carrier.Result {
	_, isConnector := r.Carrier.(connector.Account) // Its refusals are under test, so connectorRun.obtain repeats them.
	for attempt := 1; ; attempt++ {
		returned := r.performOnce(context.WithoutCancel(ctx), r.newCall(recording.Buy))
		if isConnector || returned.Result.Outcome != carrier.NotBought || !r.awaitRateLimit(ctx, attempt, returned) {
			return returned.Result
		}
		if key := r.Carrier.Capabilities().Key; key != nil && key.ReplaysFailures && r.bought.IsZero() {
			r.keySuffix = ":" + strconv.Itoa(attempt)
		}
	}
}

// awaitRateLimit waits if a call was rate limited, and reports whether to repeat it.
func (c Config) awaitRateLimit(ctx context.Context, attempt int, r recording.Return) bool {
	fault, retryAfter := cmp.Or(r.Result.AccountFault, r.Void.AccountFault), max(r.Result.RetryAfter, r.Void.RetryAfter)
	if refusal, ok := errors.AsType[*carrier.AccountError](r.Err); ok {
		fault, retryAfter = refusal.Fault, refusal.RetryAfter
	}
	if r.Status == http.StatusTooManyRequests {
		retryAfter = r.RetryAfter // Without the header an adapter may assume a minute, although the limit is per second.
	}
	// The adapters do not blame the account for a limit that applies only to searches or tracking.
	limited := fault == carrier.Throttled || r.Status == http.StatusTooManyRequests && r.Err != nil
	if !limited || retryAfter > longestRetryAfter {
		return false
	}
	const firstLongWait = 3
	if attempt == firstLongWait || retryAfter > longestStep*c.LookupEvery {
		c.Report(Check{Name: "limit", Status: Note, Detail: "waiting, because the carrier's rate limit has been reached"})
	}
	return c.backOff(ctx, attempt, retryAfter)
}

// backOff waits before another attempt. It returns false if there should be none.
func (c Config) backOff(ctx context.Context, attempt int, retryAfter time.Duration) bool {
	return attempt < throttledAttempts && pause(ctx, min(c.LookupEvery<<(attempt-1), longestStep*c.LookupEvery), retryAfter)
}

// pause waits for the longer of two times. It returns false if the run should not wait, or has been interrupted.
func pause(ctx context.Context, least, retryAfter time.Duration) bool {
	return retryAfter <= longestRetryAfter && ctx.Err() == nil && loop.Sleep(ctx, max(least, retryAfter)) == nil
}

// spaced returns a context that separates the requests of one call, because a sandbox may allow only one a second.
func (c Config) spaced(ctx context.Context) context.Context {
	return carrier.WithRequestLimiter(ctx, rate.NewLimiter(rate.Every(c.LookupEvery*11/10), 1).Wait)
}

func (c Config) performOnce(ctx context.Context, call recording.Call) recording.Return {
	ctx, cancel := context.WithTimeout(ctx, c.Timeout)
	defer cancel()
	return c.Recorder.Perform(ctx, c.Carrier, call)
}
