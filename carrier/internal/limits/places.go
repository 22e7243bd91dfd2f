package limits

import (
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
)

// This file holds the carriers' own rules about places. Customs borders are in package geo.
// The sources are in test/conformance/places_test.go.

// FedExPostalCodeIn lists the countries in which FedEx requires a postal code.
var FedExPostalCodeIn = append(strings.Fields(`AT AU BE BR CA CH CL CN CO CZ DE DK EC EE ES FI FR GB GR HU ID IN IT JP KR LT LU LV MX MY
	NL NO PH PL PR PT RO RU SA SE SG SI SK TH TR US ZA`), fedExPostalCodeSince2026...)

var fedExPostalCodeSince2026 = []string{"BG", "CY", "UA"}

// Places applies a carrier's rules for the shipment's origin and destination. The product is the carrier's name, or a
// reseller's name for the carrier and service. A reseller's order is refused only if the reseller cannot make it valid.
func (p *Problems) Places(seller Seller, product string, s carrier.Shipment) {
	rule := Specified
	if seller != Direct {
		rule |= Recent
	}
	switch network := networkOf(product); {
	case network == carrier.Postal:
		p.Unless(rule, s.ShipFrom.Country == "US" || seller != Direct && geo.IsFreelyAssociated(s.ShipFrom.Country), "/ship_from/country", "must be US for a USPS service")
	case network == carrier.Courier && s.Customs == nil:
		p.Unless(rule, !needsGoodsList(seller, product, s), "/customs", "is required: this carrier needs a list of the goods on this route")
	}
}

// needsGoodsList reports whether a courier needs a declaration, even if the route crosses no customs border.
func needsGoodsList(seller Seller, product string, s carrier.Shipment) bool {
	from, to := geo.CourierCountry(s.ShipFrom), geo.CourierCountry(s.ShipTo)
	switch {
	case s.ShipFrom.Country == "US" && s.ShipTo.Country == "US":
		// A reseller is known to need the list only to sell an outbound label to a territory.
		return from != to && (seller == Direct || from == "US" && !s.Return && !s.QuoteOnly)
	case seller != Direct || !fedExProduct.MatchString(product):
		return false // FedEx's API needs the list on the routes below, but no reseller is known to ask for it.
	case from == "GB" && to == "GB":
		return geo.InNorthernIreland(s.ShipTo) && !geo.InNorthernIreland(s.ShipFrom)
	case from == to:
		return from == "IN" || from == "AE"
	}
	return geo.IsCountry(from) && geo.IsCountry(to)
}

const maxParcelDescription = 35

// ParcelDescription returns the description that each parcel to, from or within Mexico needs, and "" on other routes.
func ParcelDescription(s carrier.Shipment) string {
	switch {
	case s.ShipFrom.Country != "MX" && s.ShipTo.Country != "MX":
		return ""
	case s.Customs == nil || len(s.Customs.Items) == 0:
		return "Merchandise"
	}
	description := []rune(s.Customs.Items[0].Description)
	return strings.TrimSpace(string(description[:min(len(description), maxParcelDescription)]))
}
