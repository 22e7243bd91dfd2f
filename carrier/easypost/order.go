package easypost

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/units"
)

var orderPattern = regexp.MustCompile(`^order_[A-Za-z0-9]{1,64}$`)

// pieceOrder is EasyPost's Order: a multi-piece shipment, with one Shipment per piece. Its id is the label's.
type pieceOrder struct {
	ID        string                       `json:"id"`
	Reference string                       `json:"reference"`
	Mode      carrierhttp.Optional[string] `json:"mode"`
	CreatedAt jsontext.Value               `json:"created_at"`
	Shipments []shipment                   `json:"shipments"`

	To carrierhttp.Optional[address] `json:"to_address"`

	// Rates are the prices of the whole order.
	Rates    carrierhttp.Optional[[]rate]    `json:"rates"`
	Messages carrierhttp.Optional[[]message] `json:"messages"`
}

// MaxPieces implements [carrier.MultiPiece].
func (a *Adapter) MaxPieces() int { return carrier.MaxPieces }

// encodeCreation returns the route and the body that create and rate a shipment or an order.
func (a *Adapter) encodeCreation(p carrier.Purchase) (route string, body []byte, err error) {
	if p.Shipment.Pieces == nil {
		body, err = a.encodeOrder(p)
		return "shipments", body, err
	}
	var pieces, accounts []object
	for _, parcel := range p.Shipment.Parcels() {
		w := a.newShipment(p.Reference, parcel)
		// The list of purchases shows shipments and not orders, so each piece needs the reference.
		pieces = append(pieces, object{"reference": w.Reference, "parcel": w.Parcel, "options": w.Options})
	}
	if a.cfg.CarrierAccount != "" { // The purchase names only the carrier and service.
		accounts = []object{{"id": a.cfg.CarrierAccount}}
	}
	body, err = json.Marshal(object{"order": object{
		"reference": p.Reference, "to_address": newAddress(p.Shipment.ShipTo), "from_address": newAddress(p.Shipment.ShipFrom),
		"shipments": pieces, "carrier_accounts": accounts, "return_address": returnAddress(p.Shipment),
	}})
	return "orders", body, err
}

// readOrder requires every piece to say whether it is sold.
func readOrder(answer carrierhttp.Answer) (pieceOrder, error) {
	if !answer.Succeeded() {
		return pieceOrder{}, answer.Err()
	}
	var o pieceOrder
	var fields struct {
		Shipments []map[string]jsontext.Value `json:"shipments"`
	}
	valid := answer.Decode(&o) && answer.Decode(&fields) && orderPattern.MatchString(o.ID) && len(o.Shipments) > 0 &&
		referencePattern.MatchString(o.Reference)
	for i, s := range o.Shipments {
		valid = valid && fields.Shipments[i]["postage_label"] != nil && shipmentPattern.MatchString(s.ID) && trackingNoPattern.MatchString(s.TrackingCode)
	}
	if !valid {
		return pieceOrder{}, errors.New("the carrier's response is not an order")
	}
	return o, nil
}

func (a *Adapter) getOrder(ctx context.Context, id string) (pieceOrder, error) {
	answer, err := a.client.Get(ctx, nil, "orders", id)
	if err != nil {
		return pieceOrder{}, err
	}
	o, err := readOrder(answer)
	if err == nil && o.ID != id {
		return pieceOrder{}, errors.New("the carrier's response is another order")
	}
	return o, err
}

// sold returns the pieces that have been bought, including refunded ones.
func (o pieceOrder) sold() []shipment {
	return slices.DeleteFunc(slices.Clone(o.Shipments), func(s shipment) bool { return s.PostageLabel == nil })
}

func (o pieceOrder) linkedForms() (forms []form) {
	for _, s := range o.Shipments {
		forms = append(forms, s.linkedForms()...)
	}
	return forms
}

// selectedRate returns the first rate that a piece was bought at, or the zero rate. Some carriers rate only the first piece.
func (o pieceOrder) selectedRate() rate {
	for _, s := range o.sold() {
		if s.SelectedRate != nil && servicePattern.MatchString(s.SelectedRate.Service) {
			return *s.SelectedRate
		}
	}
	return rate{}
}

// orderLabel translates an order with a sold piece. It is voided only if every sold piece is refunded. Otherwise it
// lists only the pieces that can be shipped. Its price is the order's rate, because a piece's may be a share or the total.
func (a *Adapter) orderLabel(o pieceOrder) carrier.Label {
	selected := o.selectedRate()
	l := carrier.Label{
		ID: o.ID, Reference: o.Reference, Service: selected.Service, Test: o.Mode.Value == "test",
		Cost: carrier.Money{Currency: a.cfg.Currency}, CostUnknown: true, Delivery: selected.delivery(),
	}
	pieces := slices.DeleteFunc(o.sold(), func(s shipment) bool { return givenBack(s.RefundStatus) })
	if l.Voided = len(pieces) == 0; l.Voided {
		pieces = o.sold()
	}
	for _, s := range pieces {
		if s.TrackingCode != "" {
			l.Pieces = append(l.Pieces, carrier.LabelPiece{ID: s.ID, TrackingNo: s.TrackingCode})
			l.TrackingNo = l.Pieces[0].TrackingNo
		}
	}
	for _, r := range o.Rates.Value {
		cost, priced := r.cost()
		same := r.Carrier == selected.Carrier && r.Service == selected.Service && r.CarrierAccountID == selected.CarrierAccountID
		if priced && same && len(o.sold()) == len(o.Shipments) {
			l.Cost, l.CostUnknown = cost, false
		}
	}
	for _, f := range o.linkedForms() {
		l.Forms = append(l.Forms, f.describe())
	}
	l.WeightG, l.WeightStepG = o.weight()
	return l
}

// weight returns the total weight and its precision in grams, or zeros if a piece has no weight.
func (o pieceOrder) weight() (total, step int64) {
	for _, s := range o.Shipments {
		grams, err := units.Ounce.ToMetric(string(s.Parcel.Value.Weight))
		if err != nil {
			return 0, 0
		}
		total, step = total+grams, step+units.Ounce.Step(decimals)
	}
	return total, step
}

// PieceDocuments implements [carrier.PieceFetcher].
func (a *Adapter) PieceDocuments(ctx context.Context, r carrier.DocumentRequest) ([]carrier.LabelPiece, error) {
	o, err := a.orderOf(ctx, r.LabelID)
	if err != nil {
		return nil, fmt.Errorf("reading order %s: %w", r.LabelID, err)
	}
	if len(o.sold()) < len(o.Shipments) {
		return nil, fmt.Errorf("reading order %s: %w", r.LabelID, carrierhttp.ErrIncompletePieces)
	}
	pieces := make([]carrier.LabelPiece, len(o.Shipments))
	for i, s := range o.Shipments {
		d, err := a.download(ctx, carrier.DocumentRequest{LabelID: s.ID, Format: r.Format}, s.PostageLabel.address(r.Format))
		if err != nil {
			return nil, err
		}
		pieces[i] = carrier.LabelPiece{ID: s.ID, TrackingNo: s.TrackingCode, Document: d}
	}
	return pieces, nil
}
