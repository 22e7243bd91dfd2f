// Package loop runs periodic tasks, waits under a context, and computes the delays between retries.
package loop

import (
	"context"
	"time"
)

// Run calls task at once, and then repeatedly until ctx ends. The task returns the time to wait before its next call.
func Run(ctx context.Context, task func() time.Duration) {
	for ctx.Err() == nil {
		_ = Sleep(ctx, task()) // The loop's condition checks the same error.
	}
}

// Sleep waits for d. It returns the context's error if ctx ends during the wait. If d is not positive, there is
// no wait and no error.
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return nil
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

// Await returns the result of call, or the context's error if ctx ends first. It is for calls that cannot be
// interrupted. Such a call goes on in the background, and its result is discarded.
func Await[T any](ctx context.Context, call func() (T, error)) (T, error) {
	var result, none T
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = call()
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}
