package shipengine

import (
	"cmp"
	"context"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// reasonAlreadyVoided is how a second void is refused [documented]: what we wanted is so.
const reasonAlreadyVoided = "label_already_voided"

// Void implements [carrier.Carrier]. ShipEngine also reports a refusal with status 200.
func (a *Adapter) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	if !a.cfg.Capabilities.Void {
		return carrierhttp.VoidNotOffered()
	}
	if !idPattern.MatchString(r.LabelID) {
		return carrierhttp.VoidOfNoLabel("an id")
	}
	answer, err := a.client.Do(a.client.Request(ctx, http.MethodPut, "labels", r.LabelID, "void"))
	if err != nil {
		return carrierhttp.VoidFailed(err)
	}
	return answer.ConcludeVoid(r, judgeVoid(answer))
}

func judgeVoid(answer carrierhttp.Answer) carrier.VoidResult {
	if answer.Status != http.StatusOK {
		c := readErrors(answer)
		result := c.result(carrier.Purchase{}, answer)
		switch {
		case result.AccountFault != "":
			return carrierhttp.VoidAccountFault(result.Code, result.AccountFault)
		case answer.Status == http.StatusNotFound && len(c) > 0:
			return carrierhttp.VoidRefused(result.Code)
		}
		return carrierhttp.VoidUnanswered(result.Code)
	}
	var v struct {
		// Approved is a pointer because an answer without it is no refusal.
		Approved   *bool  `json:"approved"`
		ReasonCode string `json:"reason_code"`
	}
	if !answer.Decode(&v) || v.Approved == nil {
		return carrierhttp.VoidUnknown(carrierhttp.CodeMalformed, "the carrier's response is not readable")
	}
	switch {
	case *v.Approved, v.ReasonCode == reasonAlreadyVoided:
		return carrier.VoidResult{State: carrier.Voided}
	default:
		return carrierhttp.VoidRefused(cmp.Or(v.ReasonCode, "not_approved"))
	}
}
