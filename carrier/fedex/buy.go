package fedex

import (
	"context"
	"net/http"
	"slices"

	"github.com/tidwall/gjson"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Buy implements [carrier.Carrier]. The request is sent at most once.
func (a *Adapter) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	order, err := a.encodeOrder(p)
	if err != nil {
		return carrierhttp.Unencodable()
	}
	token, err := a.tokens.Token(ctx)
	if err != nil {
		return carrierhttp.Blocked(err)
	}
	req := a.client.Request(carrierhttp.ForPieces(ctx, p.Shipment.PieceCount()), http.MethodPost, "ship", "v1", "shipments")
	req.Header.Set("Authorization", "Bearer "+token)
	req.Header.Set("X-Customer-Transaction-Id", p.Reference)
	answer, failed := a.client.SendOnce(req, carrierhttp.JSON, order)
	if failed != nil {
		return *failed
	}
	answer = a.tokens.Observe(token, answer)
	result := judge(p, a.cfg.Currency, answer)
	if a.Sandbox() {
		result = a.acceptCanned(p, answer, result)
	}
	var understood []string
	if !answer.Succeeded() && readErrors(answer).ownFailure() {
		understood = append(understood, result.Code)
	}
	return answer.Conclude(result, p.Shipment, a.Sandbox(), understood...)
}

// acceptCanned takes a canned label from the sandbox for the order's own. FedEx selects such a response without regard to
// the request's values, so its reference, service and currency mean nothing.
func (a *Adapter) acceptCanned(p carrier.Purchase, answer carrierhttp.Answer, r carrier.Result) carrier.Result {
	mismatches := []string{carrierhttp.CodeWrongReference, carrierhttp.CodeWrongService, carrierhttp.CodeWrongCurrency}
	alerts := gjson.GetBytes(answer.Body, "[output.alerts,output.transactionShipments.0.alerts].@flatten")
	if r.Label == nil || !slices.Contains(mismatches, r.Code) || !alerts.Get(`#(code=="VIRTUAL.RESPONSE")`).Exists() {
		return r
	}
	r.Label.Reference, r.Label.Service, r.Label.Cost.Currency = p.Reference, p.Shipment.Service, a.cfg.Currency
	if r.Code, r.Message = compare(*r.Label, p, a.cfg.Currency); r.Code == "" {
		r.Outcome = carrier.Bought
	}
	return r
}
