package usps

import (
	"encoding/json/jsontext"
	"slices"
	"strings"

	"waybill/carrier/internal/carrierhttp"
)

// charge is an extra service or a fee. Only the international API sends an ID.
type charge struct {
	ID    jsontext.Value `json:"serviceID"`
	Price jsontext.Value `json:"price"`
}

// The extra services of a label with prepaid duties.
const (
	dutiesFee   = "370"
	dutiesTotal = "371" // its price is the sum of the breakdown
)

func (c charge) is(id string) bool { return strings.Trim(string(c.ID), `"`) == id }

// duties is the breakdown of prepaid duties. A reprint lacks it.
type duties struct {
	Fee   jsontext.Value `json:"packageFee"`
	Items []struct {
		Duty jsontext.Value `json:"dutyPrice"`
		Tax  jsontext.Value `json:"taxPrice"`
	} `json:"itemCosts"`
}

func (d duties) prices() []jsontext.Value {
	prices := []jsontext.Value{d.Fee}
	for _, item := range d.Items {
		prices = append(prices, item.Duty, item.Tax)
	}
	return slices.DeleteFunc(prices, carrierhttp.Absent)
}

// prepaid reports whether the response shows prepaid duties.
func (w wireLabel) prepaid() bool {
	return len(w.Duties.prices()) > 0 || slices.ContainsFunc(w.Extras, func(c charge) bool { return c.is(dutiesFee) || c.is(dutiesTotal) })
}

// total returns the postage plus all extra services, fees and prepaid duties. The price is not known if
// the response omits the postage, or shows prepaid duties without an amount.
func (w wireLabel) total() (cents int64, known bool, err error) {
	if carrierhttp.Absent(w.Postage) {
		return 0, false, nil
	}
	prices, dutyPrices := []jsontext.Value{w.Postage}, w.Duties.prices()
	for _, c := range slices.Concat(w.Extras, w.Fees) {
		if !c.is(dutiesTotal) {
			prices = append(prices, c.Price)
		} else if amount, err := carrierhttp.Cents(c.Price, "USD"); err == nil && amount > 0 {
			dutyPrices = []jsontext.Value{c.Price}
		}
	}
	if w.prepaid() && len(dutyPrices) == 0 {
		return 0, false, nil
	}
	for _, price := range slices.Concat(prices, dutyPrices) {
		amount, err := carrierhttp.Cents(price, "USD")
		if err != nil || amount < 0 {
			return 0, false, errNotALabel
		}
		cents += amount
	}
	return cents, true, nil
}
