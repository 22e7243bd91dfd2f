package loop_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/loop"
)

func TestBackoff(t *testing.T) {
	t.Parallel()
	failure := errors.New("failure")
	for name, c := range map[string]struct {
		backoff     loop.Backoff
		fails, want error
		least, most time.Duration
	}{
		"Success":   {},
		"Permanent": {fails: loop.Permanent(failure), want: failure},
		"Tries":     {loop.Backoff{Tries: 2}, failure, failure, time.Second / 2, 2 * time.Second},
		"Patience":  {loop.Backoff{Patience: time.Minute}, failure, failure, 55 * time.Second, time.Minute},
		"NoLimit":   {loop.Backoff{}, failure, context.DeadlineExceeded, time.Hour, time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeoutCause(t.Context(), time.Hour, errors.New("cause"))
				defer cancel()
				c.backoff.Initial, c.backoff.Max = time.Second, 2*time.Second
				start := time.Now()
				require.Equal(t, c.want, c.backoff.Retry(ctx, func() error { return c.fails }))
				require.WithinRange(t, time.Now(), start.Add(c.least), start.Add(c.most))
			})
		})
	}
}
