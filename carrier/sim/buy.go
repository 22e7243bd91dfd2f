package sim

import (
	"context"
	"net/http"
	"net/url"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Buy implements [carrier.Carrier]. The order goes out at most once however the connection fails.
func (a *Adapter) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	order, err := encodeOrder(p)
	if err != nil {
		return carrierhttp.Unencodable()
	}
	req := a.client.Request(carrierhttp.ForPieces(ctx, p.Shipment.PieceCount()), http.MethodPost, "labels")
	if a.cfg.Capabilities.Key != nil {
		req.Header.Set("Idempotency-Key", carrierhttp.HeaderKey(p.CarrierKey))
	}
	// Every order has these two, so they are headers, which a server that lacks them ignores.
	for _, reference := range p.Shipment.PrintedReferences() {
		req.Header.Add("Label-Reference", url.PathEscape(reference))
	}
	if p.Shipment.ShipDate != "" {
		req.Header.Set("Ship-Date", p.Shipment.ShipDate)
	}
	answer, failed := a.client.SendOnce(req, carrierhttp.JSON, order)
	if failed != nil {
		return *failed
	}
	return answer.Conclude(judge(p, a.cfg.Currency, answer), false)
}
