package easyship

import (
	"context"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Buy implements [carrier.Carrier]. The request is sent at most once.
func (a *Adapter) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	order, err := a.encodeOrder(p)
	if err != nil {
		return carrierhttp.Unencodable()
	}
	req := a.client.Request(ctx, http.MethodPost, "shipments")
	if a.cfg.Capabilities.Key != nil {
		req.Header.Set("Idempotency-Key", carrierhttp.HeaderKey(p.CarrierKey))
	}
	answer, failed := a.client.SendOnce(req, carrierhttp.JSON, order)
	if failed != nil {
		return *failed
	}
	return answer.Conclude(a.judge(p, answer), p.Shipment, a.Sandbox(), codeNotYet, "api_error", "internal_server_error")
}
