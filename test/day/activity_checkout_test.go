package day

import (
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"waybill/internal/loop"
)

// checkout asks for rates now and then, and without a pause during a promotion.
func checkout(a *activity) error {
	request := map[string]any{"carriers": []string{postal, courier}, "weight_g": 900, "ship_to": a.parcel(shop, postal).Body.Shipment["ship_to"]}
	var asked, refused atomic.Int64
	var customers errgroup.Group
	quote := func() error {
		var body struct {
			Errors []struct{} `json:"errors"`
		}
		if err := a.call(a.ctx, shop, http.MethodPost, "/v1/rates", request).decode(&body); err != nil {
			return err
		}
		asked.Add(1)
		if len(body.Errors) == 0 {
			return nil
		}
		refused.Add(1)
		return loop.Sleep(a.ctx, 200*time.Millisecond)
	}
	visit := func(from, to float64) {
		customers.Go(func() error {
			if err := loop.Sleep(a.ctx, time.Until(a.clock(from))); err != nil {
				return err
			}
			for {
				if err := quote(); err != nil || time.Now().After(a.clock(to)) {
					return err
				}
			}
		})
	}
	for _, at := range a.spread(scaled(10), 0, 0.95) {
		visit(at, at)
	}
	promotion := a.between(0.12, 0.16)
	for range 2 {
		visit(promotion, promotion+0.25)
	}
	err := customers.Wait()
	a.note("Checkout: %d requests for rates, %d of them without every account's price", asked.Load(), refused.Load())
	return err
}
