package day

import (
	"waybill/simulator"
	"waybill/test/day/record"
)

// cheapest sends a batch that exceeds the cheap account's request limit and draws one rate-limit
// response. Single orders follow all day, through that account's outage and after it.
func cheapest(a *activity) error {
	batch := several(scaled(30), a.cheapestParcel)
	a.at(a.between(0.01, 0.03), func() error {
		if err := a.carriers[budget].inject(a.ctx, simulator.Rule{Fault: simulator.RateLimited, Count: 1}); err != nil {
			return err
		}
		return a.placeBatches(batch)
	})
	for _, at := range a.spread(scaled(30), 0.2, 0.97) {
		o := a.cheapestParcel()
		a.at(at, func() error { return a.place(o) })
	}
	return nil
}

// cheapestParcel lists the dear choice first.
func (a *activity) cheapestParcel() *record.Order {
	o := a.parcel(marketplace, courier)
	o.Body.Service = "express"
	o.Body.Failover = record.Failover{Strategy: record.Cheapest, Alternatives: []record.Choice{{Carrier: budget, Service: "ground"}}}
	return o
}
