package monitor

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"waybill/internal/loop"
)

var errStalled = errors.New("no progress for over a minute: the task may be waiting for a lock, or for a server that does not respond")

// Tasks runs periodic tasks, and reports those that fail or hang. Registry may be nil.
type Tasks struct {
	Log      *Log
	Registry prometheus.Registerer

	// Backoff is for a task that skips its work for a while after a failure. A run without an error counts as a
	// success only once this time has passed since the last failure.
	Backoff time.Duration
}

type task struct {
	Tasks

	name     string
	failedAt time.Time

	// The next success is expected at successDue, and the next result of any kind at resultDue.
	successDue, resultDue atomic.Pointer[time.Time]
}

type taskKey struct{}

// Run calls step until ctx ends. step returns the pause before its next call. After an error, the pause is at most a minute,
// so that one failure does not leave an hourly task overdue. The name must be unique in the process.
func (ts Tasks) Run(ctx context.Context, name string, step func(context.Context) (time.Duration, error)) {
	t := &task{Tasks: ts, name: name}
	t.record(0, nil)
	promauto.With(ts.Registry).NewGaugeFunc(prometheus.GaugeOpts{
		Name:        "waybill_task_overdue_seconds",
		Help:        "Time since a periodic task should have succeeded, by task. It grows while the task fails or hangs.",
		ConstLabels: prometheus.Labels{"task": name},
	}, func() float64 { return max(0, now().Sub(*t.successDue.Load()).Seconds()) })

	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { t.watch(ctx) })
	loop.Run(ctx, func() time.Duration {
		pause, err := step(context.WithValue(ctx, taskKey{}, t))
		if err != nil {
			pause = min(pause, remindEvery)
		}
		if ctx.Err() == nil {
			t.record(pause, err)
		}
		return pause
	})
}

// Progress counts as a success of the task that runs under ctx, if there is one. A long run calls it after each full
// batch, with the time for which it will rest.
func Progress(ctx context.Context, pause time.Duration) {
	if t, ok := ctx.Value(taskKey{}).(*task); ok {
		t.record(pause, nil)
	}
}

func (t *task) record(pause time.Duration, err error) {
	next := now().Add(pause)
	t.resultDue.Store(&next)
	switch {
	case err != nil:
		t.failedAt = now()
	case now().Sub(t.failedAt) < t.Backoff:
		return
	default:
		t.successDue.Store(&next)
	}
	t.Log.ReportTask(t.name, err)
}

// watch logs a task that hangs, because such a task returns no error.
func (t *task) watch(ctx context.Context) {
	for loop.Sleep(ctx, remindEvery) == nil {
		if now().Sub(*t.resultDue.Load()) > remindEvery {
			t.Log.ReportTask(t.name, errStalled)
		}
	}
}
