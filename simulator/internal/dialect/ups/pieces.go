package ups

import (
	"github.com/tidwall/gjson"

	"waybill/simulator/internal/wire"
)

// packages returns one shipment per package, each with only that package.
func (s shipment) packages() (each []shipment) {
	raw, list := s.Raw, s.Get("Package")
	start := list.Index - s.Index
	for _, p := range list.Array() {
		each = append(each, newShipment(gjson.Parse(raw[:start]+"["+p.Raw+"]"+raw[start+len(list.Raw):])))
	}
	return each
}

func (s shipment) weights() (grams []int64) {
	for _, p := range s.packages() {
		grams = append(grams, p.weightG())
	}
	return grams
}

// forEachPackage applies rules that read only the first package to all of them.
func (s shipment) forEachPackage(rulesOf func(shipment) []rule) (rules []rule) {
	for _, p := range s.packages() {
		rules = append(rules, rulesOf(p)...)
	}
	return rules
}

// countRules limit the number of packages. UPS takes 200, and the simulator's tracking numbers allow 99.
func (s shipment) countRules() []rule {
	n := s.Get("Package.#").Int()
	return []rule{
		{n < 1 || n > 99, "10002", "The number of packages is not valid."},
		{s.isReturn && (n > 20 || n > 1 && wire.OneOf(s.from, "US PR")), "10002", "The return has too many packages."},
	}
}
