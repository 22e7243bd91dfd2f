package fedex

import (
	"context"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// cancellation is the body of PUT /ship/v1/shipments/cancel.
type cancellation struct {
	Account    value  `json:"accountNumber"`
	Control    string `json:"deletionControl"`
	TrackingNo string `json:"trackingNumber"`
}

// codeNotFound is how FedEx says that it has no such shipment. Other pages with 404 say nothing.
const codeNotFound = "NOT.FOUND.ERROR"

// Void implements [carrier.Carrier]. FedEx cancels what has not been handed over yet.
func (a *Adapter) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	if !trackingPattern.MatchString(r.LabelID) {
		return carrierhttp.VoidOfNoLabel("a tracking number")
	}
	body := cancellation{Account: value{a.cfg.Account}, Control: "DELETE_ALL_PACKAGES", TrackingNo: r.LabelID}
	answer, err := a.tokens.Do(ctx, http.MethodPut, body, "ship", "v1", "shipments", "cancel")
	if err != nil {
		return carrierhttp.VoidFailed(err)
	}
	return answer.ConcludeVoid(judgeVoid(answer))
}

// judgeVoid: either boolean says that the shipment is gone, now or before (second-hand). A refusal is a
// 200 with neither, a 400, or the 404 that is declared for a shipment that is not there (second-hand); both
// with an error body, and no error of the carrier's own.
func judgeVoid(a carrierhttp.Answer) carrier.VoidResult {
	var v struct {
		Errors complaints `json:"errors"`
		Output *struct {
			Shipment bool `json:"cancelledShipment"`
			History  bool `json:"cancelledHistory"`
		} `json:"output"`
	}
	if !a.Decode(&v) {
		return carrierhttp.VoidUnknown(carrierhttp.CodeMalformed, "the carrier's response is not readable")
	}
	found := readErrors(a)
	switch {
	case a.Status == http.StatusOK && len(v.Errors) == 0 && v.Output != nil:
		if v.Output.Shipment || v.Output.History {
			return carrier.VoidResult{State: carrier.Voided}
		}
		return carrierhttp.VoidRefused("not_cancelled")
	case classify(a.Status, found) == carrier.Rejected,
		a.Status == http.StatusNotFound && len(found) > 0 && found[0].Code == codeNotFound:
		return carrierhttp.VoidRefused(found.code(a.Status))
	}
	return carrierhttp.VoidUnanswered(found.code(a.Status))
}
