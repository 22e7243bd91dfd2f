package settle

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/trackingno"
)

// A price is implausible if it differs from its comparison by more than these factors. Surcharges and zones stay
// within them, and a misplaced decimal mark or an amount in cents does not.
const (
	quoteFactor   = 2
	similarFactor = 3
	accountFactor = 10
)

// warnings returns a sentence for each thing that is implausible about a label. It is the one plausibility check
// of all settlements.
func (e expectation) warnings(l *carrier.Label) (warnings []string) {
	numbers := []string{l.TrackingNo}
	for _, piece := range l.Pieces {
		numbers = append(numbers, piece.TrackingNo)
	}
	for _, number := range slices.Compact(numbers) {
		warnings = append(warnings, e.checkNumber(number))
	}
	warnings = append(warnings, e.checkService(l.Service, e.sold[l.TrackingNo]), e.checkCost(l))
	return slices.DeleteFunc(warnings, func(w string) bool { return w == "" })
}

func (e expectation) checkNumber(number string) string {
	_, shown := e.shown[number]
	switch err := trackingno.Check(e.kind, number); {
	case slices.Contains(e.others, number):
		return fmt.Sprintf("The carrier states that label %s is for another recipient. Record it only if its address is this order's.", number)
	case !shown && slices.Contains(e.others, ""):
		return fmt.Sprintf("The carrier has a label for another recipient under this reference. Record %s only if its address is this order's.", number)
	case shown, err == nil:
		return ""
	case errors.Is(err, trackingno.ErrCheckDigit):
		return fmt.Sprintf("The tracking number %s has a wrong check digit, so it is probably mistyped.", number)
	}
	return fmt.Sprintf("%q does not look like a tracking number of the account %s.", number, e.name)
}

func (e expectation) checkService(service, sold string) string {
	if sold != "" && service != sold {
		return fmt.Sprintf("The service is %s, but the carrier sold this label as %s.", service, sold)
	}
	if _, ordered := e.quotes[service]; ordered || len(e.quotes) == 0 {
		return ""
	}
	return fmt.Sprintf("The service is %s, but the order asks for %s.", service, strings.Join(slices.Sorted(maps.Keys(e.quotes)), " or "))
}

// checkCost compares the cost with the best evidence that there is: a price that the carrier stated for this order,
// or else the prices of similar labels, or else those of any labels of the account.
func (e expectation) checkCost(l *carrier.Label) string {
	cost, limit := l.Cost, e.shipment.MaxCostCents
	stated := e.shown[l.TrackingNo]
	if stated.Cents == 0 {
		stated = e.quotes[l.Service]
	}
	switch {
	case e.currency != "" && cost.Currency != e.currency:
		return fmt.Sprintf("The cost is in %s, but the account %s uses %s. Waybill does not convert currencies, "+
			"so the label will not match an invoice in %[3]s.", cost.Currency, e.name, e.currency)
	case l.CostUnknown, cost.Cents == 0 && e.shipment.BilledOnUse():
		return ""
	case cost.Cents == 0:
		return "The cost is zero. If the carrier has not stated the price, record it as unknown."
	case limit != nil && cost.Cents > *limit:
		return fmt.Sprintf("The cost is %s, but the order's limit is %s.", amount(cost.Cents, cost), amount(*limit, cost))
	case stated.Cents > 0 && stated.Currency == cost.Currency:
		return compare(cost, []int64{stated.Cents}, quoteFactor, "the carrier stated")
	}
	var similar, all []int64
	for _, past := range e.recent {
		if past.Currency != cost.Currency {
			continue
		}
		all = append(all, past.Cents)
		if past.resembles(e.shipment, l.Service) {
			similar = append(similar, past.Cents)
		}
	}
	if len(similar) > 0 {
		return compare(cost, similar, similarFactor, "similar labels of this account cost")
	}
	return compare(cost, all, accountFactor, "recent labels of this account cost")
}

func (p pastLabel) resembles(s carrier.Shipment, service string) bool {
	return p.Service == service && p.Country == s.ShipTo.Country && p.Pieces == s.PieceCount() &&
		p.WeightG <= 2*s.WeightG && s.WeightG <= 2*p.WeightG
}

// compare returns a warning if the cost is outside the usual range of the prices by more than the factor. The
// usual range leaves out the lowest and highest 5%, so that one freight shipment does not excuse every price.
func compare(cost carrier.Money, prices []int64, factor int64, source string) string {
	if len(prices) == 0 {
		return ""
	}
	slices.Sort(prices)
	outliers := len(prices) / 20
	low, high := prices[outliers], prices[len(prices)-1-outliers]
	if cost.Cents >= low/factor && cost.Cents <= high*factor {
		return ""
	}
	usual := amount(high, cost)
	if low < high {
		usual = amount(low, cost) + " to " + usual
	}
	return fmt.Sprintf("The cost is %s, but %s %s.", amount(cost.Cents, cost), source, usual)
}

// amount formats cents in the currency of another amount.
func amount(cents int64, like carrier.Money) string {
	return carrier.Money{Cents: cents, Currency: like.Currency}.Decimal() + " " + like.Currency
}
