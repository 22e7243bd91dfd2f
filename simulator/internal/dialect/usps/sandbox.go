package usps

import (
	"net/http"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/wire"
)

// sandboxDiscountCents is how much less than its quote a label costs in the sandbox. Source: niolson/polybag, note 14 in
// docs/issues/ui-review, at b09669ead099, which reports a quote of 8.62 and postage of 8.07.
const sandboxDiscountCents = 55

// inEnvironment adapts a purchase to the request's environment.
//
// The sandbox keeps no labels, so a reprint returns 160412 by key and 160378 by tracking number. Source: niolson/polybag,
// note 18 in docs/issues/postage-source-split, at 1f786b56ff92.
func inEnvironment(r *http.Request, p core.Purchase) core.Purchase {
	if wire.InSandbox(r) {
		p.Dialect, p.Key = p.Dialect.Unstored(), ""
		p.AdjustCents -= sandboxDiscountCents
	}
	return p
}

// available is false for a cancellation in the sandbox, which returns 503. The source is note 18 as well.
func available(r *http.Request) bool { return !wire.InSandbox(r) || r.Method != http.MethodDelete }

var unavailableInSandbox = refusal(http.StatusServiceUnavailable, "", "", "The service is unavailable.")
