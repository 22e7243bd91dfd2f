package groupcommit_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/groupcommit"
)

func TestBatchesWaitOnlyUnderHeavyLoad(t *testing.T) {
	t.Parallel()
	const took = 5 * time.Millisecond
	p, now := groupcommit.Pace{Gather: 40 * time.Millisecond, LightLoad: 100}, time.Unix(1_800_000_000, 0)
	// restAfter begins a batch every 50 ms for the given time, and returns the rest after the last.
	restAfter := func(items int, duration time.Duration) time.Duration {
		for range duration / (50 * time.Millisecond) {
			now = now.Add(50 * time.Millisecond)
			p.Begin(now, items, took)
		}
		return p.Rest(now)
	}
	require.Zero(t, restAfter(4, time.Minute), "80 a second")
	require.Zero(t, restAfter(15, 50*time.Millisecond), "a small burst")
	require.Equal(t, 4*took, restAfter(20, 200*time.Millisecond), "400 a second")
	require.Equal(t, 4*took, restAfter(250, time.Minute))
	require.Equal(t, p.Gather, p.Rest(now.Add(-time.Hour)), "the clock was set back")
	require.Zero(t, restAfter(2, 500*time.Millisecond), "the peak is soon forgotten")
}
