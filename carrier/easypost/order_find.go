package easypost

import (
	"context"
	"errors"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// completeOrders reads the order of each label that has only an order's id.
func (a *Adapter) completeOrders(ctx context.Context, q carrier.Query, labels []carrier.Label) ([]carrier.Label, error) {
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

func (a *Adapter) retrievedOrder(q carrier.Query, o pieceOrder) (retrieved, error) {
	r := retrieved{exists: true, createdAt: text(o.CreatedAt)}
	if len(o.sold()) == 0 {
		return r, nil
	}
	l, err := a.foundOrder(q, o)
	r.sold = []carrier.Label{l}
	return r, err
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
		s, err := a.getShipment(ctx, id)
		if err != nil {
			return pieceOrder{}, err
		}
		id = s.OrderID.Value
	}
	if !orderPattern.MatchString(id) {
		return pieceOrder{}, errors.New("the label's id is not that of an EasyPost order or of one of its pieces")
	}
	return a.getOrder(ctx, id)
}
