package monitor

import (
	"maps"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
)

// Log reports when work stops and when it recovers. Repeats of a failure are logged once a minute, and a different
// cause is logged at once. Tasks that share a Log also share the reminder for a common cause, such as a database outage.
type Log struct {
	logger            *zap.Logger
	failed, recovered string
	recent            recentCauses

	mu    sync.Mutex
	since map[string]time.Time // the start of each failure, by task
}

// NewLog returns a Log with the given messages for a failure and for a recovery.
func NewLog(logger *zap.Logger, failed, recovered string) *Log {
	return &Log{logger: logger, failed: failed, recovered: recovered, since: map[string]time.Time{}}
}

// Report takes the result of one attempt. A nil error means that the work has succeeded.
func (l *Log) Report(err error, fields ...zap.Field) { l.report("", err, fields...) }

// ReportTask is [Log.Report] for one of several tasks.
func (l *Log) ReportTask(task string, err error) { l.report(task, err, zap.String("task", task)) }

func (l *Log) report(task string, err error, fields ...zap.Field) {
	l.mu.Lock()
	defer l.mu.Unlock()
	since, failing := l.since[task]
	if failing {
		fields = append(fields, zap.Duration("failed_for", now().Sub(since).Round(time.Second)))
	}
	if err == nil {
		if failing {
			delete(l.since, task)
			l.logger.Info(l.recovered, fields...)
		}
		return
	}
	switch due := l.recent.add(rootCause(err)); {
	case !failing:
		l.since[task] = now()
	case !due:
		return
	case len(l.since) > 1:
		fields = append(fields, zap.Strings("failing_tasks", slices.Sorted(maps.Keys(l.since))))
	}
	l.logger.Warn(l.failed, append(fields, zap.Error(err))...)
}
