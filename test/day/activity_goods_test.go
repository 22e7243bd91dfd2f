package day

import (
	"bytes"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/day/record"
)

var returnsCentre = map[string]any{"name": "Returns", "street1": "9 Quay Lane", "city": "Newark", "state": "NJ", "postal_code": "07102", "country": "US"}

// declarations are in normal form, like options.
var declarations = []map[string]any{
	{"dangerous_goods": "lithium_ion_in_equipment"},
	{"dangerous_goods": "lithium_ground_only"},
	{"dangerous_goods": "limited_quantity", "return_address": returnsCentre},
	{"dry_ice": map[string]any{"value": 50, "unit": "g"}},
	{"alcohol": "consumer", "signature": "adult"},
	{"return_address": returnsCentre},
}

// supportsGoods searches the program, because an older API would not start with the settings that the activities need.
func supportsGoods(t *testing.T) bool {
	t.Helper()
	program, err := os.ReadFile(filepath.Join(*programs, "api"))
	require.NoError(t, err)
	return bytes.Contains(program, []byte("ground_economy_hub"))
}

// declaredGoods orders from the cheap account through its outage, so that some declarations must follow a failover.
func declaredGoods(a *activity) error {
	if !a.goods {
		return nil
	}
	for i, at := range a.spread(scaled(24), 0.05, 0.95) {
		o := a.parcel(shop, budget)
		maps.Copy(o.Body.Shipment, declarations[i%len(declarations)])
		o.Body.Failover.Alternatives = []record.Choice{{Carrier: courier, Service: "ground"}}
		a.at(at, func() error { return a.place(o) })
	}
	// An order is refused only if none of its choices can take the goods.
	byAir := a.cheapestParcel()
	byAir.Body.Failover.Alternatives[0].Service = "express"
	byAir.Body.Shipment["dangerous_goods"] = "limited_quantity"
	return a.requireRefused(byAir)
}

// economyParcels orders FedEx Ground Economy on both sides of one pound, from an account that only the shop may use.
func economyParcels(a *activity) error {
	if !a.goods {
		return nil
	}
	parcel := func(caller string, grams int) *record.Order {
		o := a.parcel(caller, economy)
		o.Body.Service, o.Body.Shipment = "SMART_POST", map[string]any{"ship_to": o.Body.Shipment["ship_to"], "weight_g": grams}
		return o
	}
	for i, at := range a.spread(scaled(12), 0.05, 0.95) {
		o := parcel(shop, []int{227, 1361}[i%2])
		a.at(at, func() error { return a.place(o) })
	}
	return a.requireRefused(parcel(marketplace, 227))
}

func (a *activity) requireRefused(o *record.Order) error {
	if r := a.call(a.ctx, o.Caller, http.MethodPost, "/v1/labels", o.Body, "Idempotency-Key", o.Key()); r.status != http.StatusBadRequest {
		return fmt.Errorf("%s must be refused, but got status %d: %s", o.Key(), r.status, r.body)
	}
	return nil
}
