package fedex

import (
	"context"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Buy implements [carrier.Carrier]. The order goes out at most once however the connection fails.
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
	return answer.Conclude(judge(p, a.cfg.Currency, answer), a.Sandbox())
}
