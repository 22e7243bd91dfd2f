package loop_test

import (
	"context"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/loop"
	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestRun(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		waits := []time.Duration{time.Second, 0, 5 * time.Second, time.Hour}
		var calls []time.Duration
		loop.Run(ctx, func() time.Duration {
			calls = append(calls, time.Since(began))
			return waits[len(calls)-1]
		})
		require.Equal(t, []time.Duration{0, time.Second, time.Second, 6 * time.Second}, calls)
		require.Equal(t, time.Minute, time.Since(began), "the end of the context interrupts the wait")
	})
}

func TestRunStopsWithoutWaits(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	calls := 0
	loop.Run(ctx, func() time.Duration {
		calls++
		cancel()
		return 0
	})
	require.Equal(t, 1, calls)
}

func TestSleep(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		require.NoError(t, loop.Sleep(ctx, time.Second))
		require.ErrorIs(t, loop.Sleep(ctx, time.Hour), context.DeadlineExceeded)
		require.NoError(t, loop.Sleep(ctx, 0), "there is no wait to interrupt")
	})
}

func TestAwait(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithCancel(t.Context())
	got, err := loop.Await(ctx, func() (string, error) { return "in time", nil })
	require.NoError(t, err)
	require.Equal(t, "in time", got)

	_, err = loop.Await(ctx, func() (string, error) {
		cancel()
		<-t.Context().Done()
		return "too late", nil
	})
	require.ErrorIs(t, err, context.Canceled)
}

func TestDoubling(t *testing.T) {
	t.Parallel()
	for failures, seconds := range map[int]int{0: 1, 1: 2, 4: 16, 5: 30, 64: 30, math.MaxInt: 30} {
		require.Equal(t, time.Duration(seconds)*time.Second, loop.Doubling(30*time.Second).Delay(failures), "after %d failures", failures)
	}
}

func TestJitter(t *testing.T) {
	t.Parallel()
	full := loop.Schedule{
		Initial: 500 * time.Millisecond, Factor: 1.5, Max: 30 * time.Second, Jitter: loop.Jitter{Below: 1, Above: 1}, Strict: true,
	}
	quarter := loop.Schedule{Initial: 5 * time.Second, Factor: 3, Max: 8 * time.Hour, Jitter: loop.Jitter{Below: 0.25, Above: 0.25}}
	half := loop.Schedule{Initial: time.Second, Factor: 2, Max: time.Minute, Jitter: loop.Jitter{Below: 0.5}}
	for name, tc := range map[string]struct {
		schedule  loop.Schedule
		failures  int
		low, high time.Duration
	}{
		"Full":            {full, 0, 0, time.Second},
		"FullGrows":       {full, 2, 0, 2250 * time.Millisecond},
		"StrictMax":       {full, 1000, 0, 30 * time.Second},
		"MayExceedMax":    {quarter, 1000, 6 * time.Hour, 10 * time.Hour},
		"OnlyBelowTheMax": {half, 1000, 30 * time.Second, time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			delays := make([]time.Duration, 2000)
			for i := range delays {
				delays[i] = tc.schedule.Delay(tc.failures)
			}
			require.GreaterOrEqual(t, slices.Min(delays), tc.low)
			require.LessOrEqual(t, slices.Max(delays), tc.high)
			require.Greater(t, slices.Max(delays)-slices.Min(delays), (tc.high-tc.low)*9/10, "the delays cover the range")
		})
	}
}
