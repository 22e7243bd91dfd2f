package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier"
)

// asShipment returns one label for parcels that the carrier prices together, or nil if each has its own price. An invoice may
// print the whole price at the first parcel, or split it in any way. only is the entry that has all the freight, if there is one.
func asShipment(labels []Label, owned [][]*Charge) (whole *Label, only *entry) {
	if !canShipTogether(labels) {
		return nil, nil
	}
	cost := carrier.Money{Currency: labels[0].Cost.Currency}
	for _, l := range labels {
		cost.Cents += l.Cost.Cents
	}
	freight := filter(entriesOf(slices.Concat(owned...)), (*entry).hasFreight)
	pooled := filter(freight, func(e *entry) bool {
		return namesShipment(e.price()) && e.key.Currency == cost.Currency && !eachAtCost(labels, byParcel(owned, e.price()))
	})
	switch {
	case len(freight) == 1 && len(pooled) == 1 && oneShipment(pooled[0].price()):
		if price := pooled[0].price(); sum(price) != cost && pricedByParcel(labels, byParcel(owned, price)) {
			return nil, nil
		}
		whole, only = new(labels[0]), pooled[0]
	case slices.ContainsFunc(pooled, func(e *entry) bool { return sum(e.price()) == cost }):
		// Other invoices bill the shipment again, or reverse it.
		whole = new(labels[slices.IndexFunc(owned, func(lines []*Charge) bool { return len(lines) > 0 })])
	case len(pooled) > 0 && addUpAcrossInvoices(labels, owned, cost):
		whole = new(labels[0])
		for _, l := range labels[1:] {
			whole.Pieces += " " + l.TrackingNo
		}
	default:
		return nil, nil
	}
	whole.Cost = cost
	return whole, only
}

// postShipment posts the parcels of [asShipment].
func (a *audit) postShipment(labels []Label, owned [][]*Charge) {
	state := always(Billed)
	if a.pooled == nil {
		state = a.postLive(a.whole, a.checkedEntries(a.whole, a.postPieceReversals(a.whole, slices.Concat(owned...))), false)
	} else {
		price := filter(slices.Concat(byParcel(owned, a.pooled.price())...), a.counts)
		first, pooled := a.labelOf[price[0]], entriesOf(price)
		a.postReturns(first, pooled, a.whole.Cost.Cents)
		a.postPrice(first, pooled[0].price(), a.whole.Cost)
		for i := range labels {
			a.postAfterPrice(&labels[i], entriesOf(filter(without(owned[i], price...), a.counts)), pooled)
		}
	}
	for i := range labels {
		a.stand(&labels[i], state)
	}
}

// addUpAcrossInvoices reports whether the first charges of all parcels make up the cost of their shipment,
// but divide it differently from their labels.
func addUpAcrossInvoices(labels []Label, owned [][]*Charge, cost carrier.Money) bool {
	prices := make([][]*Charge, len(labels))
	for i, l := range labels {
		first := primaryEntry(entriesOf(owned[i]), l.Cost)
		if first == nil || first.key.Currency != cost.Currency {
			return false
		}
		prices[i] = first.price()
	}
	all := slices.Concat(prices...)
	return sum(all) == cost && oneShipment(all) && !eachAtCost(labels, prices)
}

// canShipTogether reports whether labels are several live, priced parcels of one account and currency.
func canShipTogether(labels []Label) bool {
	for i, l := range labels {
		if !l.VoidedAt.IsZero() || l.CostUnknown || l.Discarded || l.OtherPayer || l.Cost.Currency != labels[0].Cost.Currency || l.Account != labels[0].Account ||
			slices.ContainsFunc(labels[:i], func(o Label) bool { return o.TrackingNo == l.TrackingNo }) {
			return false
		}
	}
	return len(labels) > 1
}

// byParcel splits price lines by the parcel that they belong to.
func byParcel(owned [][]*Charge, price []*Charge) [][]*Charge {
	prices := make([][]*Charge, len(owned))
	for i, lines := range owned {
		prices[i] = filter(lines, func(c *Charge) bool { return slices.Contains(price, c) })
	}
	return prices
}

// pricedByParcel reports whether every parcel has its own freight, or those billed so far are each at their cost.
func pricedByParcel(labels []Label, prices [][]*Charge) bool {
	withFreight, atCost := 0, true
	for i, l := range labels {
		if slices.ContainsFunc(prices[i], isFreight) {
			withFreight++
		}
		atCost = atCost && (len(prices[i]) == 0 || sum(prices[i]) == l.Cost)
	}
	return withFreight == len(labels) || atCost
}

func eachAtCost(labels []Label, prices [][]*Charge) bool {
	for i, l := range labels {
		if sum(prices[i]) != l.Cost {
			return false
		}
	}
	return true
}

func namesShipment(price []*Charge) bool {
	return slices.ContainsFunc(price, func(c *Charge) bool { return c.MasterTrackingNo != "" })
}

// oneShipment reports whether all lines have the same master number. The first parcel's lines may omit it.
func oneShipment(price []*Charge) bool {
	return len(groupBy(price, func(c *Charge) string { return cmp.Or(c.MasterTrackingNo, c.TrackingNo) })) == 1
}
