package monitor

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
	"uuid"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"waybill/internal/loop"
	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

// advance moves the clock of package synctest.
func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func observed() (Tasks, *prometheus.Registry, *observer.ObservedLogs) {
	core, logs := observer.New(zap.InfoLevel)
	registry := prometheus.NewRegistry()
	return Tasks{Log: NewLog(zap.New(core), "failed", "recovered"), Registry: registry}, registry, logs
}

func TestGaugeIsExportedOnlyWhileItIsFresh(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := NewGauge(nil, "age", "Help.")
		require.Zero(t, testutil.CollectAndCount(g))
		g.Set(7)
		advance(75 * time.Second)
		require.InDelta(t, 7, testutil.ToFloat64(g), 0, "a slow refresh and a failover leave no gap")
		advance(16 * time.Second)
		require.Zero(t, testutil.CollectAndCount(g))
		g.SetBool(true)
		require.InDelta(t, 1, testutil.ToFloat64(g), 0)
	})
}

func TestTasksShareTheReminderOfAnOutage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		tasks, _, logs := observed()
		var repaired atomic.Bool
		for _, name := range []string{"a", "b", "c"} {
			go tasks.Run(t.Context(), name, func(context.Context) (time.Duration, error) {
				if repaired.Load() {
					return time.Second, nil
				}
				return time.Second, fmt.Errorf("task %s: %w", name, syscall.ECONNREFUSED)
			})
		}
		advance(59 * time.Second)
		require.Len(t, logs.TakeAll(), 3)
		advance(10 * time.Minute)
		reminders := logs.TakeAll()
		require.Len(t, reminders, 10)
		require.Equal(t, []any{"a", "b", "c"}, reminders[0].ContextMap()["failing_tasks"])
		repaired.Store(true)
		advance(10 * time.Minute)
		require.Equal(t, 3, logs.Len())
		require.Equal(t, 3, logs.FilterMessage("recovered").Len())
	})
}

func TestLogShowsAnotherCauseAtOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		tasks, _, logs := observed()
		for _, text := range []string{"read 127.0.0.1:4001: reset", "http_500", "read 127.0.0.1:4002: reset", "http_503", "http_500"} {
			tasks.Log.Report(errors.New(text))
		}
		require.Equal(t, 3, logs.Len())
		for id := range 1000 {
			tasks.Log.Report(fmt.Errorf("request %d failed", id))
		}
		require.Equal(t, maxCauses, logs.Len())
	})
}

func TestTaskIsOverdueUnlessItSucceeds(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		run            func(ctx context.Context, n int) error
		overdue, lines int
	}{
		"Succeeds":  {func(context.Context, int) error { return nil }, 0, 0},
		"Fails":     {func(context.Context, int) error { return syscall.EIO }, 600, 11},
		"FailsOnce": {func(_ context.Context, n int) error { return map[int]error{1: syscall.EIO}[n] }, 0, 2},
		"Hangs":     {func(ctx context.Context, _ int) error { return loop.Sleep(ctx, time.Hour) }, 600, 9},
		"WorksForLong": {func(ctx context.Context, _ int) error {
			for loop.Sleep(ctx, time.Second) == nil {
				Progress(ctx, 0)
			}
			return ctx.Err()
		}, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				tasks, registry, logs := observed()
				ctx, stop := context.WithCancel(t.Context())
				runs := 0
				go tasks.Run(ctx, "hourly", func(ctx context.Context) (time.Duration, error) {
					runs++
					return time.Hour, tt.run(ctx, runs)
				})
				advance(10 * time.Minute)
				require.InDelta(t, tt.overdue, testutil.ToFloat64(registry), 0)
				stop()
				synctest.Wait()
				require.Equal(t, tt.lines, logs.Len())
			})
		})
	}
}

func TestSkippedRunsAreNoRecovery(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		tasks, registry, logs := observed()
		tasks.Backoff = 90 * time.Second
		began := time.Now()
		go tasks.Run(t.Context(), "delete", func(context.Context) (time.Duration, error) {
			if elapsed := time.Since(began); elapsed%time.Minute == 0 && elapsed <= 5*time.Minute {
				return time.Second, syscall.EIO
			}
			return time.Second, nil
		})
		advance(6 * time.Minute)
		require.Zero(t, logs.FilterMessage("recovered").Len())
		require.InDelta(t, 360, testutil.ToFloat64(registry), 0)
		advance(time.Minute)
		require.Equal(t, 1, logs.FilterMessage("recovered").Len())
		require.Zero(t, testutil.ToFloat64(registry))
	})
}

func TestThrottleDropsOnlyRepeatedErrors(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		core, logs := observer.New(zap.InfoLevel)
		logger := Throttle(zap.New(core))
		for range 120 {
			logger.Info("info", zap.Error(syscall.EIO))
			logger.Info("retry", zap.String("error", "claiming "+uuid.New().String()+": timeout"))
			logger.Info("progress")
			logger.With(zap.String("queue", "a")).Error("text", zap.String("err", "refused"))
			logger.Warn("error", zap.Error(syscall.EIO))
			logger.Warn("no cause")
			advance(time.Second)
		}
		for message, want := range map[string]int{"text": 2, "error": 2, "no cause": 120, "info": 2, "retry": 2, "progress": 120} {
			require.Equal(t, want, logs.FilterMessage(message).Len(), message)
		}
	})
}
