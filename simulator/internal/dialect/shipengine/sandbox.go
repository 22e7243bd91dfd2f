package shipengine

import (
	"net/http"
	"time"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/wire"
)

// sandboxLimit returns a check for the sandbox's limit of 20 requests a minute, and the response to a request above it.
// Source: https://docs.shipstation.com/apis/shipengine/docs/guides/rate-limits.
func (s *server) sandboxLimit() (allowed func(*http.Request) bool, denied http.HandlerFunc) {
	limit := &wire.SandboxLimit{Requests: 20, Window: time.Minute, Now: s.Now}
	return limit.Allow, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Retry-After", limit.RetryAfter())
		failures[core.RateLimited](w, r)
	}
}
