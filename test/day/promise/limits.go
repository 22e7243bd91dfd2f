package promise

import (
	"time"

	"waybill/test/day/record"
)

// transit is the time that a call may take from its start in a worker to its arrival at the carrier.
const transit = 2 * time.Second

func requestLimitHeld(d *record.Day, r *Result) {
	for _, a := range d.Accounts {
		if a.RequestsPerMinute == 0 {
			continue
		}
		r.Examined += len(a.Requests)
		first, peak := 0, 0
		var from time.Time
		for i, q := range a.Requests {
			for q.At.Sub(a.Requests[first].At) >= time.Minute {
				first++
			}
			if n := i - first + 1; n > peak {
				peak, from = n, a.Requests[first].At
			}
		}
		r.figure("%s: %d of %d requests in the busiest minute", a.Name, peak, a.RequestsPerMinute)
		if peak > a.RequestsPerMinute {
			r.violate("%s received %d requests in the minute from %s", a.Name, peak, d.Clock(from))
		}
	}
}

// spendLimitHeld allows the label that crosses the limit. The day uses one price at such an account.
func spendLimitHeld(d *record.Day, r *Result) {
	for _, a := range d.Accounts {
		if a.SpendLimit == 0 {
			continue
		}
		var spent int64
		for _, e := range a.Ledger {
			if e.Kind != record.Charge || !a.LimitRaised.IsZero() && e.At.After(a.LimitRaised) {
				continue
			}
			r.Examined++
			if spent >= a.SpendLimit {
				r.violate("%s sold %s at %s, when %s was already spent", a.Name, e.TrackingNo, d.Clock(e.At), record.Money(spent))
			}
			spent += e.Cents
		}
		r.figure("%s: spent %s with a limit of %s", a.Name, record.Money(spent), record.Money(a.SpendLimit))
	}
}

// deadlinesHeld ignores a late request that repeats a call whose outcome was unknown. An order
// must also not expire early.
func deadlinesHeld(d *record.Day, r *Result) {
	expired := 0
	for _, o := range d.Orders {
		deadline := o.Body.BuyBy
		if deadline.IsZero() {
			continue
		}
		r.Examined++
		if o.Intent.Reason == "expired" {
			expired++
			if o.Intent.Finished.Before(deadline.Add(-transit)) {
				r.violate("%s expired at %s, before its deadline at %s", o.Key(), d.Clock(o.Intent.Finished), d.Clock(deadline))
			}
		}
		for _, a := range d.Accounts {
			open := false
			for _, q := range a.Requests {
				if q.Route != record.Purchase || q.Reference != o.Intent.Reference {
					continue
				}
				if !open && q.At.After(deadline.Add(transit)) {
					r.violate("%s reached %s at %s, after its deadline at %s", o.Key(), a.Name, d.Clock(q.At), d.Clock(deadline))
				}
				// Only a 4xx proves that nothing was sold. Even a 201 may have gone to a killed worker.
				open = open || q.Status/100 != 4
			}
		}
	}
	r.figure("%d of %d orders with a deadline expired", expired, r.Examined)
}
