package easypost

import (
	"context"
	"encoding/json/v2"
	"net/http"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// splitOrderID returns the order in a remote id, if it names one.
func splitOrderID(remoteID string) (string, bool) {
	id, _, _ := strings.Cut(remoteID, ",")
	return id, orderPattern.MatchString(id)
}

func (a *Adapter) judgePreparedOrder(p carrier.Purchase, answer carrierhttp.Answer) carrier.Preparation {
	o, err := readOrder(answer)
	switch {
	case err != nil:
		return refused(carrier.NotBought, carrierhttp.CodeMalformed, "the carrier's response is not an order")
	case o.Reference != p.Reference:
		return refused(carrier.NotBought, carrierhttp.CodeWrongReference, "the order is for another reference")
	case len(o.sold()) > 0:
		return carrier.Preparation{RemoteID: o.ID, Sold: true}
	case len(o.Shipments) != p.Shipment.PieceCount():
		return refused(carrier.NotBought, carrierhttp.CodeMalformed, "the order has another number of pieces than was sent")
	}
	return a.judgeRates(p, shipment{ID: o.ID, Rates: o.Rates, Messages: o.Messages})
}

func (a *Adapter) buyOrder(ctx context.Context, p carrier.Purchase, id string) carrier.Result {
	body, err := json.Marshal(object{"carrier": a.cfg.Carrier, "service": p.Shipment.Service})
	if err != nil {
		return carrierhttp.Unencodable()
	}
	answer, failed := a.client.SendOnce(a.client.Request(ctx, http.MethodPost, "orders", id, "buy"), carrierhttp.JSON, body)
	switch {
	case failed != nil:
		return *failed
	case answer.Succeeded():
		return answer.Conclude(a.judgeOrder(p, id, answer), p.Shipment, a.Sandbox())
	}
	refusal := answer.Conclude(a.judge(p, answer), p.Shipment, a.Sandbox(), undecidedCodes...)
	unread := slices.Contains([]int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusTooManyRequests}, answer.Status)
	if refusal.Outcome == carrier.Unknown || unread {
		return refusal
	}
	// A refusal may concern a later piece, after earlier ones were bought.
	switch o, err := a.getOrder(ctx, id); {
	case err != nil:
		return unknown(refusal.Code, "the purchase was refused, and the order could not be read to see whether a piece was bought", nil)
	case len(o.sold()) > 0:
		return unknown(carrier.CodeMissingPieces, "the purchase was refused with "+refusal.Code+", but pieces of the order are bought", new(a.orderLabel(o)))
	}
	return refusal
}

func (a *Adapter) judgeOrder(p carrier.Purchase, id string, answer carrierhttp.Answer) carrier.Result {
	o, err := readOrder(answer)
	switch {
	case err != nil:
		return unknown(carrierhttp.CodeMalformed, "the carrier responded without a readable order", nil)
	case len(o.sold()) == 0:
		return unknown(codeNotSold, "the carrier responded with an order that is not sold", nil)
	}
	l, limit := a.orderLabel(o), p.Shipment.MaxCostCents
	selected := o.selectedRate()
	switch piecesCode, piecesMessage := carrierhttp.ComparePieces(l, p.Shipment); {
	case o.ID != id:
		return unknown(carrierhttp.CodeWrongShipment, "the labels are for another order", &l)
	case l.Reference != p.Reference:
		return unknown(carrierhttp.CodeWrongReference, "the labels are for another reference", &l)
	case piecesCode != "":
		return unknown(piecesCode, piecesMessage, &l)
	case l.Cost.Currency != a.cfg.Currency:
		return unknown(carrierhttp.CodeWrongCurrency, "the price is not in the account's currency", &l)
	case l.Service != p.Shipment.Service || !a.ours(selected):
		return unknown(carrierhttp.CodeWrongService, carrierhttp.WrongService(l.Service, p.Shipment.Service), &l)
	case l.Voided:
		return unknown(codeRefunded, "the labels have already been refunded", &l)
	case answer.TellsError():
		return unknown(carrierhttp.CodeErrors, "the carrier responded with labels and with an error", &l)
	case limit != nil && l.Cost.Cents > *limit:
		return unknown(carrier.CodeOverPrice, "bought above the price limit", &l)
	}
	return carrier.Result{Outcome: carrier.Bought, Label: &l}
}

// refundOrder refunds each sold piece, because EasyPost cannot refund an order. A repeated call continues with the
// pieces that are left.
func (a *Adapter) refundOrder(ctx context.Context, r carrier.VoidRequest) carrier.VoidResult {
	o, err := a.orderOf(ctx, r.LabelID)
	if err != nil {
		return carrierhttp.VoidFailed(err)
	}
	if len(o.sold()) == 0 {
		return carrierhttp.VoidUnknown(codeNotSold, "the carrier shows no purchased piece in the order")
	}
	live := slices.DeleteFunc(o.sold(), func(s shipment) bool { return givenBack(s.RefundStatus) })
	// A used piece goes first, so that its refusal leaves the other pieces valid.
	if i := slices.IndexFunc(live, shipment.used); i > 0 {
		live[0], live[i] = live[i], live[0]
	}
	begun, result := len(live) < len(o.sold()), carrier.VoidResult{State: carrier.Voided}
	for _, s := range live {
		switch piece := a.refund(ctx, carrier.VoidRequest{LabelID: s.ID, Age: r.Age, Shipment: r.Shipment}); {
		case piece.Code == carrier.CodeNothingToRefund: // The piece is still valid, so the order can still be refused as a whole.
		case piece.State == carrier.Voided:
			begun = true
		case !begun:
			return piece
		case piece.State == carrier.VoidUnknown:
			piece.Code = carrierhttp.CodePartlyVoided // An unconfirmed refusal must not become the result of the whole order.
			return piece
		default:
			// The shipment is neither void nor usable, so the void stays open.
			result = carrierhttp.VoidUnknown(carrierhttp.CodePartlyVoided, "only some pieces are refunded; the carrier refused "+s.ID+" with "+piece.Code)
		}
	}
	if !begun {
		result.Code = carrier.CodeNothingToRefund
	}
	return result
}
