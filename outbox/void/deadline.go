package void

import (
	"fmt"
	"time"

	"waybill/carrier"
)

const day = 24 * time.Hour

// tooLate returns the result of a void that must not be sent, because the carrier may have reused the label's id.
// An earlier attempt may have voided the label. A void that was requested too late is refused in any case, so that
// repeating the request ends the doubt.
func (p *pending) tooLate() (state string, _ carrier.VoidResult) {
	const why = " too long after the purchase: the number may be another parcel's by now"
	switch {
	case p.requestedLate:
		return Refused, carrier.VoidResult{State: carrier.VoidRefused, Message: "asked for" + why}
	case p.sentBefore:
		return InDoubt, carrier.VoidResult{State: carrier.VoidUnknown, Message: "not repeated, because it is" + why}
	default:
		return Refused, carrier.VoidResult{State: carrier.VoidRefused, Message: "not sent, because it is" + why}
	}
}

// withWindow adds to the message of an unsuccessful void that the carrier's void window has passed, if it has.
// Carriers do not state their windows reliably, so a window explains a result and never prevents a request.
func (p *pending) withWindow(c carrier.Carrier, result carrier.VoidResult) carrier.VoidResult {
	tracker, ok := c.(carrier.Tracker)
	if !ok {
		return result
	}
	window := tracker.RefundTerms(p.service).Window
	if window <= 0 || p.request.Age <= window {
		return result
	}
	note := fmt.Sprintf("the carrier's usual %d-day void window has passed", (window+day-1)/day)
	if result.Message != "" {
		note += ": " + result.Message
	}
	result.Message = note
	return result
}
