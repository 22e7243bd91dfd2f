package ups

import (
	"slices"

	"github.com/tidwall/gjson"

	"waybill/carrier/sim/simserver/internal/ledger"
	"waybill/carrier/sim/simserver/internal/wire"
)

var (
	formats  = map[string]ledger.Format{"GIF": "png", "ZPL": "zpl"}
	services = []string{"01", "02", "03", "07", "08", "11", "12", "13", "14", "54", "59", "65"}
)

// referencesPath selects the references of the shipment or of its package.
const referencesPath = "[ReferenceNumber,Package.0.ReferenceNumber].0.#.Value"

func weightG(shipment gjson.Result) int64 {
	weight := shipment.Get("Package.0.PackageWeight")
	return wire.Grams(weight.Get("Weight").Float(), map[string]float64{"LBS": wire.Pound, "KGS": 1000}[weight.Get("UnitOfMeasurement.Code").Str])
}

// errorCode returns the code with which UPS refuses the shipment, or "".
func errorCode(shipment gjson.Result) string {
	from, to := shipment.Get("ShipFrom.Address.CountryCode").Str, shipment.Get("ShipTo.Address.CountryCode").Str
	domestic := from == to && (from == "US" || from == "PR")
	has := func(path string) bool { return shipment.Get(path).Exists() }
	switch {
	case len(shipment.Get("Shipper.ShipperNumber").Str) != 6:
		return "120100"
	case !has("ShipTo.Name") || !has("ShipTo.Address.AddressLine.0"):
		return "120202"
	case !slices.Contains(services, shipment.Get("Service.Code").Str):
		return "120500"
	case weightG(shipment) < 1 || weightG(shipment) > wire.Grams(150, wire.Pound):
		return "120601"
	case domestic && has("ReferenceNumber"):
		return "120541"
	case !domestic && has("Package.0.ReferenceNumber"):
		return "120542"
	case from != to && !has("Description"):
		return "120512"
	case has("ReturnService") && !has("Package.0.Description"):
		return "120623"
	}
	return ""
}
