// Package firstorder builds the example order that "waybill init" and the console offer to a new installation.
package firstorder

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/catalog"
)

// Shipment returns a small parcel for the default account, without a service. It goes from the default sender to the
// same address, because carriers refuse invented addresses, and a foreign one would need a customs declaration.
func Shipment(carriers *catalog.Catalog) carrier.Shipment {
	address := cmp.Or(carriers.DefaultShipFrom, &carrier.Address{
		Name: "Ada Jones", Street1: "12 Elm Street", City: "Portland", State: "OR", PostalCode: "97205", Country: "US",
		Phone: "5035550100", Email: "ada@example.org",
	})
	format := carrier.PDF
	if offered := carriers.Limits(carriers.DefaultCarrier).Formats; len(offered) > 0 && !slices.Contains(offered, format) {
		format = offered[0]
	}
	return carrier.Shipment{
		ShipFrom: *address, ShipTo: *address, Format: format,
		WeightG: 400, Dimensions: &carrier.Dimensions{Length: 200, Width: 150, Height: 100},
	}
}

// Command returns a shell command that orders [Shipment] from the API at origin. The shell expands apiKey.
// The service is chosen from the quoted codes if there are any, and otherwise from those that the account lists.
func Command(carriers *catalog.Catalog, origin, apiKey string, quoted []string) string {
	s := Shipment(carriers)
	address, _ := json.Marshal(s.ShipTo, jsontext.SpaceAfterColon(true), jsontext.SpaceAfterComma(true)) // It holds only validated text.
	body := fmt.Sprintf(`"shop": "example", "order_id": "first-label", "parcel_no": 1, "carrier": %q, "service": %q,
  "label_format": %q, "weight_g": %d, "dimensions_mm": {"length": %d, "width": %d, "height": %d},
  "ship_to": %s`, carriers.DefaultCarrier, service(carriers, quoted),
		s.Format, s.WeightG, s.Dimensions.Length, s.Dimensions.Width, s.Dimensions.Height, address)
	if carriers.DefaultShipFrom == nil {
		body += ",\n  \"ship_from\": " + string(address)
	}
	return fmt.Sprintf(`curl %s/v1/labels \
  -H "Authorization: Bearer %s" -H 'Idempotency-Key: label:example/first-label:1:v1' \
  -H 'Content-Type: application/json' -H 'Prefer: wait=20' -d '{
  %s}'`, origin, apiKey, strings.ReplaceAll(body, "'", `'\''`))
}

// UnknownService stands in for the service if none is known. Every account refuses it with a 400, so the order can
// be corrected and sent again with the same key.
const UnknownService = "<SERVICE>"

// service prefers a ground service, which is cheap and domestic.
func service(carriers *catalog.Catalog, codes []string) string {
	if offered := carriers.Limits(carriers.DefaultCarrier); len(codes) == 0 {
		codes = slices.Concat(offered.Services, offered.CommonServices)
	}
	var first string
	for _, code := range codes {
		name := carriers.ServiceName(carriers.DefaultCarrier, code)
		if strings.Contains(strings.ToLower(name), "ground") {
			return name
		}
		first = cmp.Or(first, name)
	}
	return cmp.Or(first, UnknownService)
}
