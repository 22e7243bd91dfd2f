package usps

import (
	"context"
	"net/http"
	"regexp"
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
	return answer.ConcludeVoid(r, judgeVoid(answer, trackingNo))
}

// The states of a cancellation (second-hand).
const (
	statusCanceled = "CANCELED"
	statusDisputed = "DISPUTED"
)

// cancelledCodes say that the label is already cancelled or disputed.
var cancelledCodes = []string{"160186", "160363", "160364"}

const codeWrongLabel = "wrong_label"

func judgeVoid(a carrierhttp.Answer, trackingNo string) carrier.VoidResult {
	if a.Status == http.StatusOK {
		return judgeCancelled(a, trackingNo)
	}
	c, documented := readComplaint(a)
	switch {
	case a.Status != http.StatusBadRequest || !documented || c.has(transientCodes) || c.fault() != "":
		result := carrierhttp.VoidUnanswered(c.code(a.Status))
		result.AccountFault = c.fault()
		return result
	case c.has([]string{codeOnScanForm}):
		return carrierhttp.VoidUnknown(codeOnScanForm, "the label is on a SCAN form: its refund can be requested once USPS has processed the form")
	case c.has(cancelledCodes), alreadyAsked.MatchString(c.message()):
		return carrier.VoidResult{State: carrier.Voided, Code: c.code(a.Status)}
	default:
		return carrierhttp.VoidRefused(c.code(a.Status))
	}
}

func judgeCancelled(a carrierhttp.Answer, trackingNo string) carrier.VoidResult {
	var v struct {
		TrackingNo string `json:"trackingNumber"`
		Status     string `json:"status"`
		DisputeID  string `json:"disputeId"`
	}
	switch {
	case !a.Decode(&v):
	case v.TrackingNo != "" && v.TrackingNo != trackingNo:
		return carrierhttp.VoidUnknown(codeWrongLabel, "the carrier's response is about another label")
	case v.Status == statusCanceled:
		return carrier.VoidResult{State: carrier.Voided, Code: statusCanceled}
	case v.Status == statusDisputed && digits.MatchString(v.DisputeID):
		return carrier.VoidResult{State: carrier.Voided, Code: statusDisputed, Message: "refund asked for, dispute " + v.DisputeID}
	case v.Status == statusDisputed:
		return carrier.VoidResult{State: carrier.Voided, Code: statusDisputed, Message: "refund asked for"}
	}
	return carrierhttp.VoidUnknown(carrierhttp.CodeMalformed, "the carrier's response is not readable")
}

// alreadyAsked finds the refusal of a second cancellation. Where USPS sends no code for it, its
// words decide (second-hand: "A refund request for this order has already been submitted today"; the
// other is inferred from the state's name). A label that was used already is refused too, and is not void.
// Should the words change, the void is refused, and a person looks.
var alreadyAsked = regexp.MustCompile(`(?i)\brefund request\b.*\balready been submitted\b|\balready (been )?cancell?ed\b`)
