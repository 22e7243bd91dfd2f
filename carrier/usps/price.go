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

	// The domestic API sends Name, and the international API ServiceName.
	Name        carrierhttp.Optional[string] `json:"name"`
	ServiceName carrierhttp.Optional[string] `json:"serviceName"`

	warnings
}

// warnings come with an extra service, in a quote or a label.
type warnings struct {
	Warnings carrierhttp.Lenient[[]warning] `json:"warnings"`
}

type warning struct {
	Code string `json:"warningCode"`
}

// noContractPrice reports the warning that USPS has found no contract rate, and has returned the published one.
func (w warnings) noContractPrice() bool { return slices.Contains(w.Warnings.Value, warning{"001"}) }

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
	return len(w.Duties.Value.prices()) > 0 || slices.ContainsFunc(w.Extras.Value, func(c charge) bool { return c.is(dutiesFee) || c.is(dutiesTotal) })
}

// total returns the postage plus all extra services, fees and prepaid duties. The price is not known if
// the response omits the postage, has an unreadable part, or shows prepaid duties without an amount.
func (w wireLabel) total() (cents int64, known bool) {
	if carrierhttp.Absent(w.Postage) || w.Extras.Unreadable || w.Fees.Unreadable || w.Duties.Unreadable {
		return 0, false
	}
	prices, dutyPrices := []jsontext.Value{w.Postage}, w.Duties.Value.prices()
	for _, c := range slices.Concat(w.Extras.Value, w.Fees.Value) {
		if !c.is(dutiesTotal) {
			prices = append(prices, c.Price)
		} else if amount, err := carrierhttp.Cents(c.Price, "USD"); err == nil && amount > 0 {
			dutyPrices = []jsontext.Value{c.Price}
		}
	}
	if w.prepaid() && len(dutyPrices) == 0 {
		return 0, false
	}
	cents, err := sum(slices.Concat(prices, dutyPrices))
	return cents, err == nil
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
