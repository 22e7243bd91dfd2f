package easyship

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"errors"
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
	result := answer.ConcludeVoid(r, judgeVoid(answer))
	if result.State != carrier.VoidRefused {
		return result
	}
	s, err := a.get(ctx, r.LabelID)
	if err == nil && s.cancelled() {
		return carrier.VoidResult{State: carrier.Voided}
	}
	if _, fault := errors.AsType[*carrier.AccountError](err); fault {
		return carrierhttp.VoidFailed(err)
	}
	return result
}

// judgeVoid: a refusal is documented with 400, 404 and 422, always with a code.
func judgeVoid(a carrierhttp.Answer) carrier.VoidResult {
	var v struct {
		Success jsontext.Value `json:"success"`
	}
	c := readComplaint(a)
	code := cmp.Or(carrier.Sanitise(c.Code), a.Code())
	switch a.Status {
	case http.StatusOK:
		if a.Decode(&v) && v.Success.Kind() == '{' && c.Code == "" {
			return carrier.VoidResult{State: carrier.Voided}
		}
		return carrierhttp.VoidUnknown(carrierhttp.CodeMalformed, "the carrier's response is not readable")
	case http.StatusBadRequest, http.StatusNotFound, http.StatusUnprocessableEntity:
		if carrierhttp.MentionsFunds(a.Reason(carrier.Shipment{})) {
			return carrierhttp.VoidAccountFault(code, carrier.OutOfFunds)
		}
		if c.Code != "" && c.Code != "api_error" {
			return carrierhttp.VoidRefused(code)
		}
	}
	return carrierhttp.VoidUnanswered(code)
}
