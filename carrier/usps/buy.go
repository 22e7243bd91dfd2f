package usps

import (
	"context"
	"net/http"
	"uuid"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/internal/uuids"
)

// Buy implements [carrier.Carrier]. The request is sent at most once.
func (a *Adapter) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	if !isDate(p.RemoteID) || a.expired(p) {
		return runOut()
	}
	order, err := encodeOrder(p)
	if err != nil {
		return carrierhttp.Unencodable()
	}
	tokens, err := a.authorise(ctx)
	if err != nil {
		return carrierhttp.Blocked(err)
	}
	req := a.request(ctx, http.MethodPost, tokens, purchaseRoute(p.Shipment))
	if a.cfg.Capabilities.Key != nil {
		req.Header.Set(keyHeader, wireKey(p.CarrierKey))
	}
	answer, failed := a.client.SendOnce(req, carrierhttp.JSON, order)
	if failed != nil {
		return *failed
	}
	answer = a.observe(tokens, answer)
	result := judge(p, answer)
	if result.Outcome == carrier.Rejected && a.expired(p) {
		return runOut() // The date passed during the call, which may be why it was refused.
	}
	return answer.Conclude(result, p.Shipment, a.Sandbox())
}

const keyHeader = "X-Idempotency-Key"

// keySpace makes our keys UUIDs of a name space of their own (RFC 9562, section 5.5).
var keySpace = uuid.MustParse("0b8b4c1e-6d0f-5f0a-9a52-3f2f4e6d7c11")

// wireKey is the carrier key as USPS takes it, a UUID: the same on every attempt.
func wireKey(carrierKey string) string { return uuids.NewV5(keySpace, carrierKey).String() }
