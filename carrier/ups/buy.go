package ups

import (
	"cmp"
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
	token, err := a.tokens.Token(ctx)
	if err != nil {
		return carrierhttp.Blocked(err)
	}
	req := a.client.Request(carrierhttp.ForPieces(ctx, p.Shipment.PieceCount()), http.MethodPost, "api", "shipments", apiVersion, "ship")
	req.Header.Set("Authorization", "Bearer "+token)
	answer, failed := a.client.SendOnce(req, carrierhttp.JSON, order)
	if failed != nil {
		return *failed
	}
	answer = a.tokens.Observe(token, answer)
	return answer.Conclude(a.judge(p, answer), p.Shipment, a.Sandbox(), unknownCodes...)
}

type shipResponse struct {
	Response struct {
		Status wireCode `json:"ResponseStatus"`

		// Echo is an object, or an empty string [recorded].
		Echo any `json:"TransactionReference"`
	} `json:"Response"`
	Results struct {
		Published  carrierhttp.Optional[publishedCharges]  `json:"ShipmentCharges"`
		Negotiated carrierhttp.Optional[negotiatedCharges] `json:"NegotiatedRateCharges"`
		Packages   list[shipPackage]                       `json:"PackageResults"`
	} `json:"ShipmentResults"`
}

type publishedCharges struct {
	Total wireMoney       `json:"TotalCharges"`
	Items itemizedCharges `json:"ItemizedCharges"`
}

type shipPackage struct {
	TrackingNo string                         `json:"TrackingNumber"`
	Label      carrierhttp.Lenient[wireImage] `json:"ShippingLabel"`
}

func (a *Adapter) judge(p carrier.Purchase, answer carrierhttp.Answer) carrier.Result {
	if !answer.Succeeded() {
		return judgeRefusal(p.Shipment, answer)
	}
	var body struct {
		Shipment shipResponse `json:"ShipmentResponse"`
	}
	r := carrier.Result{Outcome: carrier.Unknown, Answered: true}
	if !answer.Decode(&body) || len(body.Shipment.Results.Packages) == 0 {
		r.Code, r.Message = carrierhttp.CodeMalformed, "the response has no readable label"
		return r
	}
	w, limit := body.Shipment, p.Shipment.MaxCostCents
	r.Label = a.label(p, w, readForms(answer.Body))
	var placeholders []string
	if a.Sandbox() {
		placeholders = []string{maskedNumber}
	}
	piecesCode, piecesMessage := carrierhttp.ComparePieces(*r.Label, p.Shipment, placeholders...)
	switch {
	case w.Response.Status.Code != "1" || len(w.Results.Packages) > p.Shipment.PieceCount():
		r.Code, r.Message = carrierhttp.CodeMalformed, "the response is not a success for the ordered packages"
	case r.Label.Reference != p.Reference:
		r.Code, r.Message = carrierhttp.CodeWrongReference, "the label is for another reference"
	case r.Label.TrackingNo == "":
		r.Code, r.Message = carrierhttp.CodeNoTracking, "the label has no tracking number"
	case piecesCode != "":
		r.Code, r.Message = piecesCode, piecesMessage
	case r.Label.Cost.Currency != a.cfg.Currency:
		r.Code, r.Message = carrierhttp.CodeWrongCurrency, "the price is not in the account's currency"
	case limit != nil && r.Label.Cost.Cents > *limit:
		r.Code, r.Message = carrier.CodeOverPrice, "bought above the price limit"
	default:
		r.Outcome = carrier.Bought
	}
	return r
}

// label uses the tracking number as the id: a shipment's number is that of its first package.
func (a *Adapter) label(p carrier.Purchase, w shipResponse, forms []carrier.Form) *carrier.Label {
	pieces, auxiliary := readPieces(w.Results.Packages, p.Shipment)
	first := pieces[0]
	if p.Shipment.Pieces == nil {
		pieces = nil
	}
	echo, _ := w.Response.Echo.(map[string]any)
	reference, _ := echo["CustomerContext"].(string)
	negotiated, published := w.Results.Negotiated, w.Results.Published.Value
	cost, priced := negotiated.Value.price(published.Total)
	if priced = priced && !negotiated.Unreadable; !priced {
		cost = carrier.Money{Currency: a.cfg.Currency}
	}
	items := published.Items
	if negotiated.Value.Total != nil {
		items = negotiated.Value.Items
	}
	var fees []carrier.Fee
	for _, item := range items.Value {
		fees = carrierhttp.AddFee(fees, "surcharge "+item.Code, item.Value, cost.Currency)
	}
	return &carrier.Label{
		ID: first.TrackingNo, TrackingNo: first.TrackingNo, Reference: cmp.Or(carrier.Sanitise(clean(reference)), p.Reference),
		Service: p.Shipment.Service, Cost: cost, CostUnknown: !priced, Fees: fees,
		Document: first.Document, Pieces: pieces, Forms: append(auxiliary, forms...),
	}
}
