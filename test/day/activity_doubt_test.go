package day

import (
	"waybill/simulator"
	"waybill/test/day/record"
)

// doubt makes every purchase at a blind account end unknown, while a wave and packers order from it. All have an alternative.
func doubt(a *activity) error {
	parcel := func(caller string) *record.Order {
		o := a.parcel(caller, rural)
		o.Body.Failover.Alternatives = []record.Choice{{Carrier: courier, Service: "ground"}}
		return o
	}
	wave := several(30, func() *record.Order { return parcel(shop) })
	a.at(0.55, func() error {
		if err := a.incident(rural, "unknown outcomes", simulator.ErrorBeforeCharge, 0.95); err != nil {
			return err
		}
		return a.placeBatches(wave)
	})
	before := a.parcelsFor(3, shop, rural)
	a.at(0.02, func() error { return a.placeBatches(before) })
	for _, at := range a.spread(scaled(6), 0.6, 0.9) {
		o := parcel(station)
		o.Body.Priority = record.High
		a.at(at, func() error { return a.place(o) })
	}
	return nil
}
