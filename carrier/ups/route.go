package ups

import (
	"cmp"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
)

// route holds the countries of origin and destination as UPS writes them.
type route struct{ from, to string }

func routeOf(s carrier.Shipment) route {
	return route{geo.CourierCountry(s.ShipFrom), geo.CourierCountry(s.ShipTo)}
}

// withTerritories returns a copy in which the Canaries, Ceuta and Melilla are countries. UPS refuses their postal codes under ES.
func withTerritories(s carrier.Shipment) carrier.Shipment {
	recode := func(a carrier.Address) carrier.Address {
		a.Country = cmp.Or(geo.SpanishTerritory(a), a.Country)
		return a
	}
	s.ShipFrom, s.ShipTo = recode(s.ShipFrom), recode(s.ShipTo)
	if s.ReturnAddress != nil {
		s.ReturnAddress = new(recode(*s.ReturnAddress))
	}
	return s
}

// inEU includes the Canaries, which belong to the EU's customs territory. Ceuta and Melilla do not.
func inEU(country string) bool { return geo.InEU(country) || country == geo.Canaries }

func (r route) crossesBorder() bool { return r.to != "" && r.from != r.to }

// withinUS is true within and between the 50 states and Puerto Rico.
func (r route) withinUS() bool {
	return (r.from == "US" || r.from == "PR") && (r.to == "US" || r.to == "PR")
}

// outlyingEU lists Åland and France's outermost regions. They have their own country codes, but belong to the EU's
// customs territory.
var outlyingEU = []string{"AX", "GF", "GP", "MF", "MQ", "RE", "YT"}

// entersEU reports whether the shipment gets the fields for what UPS calls EU inbound. UPS's specification lists no
// countries. The outlying regions are included, because an absent flag would declare their goods as above 150 euros.
func (r route) entersEU() bool {
	return (inEU(r.to) || slices.Contains(outlyingEU, r.to)) && !inEU(r.from) && r.crossesBorder()
}

// referencesOnPackage reports whether references belong to the package rather than the shipment. UPS
// refuses the wrong level, and searches both.
func (r route) referencesOnPackage() bool { return r.withinUS() && !r.crossesBorder() }

// signatureOnPackage reports whether a signature belongs to the package rather than the shipment.
func (r route) signatureOnPackage() bool { return r.withinUS() || r == route{"CA", "CA"} }

// billsDuties is false for what UPS calls a qualified domestic shipment, which must not name a payer of
// duties.
func (r route) billsDuties() bool {
	return r.from != r.to && !r.withinUS() && (!inEU(r.from) || !inEU(r.to))
}

// takesDocumentsOnly reports whether a shipment may be marked as documents only. The specification can
// be read as excluding all shipments from the US, or only those to Canada, Puerto Rico and Mexico.
func (r route) takesDocumentsOnly() bool {
	return r.crossesBorder() && r.from != "US" && r.to != "CA" && r.to != "PR" && r.to != "MX"
}

// needsInvoiceTotal reports whether an outbound purchase must state the value of the goods.
func (r route) needsInvoiceTotal() bool { return r.from == "US" && (r.to == "CA" || r.to == "PR") }
