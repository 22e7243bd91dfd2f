package day

import (
	"waybill/simulator"
	"waybill/test/day/record"
)

// emptyBalance leaves the prepaid account without funds for a while. Its orders fail over in order,
// wait for the top-up, or have a price limit that their alternative exceeds.
func emptyBalance(a *activity) error {
	start := a.between(0.12, 0.18)
	a.at(start, func() error { return a.incident(prepaid, "no funds", simulator.OutOfFunds, start+0.15) })
	for i, at := range a.spread(scaled(36), 0.02, 0.95) {
		o := a.parcel(shop, prepaid)
		if i%3 > 0 {
			o.Body.Failover.Alternatives = []record.Choice{{Carrier: courier, Service: "overnight"}}
		}
		if i%3 == 2 {
			o.Body.MaxCost = 1000
		}
		a.at(at, func() error { return a.place(o) })
	}
	return nil
}
