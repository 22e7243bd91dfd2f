package day

import (
	"net/http"
	"time"

	"waybill/internal/loop"
	"waybill/test/day/record"
)

// cancellations reach orders in the queue, during their call and after their purchase.
func cancellations(a *activity) error {
	for i, at := range a.spread(scaled(12), 0.05, 0.9) {
		o, delay := a.parcel(shop, postal), 2*time.Second
		if i%2 == 1 {
			o, delay = a.parcel(shop, courier), 200*time.Millisecond
		}
		delay = time.Duration(a.rand.Int64N(int64(delay)))
		a.at(at, func() error {
			if err := a.place(o); err != nil {
				return err
			}
			if err := loop.Sleep(a.ctx, delay); err != nil {
				return err
			}
			return a.cancel(o)
		})
	}
	return nil
}

func (a *activity) cancel(o *record.Order) error {
	o.Cancelled = true
	return a.call(a.ctx, o.Caller, http.MethodDelete, "/v1/intents/"+o.Intent.ID, nil).decode(&struct{}{})
}
