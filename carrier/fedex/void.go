package fedex

import (
	"context"
	"net/http"
	"regexp"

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
	result := judgeVoid(answer)
	if result.State == carrier.VoidRefused && r.Test && a.Sandbox() {
		return carrierhttp.VoidOfTestLabel()
	}
	return answer.ConcludeVoid(r, result)
}

// alreadyCancelled matches the message with which FedEx confirms an earlier cancellation.
var alreadyCancelled = regexp.MustCompile(`(?i)\balready (in a |been )?(deleted|cancell?ed)\b`)

// judgeVoid reports Voided only if FedEx says that the shipment is cancelled, because a replacement may
// be bought next. cancelledHistory alone says only that it was deleted from the shipping history.
// A refusal of the account leaves the void open, so that it is sent again.
func judgeVoid(a carrierhttp.Answer) carrier.VoidResult {
	var v struct {
		Errors complaints `json:"errors"`
		Output struct {
			Shipment *bool  `json:"cancelledShipment"`
			History  bool   `json:"cancelledHistory"`
			Message  string `json:"message"`
		} `json:"output"`
	}
	if !a.Decode(&v) {
		return carrierhttp.VoidUnknown(carrierhttp.CodeMalformed, "the carrier's response is not readable")
	}
	found, out := readErrors(a), v.Output
	success := a.Status == http.StatusOK && len(v.Errors) == 0 && out.Shipment != nil
	rejected := classify(a.Status, found) == carrier.Rejected
	switch {
	case success && (*out.Shipment || out.History && alreadyCancelled.MatchString(out.Message)):
		return carrier.VoidResult{State: carrier.Voided}
	case success && out.History:
		return carrierhttp.VoidUnanswered("not_confirmed")
	case success:
		return carrierhttp.VoidRefused("not_cancelled")
	case rejected && found.fault() != "":
		return carrierhttp.VoidAccountFault(found.code(a.Status), found.fault())
	case rejected, a.Status == http.StatusNotFound && found.first().Code == codeNotFound:
		return carrierhttp.VoidRefused(found.code(a.Status))
	}
	return carrierhttp.VoidUnanswered(found.code(a.Status))
}
