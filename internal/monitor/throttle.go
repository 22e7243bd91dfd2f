package monitor

import (
	"errors"
	"maps"
	"regexp"
	"sync"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

const (
	remindEvery = time.Minute

	// maxCauses limits the lines per minute for errors whose text is never the same twice.
	maxCauses = 20
)

// varying matches ids, port numbers, and the minutes and seconds of a time. They differ between repeats of one error.
var varying = regexp.MustCompile(`[0-9a-f-]{36}|:\d+`)

// recentCauses holds the causes that have been logged in the last minute.
type recentCauses struct {
	mu       sync.Mutex
	loggedAt map[string]time.Time
}

// add reports whether a cause should be logged now.
func (r *recentCauses) add(cause string) bool {
	cause = varying.ReplaceAllString(cause, "")
	r.mu.Lock()
	defer r.mu.Unlock()
	maps.DeleteFunc(r.loggedAt, func(_ string, at time.Time) bool { return now().Sub(at) >= remindEvery })
	if _, logged := r.loggedAt[cause]; logged || len(r.loggedAt) >= maxCauses {
		return false
	}
	if r.loggedAt == nil {
		r.loggedAt = map[string]time.Time{}
	}
	r.loggedAt[cause] = now()
	return true
}

// rootCause returns the text of the innermost error, which does not depend on the operation that has met it.
func rootCause(err error) string {
	inner := errors.Unwrap(err)
	if joined, ok := err.(interface{ Unwrap() []error }); ok && len(joined.Unwrap()) > 0 {
		inner = joined.Unwrap()[len(joined.Unwrap())-1]
	}
	if inner == nil {
		return err.Error()
	}
	return rootCause(inner)
}

// Throttle returns a logger that writes entries with the same error once a minute. It is for code that cannot tell a [Log] of
// its successes, such as a library. An info entry never hides a warning.
func Throttle(logger *zap.Logger) *zap.Logger {
	return logger.WithOptions(zap.WrapCore(func(core zapcore.Core) zapcore.Core { return throttled{core, new(recentCauses), new(recentCauses)} }))
}

type throttled struct {
	zapcore.Core

	infos, warnings *recentCauses
}

// With implements [zapcore.Core].
func (t throttled) With(fields []zap.Field) zapcore.Core {
	return throttled{t.Core.With(fields), t.infos, t.warnings}
}

// Check implements [zapcore.Core].
func (t throttled) Check(entry zapcore.Entry, checked *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if entry.Level < zap.InfoLevel || !t.Enabled(entry.Level) {
		return t.Core.Check(entry, checked)
	}
	return checked.AddCore(entry, t)
}

// Write implements [zapcore.Core]. River has two names for the field with the error, and often passes only its text.
func (t throttled) Write(entry zapcore.Entry, fields []zap.Field) error {
	recent := t.warnings
	if entry.Level == zap.InfoLevel {
		recent = t.infos
	}
	for _, field := range fields {
		cause := field.String
		if err, ok := field.Interface.(error); ok {
			cause = rootCause(err)
		}
		if (field.Key == "error" || field.Key == "err") && !recent.add(cause) {
			return nil
		}
	}
	t.Core.Check(entry, nil).Write(fields...)
	return nil
}
