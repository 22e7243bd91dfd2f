package fedex

import (
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/geo"
)

// route is a shipment's origin and destination. A US territory is a country of its own.
type route struct{ from, to string }

func routeOf(s carrier.Shipment) route {
	return route{geo.CourierCountry(carrierhttp.Trimmed(s.ShipFrom)), geo.CourierCountry(carrierhttp.Trimmed(s.ShipTo))}
}

func (r route) within(countries ...string) bool {
	return r.from == r.to && slices.Contains(countries, r.from)
}

func (r route) fromUS() bool { return r.from == "US" || geo.IsTerritory(r.from) }

func inEurope(country string) bool {
	return geo.InEU(country) || slices.Contains([]string{"CH", "GB", "LI", "NO"}, country)
}

// needsCommodities reports whether FedEx requires a list of the goods. That includes routes without a
// customs border, such as those within the EU.
func needsCommodities(s carrier.Shipment) bool {
	r := routeOf(s)
	if r.within("GB") {
		from, to := ukArea(s.ShipFrom), ukArea(s.ShipTo)
		return from != to && (from != "BT" || to != "")
	}
	return geo.IsCountry(r.from) && geo.IsCountry(r.to) && r.from != r.to || r.within("IN", "AE")
}

// ukArea returns the postcode area of Northern Ireland, Guernsey or Jersey, and "" for the rest of the UK.
// FedEx clears parcels between these areas, except from Northern Ireland to Great Britain.
func ukArea(a carrier.Address) string {
	for _, area := range []string{"BT", "GY", "JE"} {
		if strings.HasPrefix(a.PostalCode, area) {
			return area
		}
	}
	return ""
}

// isMetric reports whether weights and lengths are sent in kilograms and centimetres. Commodities can
// be weighed only in kilograms, and the package must have the same unit.
func isMetric(s carrier.Shipment) bool {
	r := routeOf(s)
	return s.Customs != nil || !r.fromUS() && r.from != "CA" && r.from != ""
}
