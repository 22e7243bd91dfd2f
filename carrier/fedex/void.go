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
			Shipment *bool  `json:"cancelledShipment"`
			History  bool   `json:"cancelledHistory"`
			Message  string `json:"message"`
		} `json:"output"`
	}
	if !a.Decode(&v) {
		return carrierhttp.UnreadableVoid()
	}
	found, out := readErrors(a), v.Output
	success := a.Status == http.StatusOK && len(v.Errors) == 0 && out.Shipment != nil
	report := carrierhttp.VoidReport{Code: found.code(a.Status)}
	switch {
	case success && *out.Shipment:
		return carrierhttp.VoidReport{Voided: true}
	case success && out.History && carrierhttp.MentionsEarlierVoid(out.Message):
		return carrierhttp.VoidReport{AlreadyVoid: true}
	case success && out.History:
		report.Code = "not_confirmed"
	case success:
		report.Code, report.Refused = "not_cancelled", true
	case slices.ContainsFunc(found, func(e complaint) bool { return slices.Contains(cancelledCodes, e.Code) }):
		report.AlreadyVoid = true
	case classify(a.Status, found) == carrier.Rejected:
		report.Refused, report.Fault = true, found.fault()
	case a.Status == http.StatusNotFound && found.first().Code == codeNotFound:
		report.Refused = true
	}
	return report
}
