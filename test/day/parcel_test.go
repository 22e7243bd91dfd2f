package day

import (
	"fmt"
	"maps"

	"waybill/test/day/record"
)

// options are added to parcels at random. The values are in normal form, so they reach the carrier unchanged.
var options = []map[string]any{
	{"signature": "standard"},
	{"signature": "adult"},
	{"insured_value": map[string]any{"amount_cents": 25_000, "currency": "USD"}},
	{"saturday_delivery": true},
	{"references": []string{"PO 4711", "Aisle 9"}},
	{"dimensions_mm": map[string]any{"length": 300, "width": 200, "height": 100}},
	{"label_format": "zpl", "label_dpi": 300},
}

// parcel returns a new order for ground service. A parcel costs between 6.00 and 7.80.
func (a *activity) parcel(caller, account string) *record.Order {
	a.parcels++
	shipment := map[string]any{
		"weight_g": 100 + a.rand.IntN(4900),
		"ship_to": map[string]any{
			"name": "Ada Jones", "street1": fmt.Sprint(1+a.rand.IntN(999), " Elm Street"),
			"city": "Portland", "state": "OR", "postal_code": "97205", "country": "US",
		},
	}
	for _, option := range options {
		if a.rand.IntN(5) == 0 {
			maps.Copy(shipment, option)
		}
	}
	return &record.Order{Activity: a.name, Caller: caller, Body: record.Body{
		OrderID: fmt.Sprint(a.name, "-", a.parcels), ParcelNo: 1, Version: 1,
		Choice: record.Choice{Carrier: account, Service: "ground"}, Shipment: shipment,
	}}
}

// several returns n orders.
func several(n int, order func() *record.Order) []*record.Order {
	orders := make([]*record.Order, n)
	for i := range orders {
		orders[i] = order()
	}
	return orders
}

// parcelsFor returns n new orders for ground service.
func (a *activity) parcelsFor(n int, caller, account string) []*record.Order {
	return several(n, func() *record.Order { return a.parcel(caller, account) })
}
