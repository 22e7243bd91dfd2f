package shipengine

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// purchase is the body of POST /labels/shipment/{id}. It never asks for a test_label: look-ups do not
// show those, so that they would look like labels which were not bought [documented].
type purchase struct {
	LabelFormat       string `json:"label_format"`
	LabelLayout       string `json:"label_layout"`
	LabelDownloadType string `json:"label_download_type"`

	// ValidateAddress has no documented default on this route.
	ValidateAddress string `json:"validate_address,omitzero"`
}

// Buy implements [carrier.Carrier]: it buys a label for the shipment that Prepare has made. The order
// goes out at most once however the connection fails.
func (a *Adapter) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	if !idPattern.MatchString(p.RemoteID) {
		result := carrierhttp.NotSent("the stored preparation is not a shipment of this carrier")
		result.Renew, result.AboutOrder = true, true
		return result
	}
	order := purchase{
		LabelFormat:       string(p.Shipment.Format),
		LabelLayout:       cmp.Or(layouts[p.Shipment.LabelSize], "4x6"),
		LabelDownloadType: "url",
	}
	if p.Shipment.ShipToConfirmed {
		order.ValidateAddress = "no_validation"
	}
	body, err := json.Marshal(order)
	if err != nil {
		return carrierhttp.NotSent("the request could not be written")
	}
	req := a.client.Request(ctx, http.MethodPost, "labels", "shipment", p.RemoteID)
	answer, failed := a.client.SendOnce(req, carrierhttp.JSON, body)
	if failed != nil {
		return *failed
	}
	result, understood := a.judge(p, answer), []string{codeProcessing}
	if !answer.Succeeded() && readErrors(answer).explainDoubt() {
		understood = append(understood, result.Code)
	}
	result = answer.Conclude(result, p.Shipment, a.Sandbox(), understood...)
	if result.Outcome != carrier.Unknown && answer.Status >= http.StatusBadRequest && readErrors(answer).vagueRefusal(answer.Status) {
		// A refusal without a specific code might mean that the shipment is already sold.
		if sold, err := a.find(ctx, carrier.Query{Reference: p.Reference, RemoteID: p.RemoteID}); err != nil || len(sold) > 0 {
			return carrier.Result{Outcome: carrier.Unknown, Code: result.Code, Message: result.Message, RetryAfter: result.RetryAfter}
		}
	}
	return result
}

var layouts = map[string]string{"a4": "A4", "a6": "A6", "letter": "letter"}
