package promise

import (
	"fmt"

	"waybill/test/day/record"
)

// unparked is the number of orders that may be between the queue and their call in two consecutive
// samples, as when a killed worker held them.
const unparked = 20

// waitsNamed looks for orders that stay pending without a call and without a reason.
func waitsNamed(d *record.Day, r *Result) {
	silentBefore := map[string]bool{}
	for _, sample := range d.Samples {
		silent, still := map[string]bool{}, 0
		for _, i := range sample.Intents {
			if i.Calls > 0 {
				continue
			}
			r.Examined++
			if i.WaitsFor() == "" {
				silent[i.ID] = true
				if silentBefore[i.ID] {
					still++
				}
			}
		}
		if still > unparked {
			r.violate("at %s, %d orders had been pending since the previous sample without saying why", d.Clock(sample.At), still)
		}
		silentBefore = silent
	}
}

// Unexplained maps intent ids to why they should have finished once faults stopped. It omits intents
// that name a wait that is real and that an operator can end.
func Unexplained(d *record.Day, sample record.Sample) map[string]string {
	problems, sales := map[string]string{}, d.Sales()
	for _, i := range sample.Intents {
		a, sold := d.Account(i.Carrier), sales[i.Reference]
		switch {
		case i.NeedsReview():
		case len(sold) > 0 && sold[0].At.Before(sample.At):
			problems[i.ID] = fmt.Sprintf("is %s although %s has sold its label", i.State, sold[0].Account.Name)
		case i.WaitsFor() != "spend_limit":
			problems[i.ID] = fmt.Sprintf("is %s at %s and waits for %q, which no operator can end", i.State, i.Carrier, i.WaitsFor())
		case a.SpendLimit == 0 || a.Charged(sample.At) < a.SpendLimit:
			problems[i.ID] = fmt.Sprintf("waits for the spend limit of %s, which has charged only %s", a.Name, record.Money(a.Charged(sample.At)))
		}
	}
	return problems
}

func leftoversExplained(d *record.Day, r *Result) {
	problems := Unexplained(d, d.Leftovers)
	r.Examined = len(d.Leftovers.Intents)
	for _, o := range d.Orders {
		if problem, ok := problems[o.Intent.ID]; ok {
			r.violate("%s %s", o.Key(), problem)
		}
	}
}

// allFinished also rejects an order that gave up, because every fault of the day is temporary.
func allFinished(d *record.Day, r *Result) {
	for _, o := range d.Orders {
		r.Examined++
		i := o.Intent
		asked := i.Reason == "cancelled" && o.Cancelled ||
			i.Reason == "expired" && !o.Body.BuyBy.IsZero() ||
			i.Reason == "over_price" && o.Body.MaxCost > 0
		switch {
		case i.Open():
			r.violate("%s is still %s at %s and waits for %q", o.Key(), i.State, i.Carrier, i.WaitsFor())
		case i.State != record.Purchased && !asked:
			r.violate("%s is %s (%s), although a carrier could sell it", o.Key(), i.State, i.Reason)
		}
		for _, l := range o.Labels {
			if l.VoidState == "requested" || l.VoidState == "in_doubt" {
				r.violate("the void of %s is still %s", o.Key(), l.VoidState)
			}
		}
	}
}
