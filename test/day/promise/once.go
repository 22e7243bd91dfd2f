package promise

import (
	"maps"
	"slices"

	"waybill/test/day/record"
)

// chargedOnce matches the ledgers with Waybill's labels, in both directions.
func chargedOnce(d *record.Day, r *Result) {
	unclaimed := d.Sales()
	for _, o := range d.Orders {
		sales := unclaimed[o.Intent.Reference]
		delete(unclaimed, o.Intent.Reference)
		r.Examined += len(sales)
		if len(sales) > 1 {
			r.violate("%s was charged %d times, first by %s and %s", o.Key(), len(sales), sales[0].Account.Name, sales[1].Account.Name)
		}
		for _, s := range sales {
			recorded := slices.ContainsFunc(o.Labels, func(l record.Label) bool { return same(l, s) })
			if !recorded && o.Intent.State != record.InDoubt {
				r.violate("%s is %s, without a record of %s for %s at %s", o.Key(), o.Intent.State, s.TrackingNo, record.Money(s.Cents), s.Account.Name)
			}
		}
		for _, l := range o.Labels {
			if !slices.ContainsFunc(sales, func(s record.Sale) bool { return same(l, s) }) {
				r.violate("%s has label %s for %s, which %s did not sell", o.Key(), l.TrackingNo, record.Money(l.Cents), l.Carrier)
			}
		}
		if o.Printed != "" && !slices.ContainsFunc(sales, func(s record.Sale) bool { return s.TrackingNo == o.Printed }) {
			r.violate("%s was given label %s, which no carrier sold for it", o.Key(), o.Printed)
		}
	}
	for _, reference := range slices.Sorted(maps.Keys(unclaimed)) {
		r.violate("%s charged for reference %s, which no caller ordered", unclaimed[reference][0].Account.Name, reference)
	}
}

func same(l record.Label, s record.Sale) bool {
	return l.Carrier == s.Account.Name && l.TrackingNo == s.TrackingNo && l.Cents == s.Cents
}

// liveAsAsked expects one live label for a purchased order, unless it was cancelled, replaced or left unused.
func liveAsAsked(d *record.Day, r *Result) {
	type version struct {
		order string
		n     int
	}
	replaced := map[version]bool{}
	for _, o := range d.Orders {
		if o.Body.VoidPrevious && o.Intent.State == record.Purchased {
			replaced[version{o.Body.OrderID, o.Body.Version - 1}] = true
		}
	}
	sales := d.Sales()
	for _, o := range d.Orders {
		if o.Intent.Open() {
			continue // allFinished reports it.
		}
		r.Examined++
		want, live := 0, 0
		isReplaced := replaced[version{o.Body.OrderID, o.Body.Version}]
		if o.Intent.State == record.Purchased && !o.Cancelled && !isReplaced {
			want = 1
		}
		for _, s := range sales[o.Intent.Reference] {
			if !s.Voided {
				live++
			} else if mayBeUnused(o, s) && signOfUse(o, s) == "" {
				want = 0
			}
		}
		if live != want {
			r.violate("%s has %d live labels instead of %d (%s, cancelled: %t, replaced: %t)", o.Key(), live, want, o.Intent.State, o.Cancelled, isReplaced)
		}
	}
}
