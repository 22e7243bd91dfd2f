package day

import (
	"fmt"
	"net/http"

	"waybill/test/day/record"
)

// pieces orders shipments of several boxes at the busy account, and at the cheap one through its outage.
// Some are cancelled. The last box of each is also ordered alone, which must be refused.
func pieces(a *activity) error {
	if !a.handover {
		return nil
	}
	for i, at := range a.spread(scaled(12), 0.03, 0.9) {
		o := a.parcel(shop, postal)
		if i%2 == 1 {
			o = a.cheapestParcel()
		}
		alone := a.parcel(o.Caller, courier)
		alone.Body.OrderID, alone.Body.ParcelNo = o.Body.OrderID, a.split(o)
		a.at(at, func() error {
			if err := a.place(o); err != nil {
				return err
			}
			r := a.call(a.ctx, o.Caller, http.MethodPost, "/v1/labels", alone.Body, "Idempotency-Key", o.Key()+":alone")
			if r.status != http.StatusConflict {
				return fmt.Errorf("a piece of %s was ordered alone: status %d: %s", o.Key(), r.status, r.body)
			}
			if i%3 != 2 {
				return nil
			}
			return a.cancel(o)
		})
	}
	return nil
}

// split makes an order a shipment of two to four boxes, and returns their number.
func (a *activity) split(o *record.Order) int {
	boxes := make([]any, 2+a.rand.IntN(3))
	for i := range boxes {
		boxes[i] = map[string]any{"weight_g": 100 + a.rand.IntN(4900)}
	}
	for _, field := range []string{"weight_g", "dimensions_mm", "insured_value"} {
		delete(o.Body.Shipment, field)
	}
	o.Body.Shipment["pieces"] = boxes
	return len(boxes)
}
