package order

import (
	"context"

	"waybill/outbox/query"
	"waybill/outbox/revise"
	"waybill/outbox/stop"
	"waybill/outbox/strictjson"
	"waybill/outbox/void"
)

// ShopOrder is one caller's part of a shop's order.
type ShopOrder struct {
	stop.State
	Contents

	// Name has the shop, and the order's id as it was first sent.
	Name query.Parcel

	// Intents and Labels hold all versions.
	Intents []query.Intent
	Labels  []query.Label
}

// ShopOrder reads an order, which is empty if the caller has not sent it.
func (s *Service) ShopOrder(ctx context.Context, callerID, shop, orderID string) (o ShopOrder, err error) {
	o.Name = query.Parcel{}.WithOrder(shop, orderID, false)
	if o.Intents, o.Labels, err = s.Outbox.Versions(ctx, callerID, o.Name); err != nil {
		return ShopOrder{}, err
	}
	if o.State, err = s.Outbox.Stops.Read(ctx, stop.Order{CallerID: callerID, Parcel: o.Name}); err != nil {
		return ShopOrder{}, err
	}
	if len(o.Intents) > 0 {
		o.Name.Quoted = o.Intents[0].Parcel.Quoted
	}
	labels := make([]query.Tracking, len(o.Labels))
	for i, l := range o.Labels {
		labels[i].Label = l
		if l.Pieces != "" && l.Scan.State == string(void.Scanned) { // Some of its boxes may still be in the warehouse.
			if labels[i], err = s.Outbox.LabelTracking(ctx, callerID, l.ID); err != nil {
				return ShopOrder{}, err
			}
		}
	}
	o.Contents = newContents(o.Intents, labels, o.Stopped)
	return o, nil
}

// SetStop stops or resumes an order. See [stop.Service.Set] for its results.
func (s *Service) SetStop(ctx context.Context, callerID, shop, orderID string, stopped bool, when revise.Condition) (voiding bool, _ error) {
	name := query.Parcel{}.WithOrder(shop, orderID, false)
	// A stray space would stop another order, and let the intended one ship.
	switch refusal, err := s.refusePadding(ctx, name); {
	case err != nil:
		return false, err
	case refusal != nil:
		return false, refusal
	}
	return s.Outbox.Stops.Set(ctx, stop.Order{CallerID: callerID, Parcel: name}, stopped, when)
}

// DecodeStop reads a request to stop or resume an order, which has the body of a hold.
func DecodeStop(body []byte) (stopped bool, err error) {
	var r holdRequest
	err = strictjson.Unmarshal(body, &r)
	return value(r.On), err
}
