package usps

import (
	"encoding/json/jsontext"
	"slices"
	"strconv"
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
	dutiesFee   = 370
	dutiesTotal = 371 // its price is the sum of the breakdown
)

func (c charge) is(code int) bool { return strings.Trim(string(c.ID), `"`) == strconv.Itoa(code) }

// duties is the breakdown of prepaid duties. A reprint lacks it.
type duties struct {
	Fee   jsontext.Value `json:"packageFee"`
	Items []itemDuties   `json:"itemCosts"`
}

type itemDuties struct {
	Duty jsontext.Value `json:"dutyPrice"`
	Tax  jsontext.Value `json:"taxPrice"`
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
	cents, err = sum(slices.Concat(prices, dutyPrices))
	return cents, err == nil, err
}

func sum(prices []jsontext.Value) (cents int64, err error) {
	for _, price := range prices {
		amount, err := carrierhttp.Cents(price, "USD")
		if err != nil || amount < 0 {
			return 0, errNotALabel
		}
		cents += amount
	}
	return cents, nil
}
