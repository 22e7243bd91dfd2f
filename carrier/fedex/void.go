package fedex

import (
	"context"
	"net/http"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// codeNotFound is how FedEx says that it has no such shipment. Other pages with 404 say nothing.
const codeNotFound = "NOT.FOUND.ERROR"

// Void implements [carrier.Carrier]. FedEx cancels a shipment only before it is handed over.
func (a *Adapter) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	if !trackingPattern.MatchString(r.LabelID) {
		return carrierhttp.VoidOfNoLabel("a tracking number")
	}
	body := object{"accountNumber": value{a.cfg.Account}, "deletionControl": "DELETE_ALL_PACKAGES", "trackingNumber": r.LabelID}
	answer, err := a.tokens.Do(ctx, http.MethodPut, body, "ship", "v1", "shipments", "cancel")
	if err != nil {
		return carrierhttp.VoidFailed(err)
	}
	result := answer.ConcludeVoid(r, readVoid(answer))
	if result.State == carrier.VoidRefused && r.Test && a.Sandbox() {
		return carrierhttp.VoidOfTestLabel()
	}
	return result
}

// cancelledCodes are the errors with which FedEx reports that the shipment is cancelled.
var cancelledCodes = []string{
	"MASTERTRACKINGID.TRACKINGNUMBER.CANCELLED", "CANCELSHIPMENT.TRACKINGNUMBER.DELETED", "SHIPMENT.CANCELEDWITHOUTPICKUP.SUCCESS",
}

// readVoid reports a void only if FedEx says that the shipment is cancelled, because a replacement may
// be bought next. cancelledHistory alone says only that it was deleted from the shipping history.
func readVoid(a carrierhttp.Answer) carrierhttp.VoidReport {
	var v struct {
		Errors complaints `json:"errors"`
		Output struct {
			Shipment *bool                           `json:"cancelledShipment"`
			History  bool                            `json:"cancelledHistory"`
			Alerts   carrierhttp.Lenient[complaints] `json:"alerts"`
		} `json:"output"`
	}
	if !a.Decode(&v) {
		return carrierhttp.UnreadableVoid()
	}
	found, out := readErrors(a), v.Output
	success := a.Status == http.StatusOK && len(v.Errors) == 0 && out.Shipment != nil
	refused := classify(a.Status, found) == carrier.Rejected
	report := carrierhttp.VoidReport{Code: found.code(a.Status)}
	if success { // With status 200, the alerts say why the shipment was not cancelled.
		found = out.Alerts.Value
	}
	switch {
	case success && *out.Shipment:
		return carrierhttp.VoidReport{Voided: true}
	case slices.ContainsFunc(found, func(e complaint) bool { return slices.Contains(cancelledCodes, e.Code) }),
		(success || refused) && carrierhttp.MentionsEarlierVoid(a.UnredactedReason()):
		report.Code, report.AlreadyVoid = carrier.Sanitise(found.first().Code), true
	case success && (out.History || found.ownFailure()):
		report.Code = "not_confirmed"
	case success:
		report.Code, report.Refused, report.Fault = "not_cancelled", true, found.fault(carrier.Shipment{})
	case refused:
		report.Refused, report.Fault = true, found.fault(carrier.Shipment{})
	case a.Status == http.StatusNotFound && found.first().Code == codeNotFound:
		report.Refused = true
	}
	return report
}
