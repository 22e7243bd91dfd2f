package reconcile

import (
	"cmp"
	"slices"

	"waybill/carrier"
)

// shipment judges parcels that a carrier bills as one shipment, where their lines add up to what they
// cost together and not parcel by parcel: an invoice may print the price at the first parcel alone, or
// share it out as it likes. What comes on top of the price is judged for the parcel that it is about. It
// returns false, and has done nothing, where each parcel is to be judged by itself.
func (j *judgement) shipment(labels []Label, owned [][]*Charge) bool {
	if !alike(labels) {
		return false
	}
	var cost carrier.Money
	for _, l := range labels {
		cost.Currency = l.Cost.Currency
		cost.Cents += l.Cost.Cents
	}
	prices, besides := priceAndBesides(owned)
	price, ok := onePrice(labels, prices)
	if !ok {
		return j.severalPrices(labels, owned, cost)
	}
	if sum(price) != cost && byParcel(labels, prices) {
		return false
	}
	for i := range labels {
		j.Standings = append(j.Standings, Standing{Label: &labels[i], State: Billed})
	}
	// Named by the first parcel that the invoice names.
	first := slices.IndexFunc(prices, func(charges []*Charge) bool { return len(charges) > 0 })
	j.judgePrice(&labels[first], price, cost)
	for i := range labels {
		for _, b := range billsOf(besides[i]) {
			j.corrected(&labels[i], b, b.invoiceNo == price[0].InvoiceNo)
		}
	}
	return true
}

// severalPrices judges parcels as one label at what they cost together, where several invoices charge for them and one
// of these asks for just that, but not for each what it cost: the others ask for all parcels again, or give that back.
func (j *judgement) severalPrices(labels []Label, owned [][]*Charge, cost carrier.Money) bool {
	bills := billsOf(slices.Concat(owned...))
	if !slices.ContainsFunc(bills, func(b *bill) bool {
		prices := make([][]*Charge, len(owned))
		for i, charges := range owned {
			prices[i] = slices.DeleteFunc(slices.Clone(charges), func(c *Charge) bool { return !slices.Contains(b.price, c) })
		}
		return sum(b.price) == cost && namesShipment(b.price) && !eachAtCost(labels, prices)
	}) {
		return false
	}
	whole := labels[slices.IndexFunc(owned, func(charges []*Charge) bool { return len(charges) > 0 })]
	whole.Cost = cost
	state := j.live(&whole, bills, j.cancel(bills), false)
	for i := range labels {
		j.Standings = append(j.Standings, Standing{Label: &labels[i], State: state})
	}
	return true
}

// byParcel tells whether an invoice prices each parcel by itself: all of them, or some, at their own cost, while
// the others are still to be billed.
func byParcel(labels []Label, prices [][]*Charge) bool {
	carried, atCost := 0, true
	for i, l := range labels {
		if slices.ContainsFunc(prices[i], isFreight) {
			carried++
		}
		atCost = atCost && (len(prices[i]) == 0 || sum(prices[i]) == l.Cost)
	}
	return carried == len(labels) || atCost
}

// priceAndBesides parts each parcel's lines: a correction, a credit or a chargeback says nothing about how the
// invoice shared the price out.
func priceAndBesides(owned [][]*Charge) (prices, besides [][]*Charge) {
	prices, besides = make([][]*Charge, len(owned)), make([][]*Charge, len(owned))
	for i, charges := range owned {
		for _, c := range charges {
			if roleOf(c.Line) == ofPrice {
				prices[i] = append(prices[i], c)
			} else {
				besides[i] = append(besides[i], c)
			}
		}
	}
	return prices, besides
}

func isFreight(c *Charge) bool { return (&bill{price: []*Charge{c}}).freight() != nil }

// alike tells whether an invoice may bill labels as one shipment: several, all live, that differ in their numbers.
func alike(labels []Label) bool {
	for i, l := range labels {
		if !l.VoidedAt.IsZero() || l.CostUnknown || l.Discarded || l.Cost.Currency != labels[0].Cost.Currency || l.Account != labels[0].Account ||
			slices.ContainsFunc(labels[:i], func(o Label) bool { return o.TrackingNo == l.TrackingNo }) {
			return false
		}
	}
	return len(labels) > 1
}

// eachAtCost tells whether each parcel is charged at its own cost.
func eachAtCost(labels []Label, prices [][]*Charge) bool {
	for i, l := range labels {
		if sum(prices[i]) != l.Cost {
			return false
		}
	}
	return true
}

// onePrice is the price lines of all parcels that one invoice bills as one shipment, and not each at its own cost.
func onePrice(labels []Label, prices [][]*Charge) (price []*Charge, ok bool) {
	price = slices.Concat(prices...)
	if len(price) == 0 || eachAtCost(labels, prices) {
		return nil, false
	}
	return price, namesShipment(price) && !slices.ContainsFunc(price, func(c *Charge) bool {
		return c.InvoiceNo != price[0].InvoiceNo || c.Account != price[0].Account ||
			c.Amount.Currency != labels[0].Cost.Currency || shipmentNo(c) != shipmentNo(price[0])
	})
}

// namesShipment tells whether an invoice says that what it charges for is a shipment.
func namesShipment(price []*Charge) bool {
	return slices.ContainsFunc(price, func(c *Charge) bool { return c.MasterTrackingNo != "" })
}

// shipmentNo is the number of the shipment that a line's parcel is a piece of. The lines of the piece that gives
// the shipment its number need not say so.
func shipmentNo(c *Charge) string { return cmp.Or(c.MasterTrackingNo, c.TrackingNo) }
