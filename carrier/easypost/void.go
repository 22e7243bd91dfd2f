package easypost

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// The states of a refund [documented].
const (
	refundSubmitted     = "submitted"
	refundRefunded      = "refunded"
	refundRejected      = "rejected"
	refundNotApplicable = "not_applicable" // the carrier bills what it has scanned, and nothing else
)

// refundSettles is the age from which a rejected refund is final. EasyPost documents that a refund
// just after the purchase may be rejected in error, but not for how long.
const refundSettles = 20 * time.Minute

// givenBack tells whether the label is not to be used any more. A refund that is only submitted counts:
// the carrier has taken the label back and checks for weeks (USPS 15 days and more) whether it was
// used. Whoever voids wants to know whether the parcel needs another label, and it does. Whether the
// money came back is for the invoice to say, where a charge without a credit becomes a finding.
func givenBack(refundStatus string) bool {
	return refundStatus == refundSubmitted || refundStatus == refundRefunded
}

// Void implements [carrier.Carrier] by requesting a refund. After a refusal it reads the shipment, because EasyPost also
// refuses a refund that is already in progress.
func (a *Adapter) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	if !a.cfg.Capabilities.Void {
		return carrierhttp.VoidNotOffered()
	}
	switch {
	case orderPattern.MatchString(r.LabelID), r.MultiPiece && shipmentPattern.MatchString(r.LabelID):
		return a.refundOrder(ctx, r)
	case !shipmentPattern.MatchString(r.LabelID):
		return carrierhttp.VoidOfNoLabel("an id")
	}
	return a.refund(ctx, r)
}

func (a *Adapter) refund(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	answer, err := a.client.Do(a.client.Request(ctx, http.MethodPost, "shipments", r.LabelID, "refund"))
	if err != nil {
		return carrierhttp.VoidFailed(err)
	}
	result := answer.ConcludeVoid(r, judgeVoid(answer, r.LabelID))
	if result.Code == refundRejected && r.Age > 0 && r.Age < refundSettles {
		retry := carrierhttp.VoidUnknown(refundRejected, "the refund of a new label was rejected and will be requested again")
		retry.RetryAfter = refundSettles / 4
		return retry
	}
	if result.State != carrier.VoidRefused || answer.Status == http.StatusOK {
		return result
	}
	// The refusal stands unless the shipment shows a refund, or an account fault keeps us from reading it.
	answer, err = a.client.Get(ctx, nil, "shipments", r.LabelID)
	if shown := answer.ConcludeVoid(r, judgeVoid(answer, r.LabelID)); err == nil && (shown.State == carrier.Voided || shown.AccountFault != "") {
		return shown
	}
	return result
}

// judgeVoid reads the shipment that a refund is answered with.
func judgeVoid(answer carrierhttp.Answer, id string) carrier.VoidResult {
	if answer.Status != http.StatusOK {
		code := carrier.Sanitise(readComplaint(answer).Code)
		if fault := accountFault(carrier.Result{Outcome: classify(answer.Status, code).outcome, Code: code}); fault != "" {
			return carrierhttp.VoidAccountFault(code, fault)
		}
		switch answer.Status {
		case http.StatusBadRequest, http.StatusNotFound, http.StatusUnprocessableEntity:
			if code != "" && !strings.HasSuffix(code, ".NO_RESPONSE") && !strings.HasSuffix(code, ".TIMED_OUT") {
				return carrier.VoidResult{State: carrier.VoidRefused, Code: code, Message: "the carrier refuses the refund"}
			}
		}
		return carrierhttp.VoidUnknown(cmp.Or(code, answer.Code()), "")
	}
	var s shipment
	if !answer.Decode(&s) || s.ID != id {
		return carrierhttp.VoidUnknown(carrierhttp.CodeMalformed, "the carrier's response is not the shipment")
	}
	switch s.RefundStatus {
	case refundSubmitted, refundRefunded:
		return carrier.VoidResult{State: carrier.Voided}
	case refundRejected, refundNotApplicable:
		return carrier.VoidResult{State: carrier.VoidRefused, Code: s.RefundStatus, Message: "the carrier gives nothing back"}
	default:
		return carrierhttp.VoidUnknown(carrierhttp.CodeMalformed, "the carrier does not say what became of the refund")
	}
}
