package easyship

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Void implements [carrier.Carrier]. After a refusal it reads the shipment's state, because Easyship documents no separate
// code for a shipment that is already cancelled.
func (a *Adapter) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	if !idPattern.MatchString(r.LabelID) {
		return carrierhttp.VoidOfNoLabel("an id")
	}
	answer, err := a.client.Do(a.client.Request(ctx, http.MethodPost, "shipments", r.LabelID, "cancel"))
	if err != nil {
		return carrierhttp.VoidFailed(err)
	}
	return answer.ConfirmVoid(r, readVoid(answer), func() (carrierhttp.LabelState, error) {
		s, err := a.get(ctx, r.LabelID)
		switch {
		case s.cancelled():
			return carrierhttp.LabelVoid, err
		case s.State == "generating":
			return carrierhttp.LabelPending, err
		}
		return carrierhttp.LabelValid, err
	})
}

// readVoid reads the response to a cancellation. A refusal is documented with 400, 404 and 422, always with a code.
func readVoid(a carrierhttp.Answer) carrierhttp.VoidReport {
	var v struct {
		Success jsontext.Value `json:"success"`
	}
	c := readComplaint(a)
	report := carrierhttp.VoidReport{Code: cmp.Or(c.Code, a.Code())}
	switch a.Status {
	case http.StatusOK:
		if a.Decode(&v) && v.Success.Kind() == '{' && c.Code == "" {
			return carrierhttp.VoidReport{Voided: true}
		}
		return carrierhttp.UnreadableVoid()
	case http.StatusBadRequest, http.StatusNotFound, http.StatusUnprocessableEntity:
		report.Refused = c.Code != "" && c.Code != "api_error" && c.Code != "invalid_endpoint"
		if carrierhttp.MentionsFunds(a.Reason(carrier.Shipment{})) {
			report.Fault = carrier.OutOfFunds
		}
	}
	return report
}
