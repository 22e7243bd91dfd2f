package protocol

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// Buy implements [carrier.Carrier]. The order goes out at most once however the connection fails.
func (a *Client) Buy(ctx context.Context, p carrier.Purchase) carrier.Result {
	req := a.client.Request(carrierhttp.ForPieces(ctx, p.Shipment.PieceCount()), http.MethodPost, "labels")
	order, err := a.dialect.encodeOrder(p, req.Header)
	if err != nil {
		return carrierhttp.Unencodable()
	}
	a.setKey(req, p.CarrierKey)
	if deadline, ok := ctx.Deadline(); ok {
		req.Header.Set("Waybill-Deadline", fmt.Sprintf("%d.%03d", deadline.Unix(), deadline.UnixMilli()%1000))
	}
	answer, failed := a.client.SendOnce(req, carrierhttp.JSON, order)
	if failed != nil {
		return *failed
	}
	return answer.Conclude(a.dialect.judge(p, a.cfg.Currency, answer), p.Shipment, a.cfg.TestLabels)
}

// judge decides what a response to a purchase proves.
func (d Dialect) judge(p carrier.Purchase, currency string, a carrierhttp.Answer) carrier.Result {
	if a.Succeeded() {
		return judgeSuccess(p, currency, a)
	}
	complaint := readComplaint(a)
	return carrier.Result{
		Outcome:    d.proves(a, complaint),
		Code:       cmp.Or(complaint.safeCode(p.Shipment), a.Code()),
		Message:    carrierhttp.Redact(complaint.Message, p.Shipment),
		RetryAfter: a.RetryAfter(),
	}
}
