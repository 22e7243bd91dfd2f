package carrierverify

import (
	"cmp"
	"context"
	"strings"

	"waybill/carrier"
	"waybill/carrier/carrierverify/recording"
	"waybill/carrier/connector"
)

// voidAll returns the labels that it has voided.
func (r *run) voidAll(ctx context.Context) (voided []carrier.Label) {
	// A lost response may have bought a label. The errors of these routes are already reported.
	if r.unanswered && !r.Stateless {
		_, _ = r.look(ctx, r.lookup)
		if r.searches() {
			_, _ = r.look(ctx, r.search)
		}
	}
	if len(r.labels) == 0 {
		r.report("void", Failed, "a label may exist; look for reference %s in the carrier's portal and void it", r.reference)
	}
	for _, l := range r.labels {
		if r.checkVoid(ctx, l) {
			voided = append(voided, l)
		}
	}
	return voided
}

// checkVoid reports whether it has voided the label.
func (r *run) checkVoid(ctx context.Context, l carrier.Label) bool {
	name := cmp.Or(l.TrackingNo, l.ID)
	if !connector.Offers(r.Carrier, connector.Void) {
		r.report("void", Note, "the connector declares no void; void %s in the carrier's portal", name)
		return false
	}
	result := r.void(ctx, l)
	reason := strings.TrimSuffix(result.Code+": "+result.Message, ": ")
	switch {
	case result.State == carrier.Voided && result.Code == carrier.CodeNothingToRefund:
		r.report("void", Held, "%s has nothing to refund; do not ship it, because the carrier bills it when it is scanned", name)
	case result.State == carrier.Voided:
		r.report("void", Held, "%s", name)
	case r.Stateless:
		r.report("void", Note, "this sandbox cannot void its labels (%s), and a test label costs nothing", result.Code)
	case r.Sandbox && tooEarly(result):
		r.report("void", Note, "the carrier refused to void so new a label (%s); a worker would try again later", result.Code)
	default:
		r.report("void", Failed, "%s (%s); void %s in the carrier's portal", result.State, reason, name)
	}
	return result.State == carrier.Voided
}

// tooEarly reports whether the adapter expects the void to succeed once the label is older.
func tooEarly(r carrier.VoidResult) bool {
	return r.State == carrier.VoidUnknown && r.AccountFault == "" && r.RetryAfter > 0
}

// void repeats a request whose outcome is unknown. For a real label that is too new to be voided, it keeps trying for
// LookupWait, because the label would otherwise stay charged.
func (r *run) void(ctx context.Context, l carrier.Label) carrier.VoidResult {
	const attempts = 3
	call := recording.Call{Op: recording.Void, Shipment: r.Shipment, LabelID: l.ID, CarrierKey: "carrier::verify:void:" + l.ID}
	for attempt, began := 1, r.Now(); ; attempt++ {
		call.AgeMS = max(1, r.Now().Sub(r.bought).Milliseconds())
		result := r.Perform(ctx, call).Void
		waited := r.Now().Sub(began)
		patient := tooEarly(result) && !r.Sandbox && waited < r.LookupWait
		final := result.State != carrier.VoidUnknown || result.AccountFault == carrier.Throttled || r.Stateless
		if final || attempt >= attempts && !patient || !pause(ctx, max(r.LookupEvery, waited/4), 0) {
			return result
		}
		if attempt == attempts {
			r.report("void", Note, "the carrier has not voided the label yet (%s); trying again for up to %s", result.Code, r.LookupWait)
		}
	}
}
