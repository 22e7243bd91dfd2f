package easypost

import (
	"context"
	"encoding/json/v2"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Buy implements [carrier.Carrier]: it buys the rate that Prepare found. The order goes out at most
// once however the connection fails.
func (a *Adapter) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	if orderID, ok := splitOrderID(p.RemoteID); ok {
		return a.buyOrder(ctx, p, orderID)
	}
	shipmentID, rateID, ok := splitRemoteID(p.RemoteID)
	if !ok {
		result := carrierhttp.NotSent("the stored preparation is not a shipment and a rate of this carrier")
		result.Renew, result.AboutOrder = true, true
		return result
	}
	var order struct {
		Rate struct {
			ID string `json:"id"`
		} `json:"rate"`
		Insurance string `json:"insurance,omitzero"`
	}
	order.Rate.ID = rateID
	if v := p.Shipment.InsuredValue; v != nil {
		order.Insurance = carrier.Money(*v).Decimal()
	}
	body, err := json.Marshal(order)
	if err != nil {
		return carrierhttp.NotSent("the request could not be written")
	}
	req := a.client.Request(ctx, http.MethodPost, "shipments", shipmentID, "buy")
	answer, failed := a.client.SendOnce(req, carrierhttp.JSON, body)
	if failed != nil {
		return *failed
	}
	return answer.Conclude(a.judge(p, answer), p.Shipment, a.Sandbox(), undecidedCodes...)
}
