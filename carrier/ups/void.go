package ups

import (
	"context"
	"net/http"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

const (
	codeAlreadyVoided = "190117"
	codeNotVoidable   = "190102" // not found within the void period

	// voidLag is how long a new shipment may be unknown to the void service (inferred).
	voidLag = 10 * time.Minute
)

type voidedPackage struct {
	Status wireCode `json:"Status"`
}

func (p voidedPackage) live() bool { return clean(p.Status.Code) != "1" }

// Void implements [carrier.Carrier].
func (a *Adapter) Void(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	if !trackingPattern.MatchString(r.LabelID) {
		return carrierhttp.VoidOfNoLabel("a tracking number")
	}
	answer, err := a.tokens.Do(ctx, http.MethodDelete, nil, "api", "shipments", apiVersion, "void", "cancel", r.LabelID)
	if err != nil {
		return carrierhttp.VoidFailed(err)
	}
	var body struct {
		Response struct {
			Summary struct {
				Status wireCode `json:"Status"`
			} `json:"SummaryResult"`
			Packages list[voidedPackage] `json:"PackageLevelResults"`
		} `json:"VoidShipmentResponse"`
	}
	refusal := judgeRefusal(carrier.Shipment{}, answer)
	tooEarly := refusal.Code == codeNotVoidable && r.Age > 0 && r.Age < voidLag
	success := answer.Status == http.StatusOK && answer.Decode(&body) && clean(body.Response.Summary.Status.Code) == "1"
	report := carrierhttp.VoidReport{
		Code: refusal.Code, Refused: refusal.Outcome == carrier.Rejected && !tooEarly, Fault: readError(answer).fault(carrier.Shipment{}),
	}
	switch {
	case success && slices.ContainsFunc(body.Response.Packages, voidedPackage.live):
		report = carrierhttp.VoidReport{Code: carrierhttp.CodePartlyVoided, Message: "UPS has voided only some pieces of the shipment"}
	case success, slices.ContainsFunc(readErrors(answer), func(e wireError) bool { return e.Code == codeAlreadyVoided }):
		report = carrierhttp.VoidReport{Voided: success, AlreadyVoid: !success}
	case refusal.Code == codeNotVoidable && r.Test && a.Sandbox():
		return carrierhttp.VoidOfTestLabel()
	}
	return answer.ConcludeVoid(r, report)
}
