package day

import (
	"waybill/test/day/record"
)

// runawayBatch orders more than twice the daily spend limit, at about the time that a worker is killed.
func runawayBatch(a *activity) error {
	orders := several(scaled(30), a.cappedParcel)
	a.at(a.between(0.48, 0.52), func() error { return a.placeBatches(orders) })
	return nil
}

// cappedParcel costs 6.00. With one price, the spend limit can be exceeded by less than one label.
func (a *activity) cappedParcel() *record.Order {
	o := a.parcel(marketplace, capped)
	o.Body.Shipment["weight_g"] = 900
	return o
}
