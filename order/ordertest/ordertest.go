// Package ordertest generates orders for tests. Accounts are named after their kind, except for easypost-ups and easypost-fedex.
package ordertest

import (
	"fmt"
	"math/rand/v2"
	"strings"
)

// Route is a choice, and what the carriers publish about it.
type Route struct {
	Account, Service, Company string
	Ground                    bool
}

// Kind returns the kind of the route's account.
func (r Route) Kind() string { return strings.Split(r.Account, "-")[0] }

var routes = []Route{
	{"usps", "USPS_GROUND_ADVANTAGE", "usps", true},
	{"usps", "PRIORITY_MAIL", "usps", false},
	{"usps", "PRIORITY_MAIL_EXPRESS", "usps", false},
	{"ups", "03", "ups", true},
	{"ups", "93", "ups", true},
	{"ups", "92", "ups", true},
	{"ups", "12", "ups", false},
	{"ups", "01", "ups", false},
	{"fedex", "FEDEX_GROUND", "fedex", true},
	{"fedex", "GROUND_HOME_DELIVERY", "fedex", true},
	{"fedex", "SMART_POST", "fedex", true},
	{"fedex", "FEDEX_EXPRESS_SAVER", "fedex", false},
	{"fedex", "FEDEX_2_DAY", "fedex", false},
	{"easypost", "GroundAdvantage", "usps", true},
	{"easypost", "Priority", "usps", false},
	{"easypost", "MediaMail", "usps", false},
	{"easypost-ups", "Ground", "ups", true},
	{"easypost-ups", "NextDayAir", "ups", false},
	{"easypost-fedex", "FEDEX_GROUND", "fedex", true},
	{"easypost-fedex", "PRIORITY_OVERNIGHT", "fedex", false},
	{"shipengine", "usps_ground_advantage", "usps", true},
	{"shipengine", "usps_priority_mail", "usps", false},
	{"shipengine", "ups_ground", "ups", true},
	{"shipengine", "ups_next_day_air", "ups", false},
	{"shipengine", "fedex_ground", "fedex", true},
	{"shipengine", "fedex_2day", "fedex", false},
	{"easyship", "ground", "unknown", false},
}

// packagings lists some of each account's own codes.
var packagings = map[string][]string{
	"usps":  {"CUBIC_PARCELS", "MD_FLAT_RATE_BOX"},
	"ups":   {"04"},
	"fedex": {"FEDEX_PAK_ONE_RATE", "FEDEX_PAK"},
}

// Order is a random order in the tests' own terms. Its first route is its first choice.
type Order struct {
	Routes                               []Route
	Goods, Alcohol, Packaging, Strategy  string
	Ounces                               int
	DryIce, ReturnAddress, Payer, Hawaii bool
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

// Draw returns an order, which may be invalid.
func Draw(r *rand.Rand) Order {
	o := Order{
		Strategy: pick(r, "in_order", "cheapest"), Ounces: pick(r, 6, 96, 96),
		DryIce: r.IntN(5) == 0, ReturnAddress: r.IntN(3) == 0, Payer: r.IntN(5) == 0, Hawaii: r.IntN(8) == 0,
	}
	for range pick(r, 1, 2, 2, 3) {
		o.Routes = append(o.Routes, pick(r, routes...))
	}
	if r.IntN(2) == 0 {
		o.Goods = pick(r, "lithium_unmarked", "lithium_ion_in_equipment", "lithium_ion_with_equipment", "lithium_metal_in_equipment",
			"lithium_metal_with_equipment", "lithium_ground_only", "limited_quantity")
	}
	if r.IntN(5) == 0 {
		o.Alcohol = pick(r, "consumer", "licensee")
	}
	if codes := packagings[o.Routes[0].Account]; r.IntN(2) == 0 && codes != nil {
		o.Packaging = pick(r, codes...)
	}
	return o
}

// Body returns the order as a request. It has only the fields that the order uses, so earlier releases can read it.
func (o Order) Body(orderID int) string {
	place := `"city": "Portland", "state": "OR", "postal_code": "97205"`
	if o.Hawaii {
		place = `"city": "Honolulu", "state": "HI", "postal_code": "96813"`
	}
	var choices []string
	for _, r := range o.Routes {
		choices = append(choices, fmt.Sprintf(`"carrier": %q, "service": %q`, r.Account, r.Service))
	}
	fields := fmt.Sprintf(`"order_id": %d, "parcel_no": 1, %s, "label_format": "zpl",
		"weight": {"value": %d, "unit": "oz"}, "dimensions_mm": {"length": 300, "width": 200, "height": 120},
		"ship_to": {"name": "Ada Jones", "street1": "12 Elm Street", %s, "country": "US", "phone": "5035550142", "email": "ada@example.org"}`,
		orderID, choices[0], o.Ounces, place)
	add := func(given bool, field string) {
		if given {
			fields += ", " + field
		}
	}
	add(o.Goods != "", `"dangerous_goods": "`+o.Goods+`"`)
	add(o.Alcohol != "", `"alcohol": "`+o.Alcohol+`", "signature": "adult"`)
	add(o.Packaging != "", `"packaging": "`+o.Packaging+`"`)
	add(o.DryIce, `"dry_ice": {"value": 2, "unit": "lb"}`)
	add(o.Payer, `"billing": {"payer": "third_party", "account": "`+o.PayerNumber()+`", "postal_code": "10001", "country": "US"}`)
	add(o.ReturnAddress, `"return_address": {"name": "Returns Desk", "street1": "9 Quay Lane", "city": "Newark", "state": "NJ",
		"postal_code": "07102", "country": "US", "phone": "9735550100"}`)
	add(len(choices) > 1, `"failover": {"strategy": "`+o.Strategy+`", "alternatives": [{`+strings.Join(choices[1:], "}, {")+`}]}`)
	return "{" + fields + "}"
}

// PayerNumber returns the payer's account number at the first choice's carrier.
func (o Order) PayerNumber() string {
	if o.Routes[0].Company == "fedex" {
		return "987654321"
	}
	return "R5T678"
}
