package nightly

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"
)

// Without a timeout of its own, a source has stallTimeout for every progressBytes that are downloaded or read.
// A file of any size can then finish, but a server that hangs or barely sends cannot hold up the night.
const (
	stallTimeout  = time.Hour
	progressBytes = 64 << 20
)

// timeoutError is the cause with which a source's context ends.
type timeoutError string

func (e timeoutError) Error() string { return string(e) }

// withSourceTimeout returns the context for collecting one source, and the function to call with the bytes that were read.
func withSourceTimeout(ctx context.Context, configured time.Duration) (_ context.Context, onBytes func(int), stop func()) {
	if configured != 0 {
		ctx, stop = context.WithTimeoutCause(ctx, configured,
			timeoutError(fmt.Sprintf("it exceeded its timeout of %s: raise or remove `timeout` in reconcile.yaml", configured)))
		return ctx, func(int) {}, stop
	}
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(stallTimeout, func() {
		cancel(timeoutError(fmt.Sprintf("less than %d MiB was read in an hour: check the source and the database", progressBytes>>20)))
	})
	var read atomic.Int64
	onBytes = func(bytes int) {
		if read.Add(int64(bytes)) >= progressBytes {
			read.Store(0)
			timer.Reset(stallTimeout)
		}
	}
	return ctx, onBytes, func() {
		timer.Stop()
		cancel(nil)
	}
}
