package nightly

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestOnlyTheDefaultTimeoutFollowsProgress(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		configured   time.Duration
		bytesPerStep int
		cause        string
	}{
		"LargeFile":  {0, progressBytes / 2, ""},
		"Trickle":    {0, 1000, "less than 64 MiB was read in an hour"},
		"Configured": {2 * time.Hour, progressBytes, "exceeded its timeout of 2h"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ctx, onBytes, cancel := withSourceTimeout(t.Context(), tt.configured)
				defer cancel()
				for range 20 {
					<-time.After(25 * time.Minute) // The clock is simulated.
					onBytes(tt.bytesPerStep)
				}
				if tt.cause == "" {
					require.NoError(t, ctx.Err())
				} else {
					require.ErrorContains(t, context.Cause(ctx), tt.cause)
				}
			})
		})
	}
}
