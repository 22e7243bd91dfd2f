package protocol

import (
	"context"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/connector"
	"waybill/carrier/internal/carrierhttp"
)

const (
	statusVoided  = "voided"
	statusRefused = "refused"

	// codeAlreadyVoided is how the carrier refuses a second void: what we wanted is so.
	codeAlreadyVoided = "already_voided"
)

// Void implements [carrier.Carrier].
func (a *Client) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	if !a.cfg.Capabilities.Void {
		return carrierhttp.VoidNotOffered()
	}
	if !connector.IDPattern.MatchString(r.LabelID) {
		return carrierhttp.VoidOfNoLabel("an id")
	}
	req := a.client.Request(ctx, http.MethodPost, "labels", r.LabelID, "void")
	a.setKey(req, r.CarrierKey)
	// Once, although a repeat would do no harm: whoever counts the calls must know of each.
	answer, failed := a.client.SendOnce(req, carrierhttp.JSON, []byte("{}"))
	if failed != nil {
		return carrierhttp.VoidUnknown(failed.Code, failed.Message)
	}
	return answer.ConcludeVoid(r, readVoid(answer))
}

func readVoid(a carrierhttp.Answer) carrierhttp.VoidReport {
	var v struct {
		Status string `json:"status"`
		Code   string `json:"code"`
	}
	if err := decode(a, &v); err != nil {
		return carrierhttp.VoidReport{Code: carrierhttp.CodeMalformed, Message: "the carrier's response is not readable: " + err.Error()}
	}
	voided := a.Status == http.StatusOK && v.Status == statusVoided
	nothingToRefund := voided && v.Code == carrier.CodeNothingToRefund
	return carrierhttp.VoidReport{
		Code:            v.Code,
		Voided:          voided && !nothingToRefund,
		AlreadyVoid:     v.Code == codeAlreadyVoided,
		NothingToRefund: nothingToRefund,
		Refused:         a.Status == http.StatusOK && v.Status == statusRefused || a.Status == http.StatusNotFound && v.Code != "",
	}
}
