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

// Void implements [carrier.Carrier]. ShipEngine also reports a refusal with status 200. After a refusal the adapter
// reads the label, because ShipEngine does not always give the reason.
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
	return answer.ConfirmVoid(r, readVoid(answer), func() (carrierhttp.LabelState, error) {
		w, err := a.getLabel(ctx, carrier.DocumentRequest{LabelID: r.LabelID})
		switch {
		case w.voided():
			return carrierhttp.LabelVoid, err
		case w.Status == statusProcessing:
			return carrierhttp.LabelPending, err
		}
		return carrierhttp.LabelValid, err
	})
}

func readVoid(answer carrierhttp.Answer) carrierhttp.VoidReport {
	var v struct {
		// Approved is a pointer because an answer without it is no refusal.
		Approved   *bool  `json:"approved"`
		ReasonCode string `json:"reason_code"`
	}
	decided := answer.Decode(&v) && v.Approved != nil
	switch {
	case decided && !*v.Approved && v.ReasonCode == reasonAlreadyVoided:
		return carrierhttp.VoidReport{AlreadyVoid: true}
	case decided && !*v.Approved && (answer.Status == http.StatusOK || answer.Status == http.StatusBadRequest):
		return carrierhttp.VoidReport{Code: cmp.Or(v.ReasonCode, "not_approved"), Refused: true}
	case answer.Status != http.StatusOK:
		c := readErrors(answer)
		result := c.result(carrier.Purchase{}, answer)
		return carrierhttp.VoidReport{Code: result.Code, Fault: result.AccountFault, Refused: c.refuseVoid(answer.Status)}
	case !decided:
		return carrierhttp.UnreadableVoid()
	}
	return carrierhttp.VoidReport{Voided: true}
}

// refuseVoid reports whether the errors are a final refusal. A wrong status leaves a purchase in doubt, because the shipment
// may have been sold. For a void it is a refusal.
func (c wireErrors) refuseVoid(status int) bool {
	wrongStatus := status == http.StatusBadRequest && len(c) == 1 && c[0].Code == "invalid_status" && c.ofTheOrder()
	return classify(status, c).outcome == carrier.Rejected || wrongStatus || status == http.StatusNotFound && len(c) > 0
}
