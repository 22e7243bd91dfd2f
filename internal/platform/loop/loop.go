// Package loop runs periodic tasks and computes the delays between retries.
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
