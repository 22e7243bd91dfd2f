package easyship

import (
	"net/http"
	"time"

	"waybill/simulator/internal/wire"
)

// withinSandboxLimits returns a check for the sandbox's limits of one request a second and six a minute. Easyship
// mentions no Retry-After header. Source: https://developers.easyship.com/reference/rate-limit.md.
func (s *server) withinSandboxLimits() func(*http.Request) bool {
	second := &wire.SandboxLimit{Requests: 1, Window: time.Second, Now: s.Now}
	minute := &wire.SandboxLimit{Requests: 6, Window: time.Minute, Now: s.Now}
	return func(r *http.Request) bool { return second.Allow(r) && minute.Allow(r) }
}
