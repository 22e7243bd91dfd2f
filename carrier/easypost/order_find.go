package easypost

import (
	"context"
	"errors"
	"net/http"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// findWithOrders returns one label per order, however many of its pieces the lookup has met.
func (a *Adapter) findWithOrders(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	labels, err := a.findPieces(ctx, q)
	if err != nil {
		return nil, err
	}
	for i, l := range labels {
		if orderPattern.MatchString(l.ID) && l.TrackingNo == "" {
			o, err := a.getOrder(ctx, l.ID)
			if err != nil {
				return nil, err
			}
			if labels[i], err = a.foundOrder(q, o); err != nil {
				return nil, err
			}
		}
	}
	return labels, nil
}

// findPieces is [Adapter.find] for any query. It may return only the id of an order.
func (a *Adapter) findPieces(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
	var known pieceOrder
	id, prepared := splitOrderID(q.RemoteID)
	if !prepared && q.Shipment.Pieces == nil {
		return a.find(ctx, q)
	}
	if prepared {
		var err error
		if known, err = a.getOrder(ctx, id); err != nil {
			return nil, err
		}
		if len(known.sold()) > 0 {
			l, err := a.foundOrder(q, known)
			return []carrier.Label{l}, err
		}
	}
	labels, err := a.readList(ctx, q.Reference, listedFrom(q.Since, shipment{CreatedAt: known.CreatedAt}))
	if err != nil || len(labels) > 0 {
		return labels, err
	}
	// No recording shows that pieces keep their references, so the order's own is tried too.
	answer, err := a.client.Get(ctx, nil, "orders", q.Reference)
	if err != nil || answer.Status == http.StatusNotFound && readComplaint(answer).Code != "" {
		return nil, err
	}
	o, err := readOrder(answer)
	if err != nil || len(o.sold()) == 0 {
		return nil, err
	}
	l, err := a.foundOrder(q, o)
	return []carrier.Label{l}, err
}

// foundOrder returns the label of an order. A partly bought order is an error while its purchase may still be
// running, and afterwards a label with too few pieces.
func (a *Adapter) foundOrder(q carrier.Query, o pieceOrder) (carrier.Label, error) {
	l := a.orderLabel(o)
	l.ShipTo = o.To.Value.plain()
	selected := o.selectedRate()
	running := time.Since(q.Since) < a.cfg.Capabilities.Lookup.QuietPeriod() //nolint:forbidigo // EasyPost uses the real clock.
	switch {
	case l.TrackingNo == "", running && len(l.Pieces) < len(o.Shipments):
		return carrier.Label{}, carrierhttp.ErrIncompletePieces
	case !a.ours(selected):
		return carrier.Label{}, errors.New("the carrier shows an order of another carrier, or of another account with it")
	case l.Cost.Currency != a.cfg.Currency:
		return carrier.Label{}, carrierhttp.ErrForeignMoney
	}
	return l, nil
}

// orderOf reads the order of a multi-piece label. A label that an operator has settled may have the id of a piece.
func (a *Adapter) orderOf(ctx context.Context, id string) (pieceOrder, error) {
	if shipmentPattern.MatchString(id) {
		answer, err := a.client.Get(ctx, nil, "shipments", id)
		if err != nil {
			return pieceOrder{}, err
		}
		if answer.Status != http.StatusOK {
			return pieceOrder{}, answer.Err()
		}
		var s shipment
		if answer.Decode(&s) {
			id = s.OrderID.Value
		}
	}
	if !orderPattern.MatchString(id) {
		return pieceOrder{}, errors.New("the label's id is not that of an EasyPost order or of one of its pieces")
	}
	return a.getOrder(ctx, id)
}
