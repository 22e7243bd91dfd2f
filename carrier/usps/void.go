package usps

import (
	"context"
	"net/http"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Void implements [carrier.Carrier]. For a manifested label, USPS opens a refund request and decides it later.
// USPS's error list says that it does not cancel return labels.
func (a *Adapter) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	trackingNo := strings.TrimPrefix(r.LabelID, abroadPrefix)
	if !trackingPattern.MatchString(trackingNo) {
		return carrierhttp.VoidOfNoLabel("a tracking number")
	}
	tokens, err := a.authorise(ctx)
	if err != nil {
		return carrierhttp.VoidFailed(err)
	}
	answer, err := a.client.Do(a.request(ctx, http.MethodDelete, tokens, routeFor(r.LabelID, "label"), trackingNo))
	if err != nil {
		return carrierhttp.VoidFailed(err)
	}
	answer = a.observe(tokens, answer)
	if answer.Status == http.StatusServiceUnavailable && r.Test && a.Sandbox() {
		return carrierhttp.VoidOfTestLabel()
	}
	return answer.ConcludeVoid(r, readVoid(answer, trackingNo))
}

// The states of a cancellation (second-hand).
const (
	statusCanceled = "CANCELED"
	statusDisputed = "DISPUTED"
)

// cancelledCodes say that the label is already cancelled or disputed.
var cancelledCodes = []string{"160186", "160363", "160364"}

const codeWrongLabel = "wrong_label"

func readVoid(a carrierhttp.Answer, trackingNo string) carrierhttp.VoidReport {
	c, documented := readComplaint(a)
	refused := a.Status == http.StatusBadRequest && documented && !c.has(transientCodes) && !c.has(serviceCodes)
	switch {
	case a.Status == http.StatusOK && !c.has(cancelledCodes):
		return readCancelled(a, trackingNo)
	case refused && c.has([]string{codeOnScanForm}):
		return carrierhttp.VoidReport{Code: codeOnScanForm, Message: "the label is on a SCAN form: its refund can be requested once USPS has processed the form"}
	}
	return carrierhttp.VoidReport{
		Code: c.code(a.Status), Fault: c.fault(), Refused: refused,
		// No code is known for "A refund request for this order has already been submitted today".
		AlreadyVoid: c.has(cancelledCodes) || refused && carrierhttp.MentionsEarlierVoid(c.message()),
	}
}

func readCancelled(a carrierhttp.Answer, trackingNo string) carrierhttp.VoidReport {
	var v struct {
		TrackingNo string `json:"trackingNumber"`
		Status     string `json:"status"`
		DisputeID  string `json:"disputeId"`
	}
	switch {
	case !a.Decode(&v):
	case v.TrackingNo != "" && v.TrackingNo != trackingNo:
		return carrierhttp.VoidReport{Code: codeWrongLabel, Message: "the carrier's response is about another label"}
	case v.Status == statusCanceled:
		return carrierhttp.VoidReport{Voided: true, Code: statusCanceled}
	case v.Status == statusDisputed && digits.MatchString(v.DisputeID):
		return carrierhttp.VoidReport{Voided: true, Code: statusDisputed, Message: "refund asked for, dispute " + v.DisputeID}
	case v.Status == statusDisputed:
		return carrierhttp.VoidReport{Voided: true, Code: statusDisputed, Message: "refund asked for"}
	}
	return carrierhttp.UnreadableVoid()
}
