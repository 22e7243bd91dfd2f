package day

import (
	"waybill/simulator"
	"waybill/test/day/record"
)

// outage takes the cheap account down just as a batch arrives. Some of its orders have no alternative.
// The backoff may last three times as long as the outage, and must end while orders with an alternative still arrive.
func outage(a *activity) error {
	start := a.between(0.33, 0.36)
	moving, staying := several(12, a.cheapestParcel), a.parcelsFor(2, marketplace, budget)
	a.at(start, func() error {
		if err := a.incident(budget, record.Outage, simulator.ErrorBeforeCharge, start+0.1); err != nil {
			return err
		}
		return a.placeBatches(append(moving, staying...))
	})
	return nil
}
