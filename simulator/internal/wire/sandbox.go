package wire

import (
	"context"
	"math"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"
)

// sandboxPrefix comes before a dialect's path to select its sandbox.
const sandboxPrefix = "/sandbox"

type sandboxKey struct{}

// SelectEnvironment returns a request to a sandbox with the production path, so that both environments share their routes.
func SelectEnvironment(r *http.Request) *http.Request {
	if !strings.HasPrefix(r.URL.Path, sandboxPrefix+"/") {
		return r
	}
	r = r.Clone(context.WithValue(r.Context(), sandboxKey{}, true))
	r.URL.Path, r.URL.RawPath = strings.TrimPrefix(r.URL.Path, sandboxPrefix), strings.TrimPrefix(r.URL.RawPath, sandboxPrefix)
	return r
}

// InSandbox reports whether the request was sent to a sandbox.
func InSandbox(r *http.Request) bool { return r.Context().Value(sandboxKey{}) != nil }

// SandboxLimit is a rate limit on requests to a sandbox. A window starts with its first request.
type SandboxLimit struct {
	Requests int
	Window   time.Duration
	Now      func() time.Time

	mu   sync.Mutex
	ends time.Time
	used int
}

// Allow counts the request, and reports whether it is within the limit.
func (l *SandboxLimit) Allow(r *http.Request) bool {
	if !InSandbox(r) {
		return true
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if now := l.Now(); !now.Before(l.ends) {
		l.ends, l.used = now.Add(l.Window), 0
	}
	l.used++
	return l.used <= l.Requests
}

// RetryAfter returns the seconds until the next window, as the value of a Retry-After header.
func (l *SandboxLimit) RetryAfter() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strconv.Itoa(max(1, int(math.Ceil(l.ends.Sub(l.Now()).Seconds()))))
}
