package worker

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/internal/monitor"
)

func TestPace(t *testing.T) {
	t.Parallel()
	p := pace{every: 2 * time.Second, rest: 20}
	require.Equal(t, 2*time.Second, p.after(time.Millisecond), "what is quick comes as often as it may")
	require.Equal(t, 10*time.Second, p.after(500*time.Millisecond), "what is not has a twentieth of the time")
	require.Equal(t, 15*time.Second, p.after(time.Minute), "but nothing is put off for ever")
	require.Equal(t, 2*time.Second, pace{every: 2 * time.Second}.after(time.Minute), "unless it asks for it, nothing rests")
}

func TestRestFollowsTheBacklog(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		orders func(elapsed time.Duration) int
		want   time.Duration // until the second run
	}{
		"None":    {func(time.Duration) int { return 0 }, 2 * time.Second},
		"Steady":  {func(time.Duration) int { return 40_000 }, 42 * time.Second},
		"Huge":    {func(time.Duration) int { return 5_000_000 }, 45 * time.Second},
		"Growing": {func(elapsed time.Duration) int { return int(2000 * elapsed.Seconds()) }, 45 * time.Second},
		"Drained": {func(elapsed time.Duration) int { return 100_000 - int(4000*elapsed.Seconds()) }, 21 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				began, runs := time.Now(), 0
				p := pace{every: 2 * time.Second, rows: func() int { return rowsPerOrphanCheck * tt.orders(time.Since(began)) }}
				step := (&worker{now: time.Now}).paced(zaptest.NewLogger(t), p, func(context.Context) error {
					if runs++; runs == 2 {
						stop()
					}
					return nil
				})
				monitor.Tasks{Log: monitor.NewLog(zaptest.NewLogger(t), "failed", "recovered")}.Run(ctx, "task", step)
				require.InDelta(t, tt.want, time.Since(began), float64(time.Second))
			})
		})
	}
}

func TestArchiverRestsLessWhenBehind(t *testing.T) {
	t.Parallel()
	for running, rest := range map[time.Duration]time.Duration{0: 2 * time.Second, archiveEvery / 2: time.Second, archiveEvery: 0, 9 * archiveEvery: 0} {
		require.Equal(t, rest, archiveRest(2*time.Second, running, false))
		require.Equal(t, 18*time.Second, archiveRest(2*time.Second, running, true), "accepting comes first")
	}
}
