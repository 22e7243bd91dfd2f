// Package limits checks a shipment against the limits that a carrier declares.
package limits

import (
	"fmt"
	"regexp"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/units"
)

// Values that most carriers share.
var (
	AllFormats   = []carrier.Format{carrier.PDF, carrier.PNG, carrier.ZPL}
	Only4x6      = []string{"4x6"}
	NorthAmerica = []string{"US", "CA"}
)

// AnyWeight and AnySide are the API's own limits, for a seller that states none.
const (
	AnyWeight = 1000 * carrier.Kilogram
	AnySide   = 100_000 * carrier.Millimetre
)

// Aggregator returns the limits of a reseller that documents none. Its lengths are the strictest of UPS and FedEx,
// so that no text is cut off a label that was paid for. The product is the reseller's name for the
// carrier and service, such as ups_ground.
func Aggregator(product string) carrier.Limits {
	l := carrier.Limits{
		MaxWeight: AnyWeight,
		MaxSide:   AnySide,
		Address: carrier.AddressLimits{
			Name: 35, Company: 35, Street: 35, City: 35, State: 35, PostalCode: 10, Phone: 20, StateIn: NorthAmerica,
		},
		Network: networkOf(product),
		Formats: AllFormats,
		Customs: carrier.CustomsLimits{Items: 99, TaxIDs: 3, Description: 100, InvoiceNo: 35},
	}
	if fedExProduct.MatchString(product) {
		l.Address.PostalCodeIn = FedExPostalCodeIn
	}
	if upsProduct.MatchString(product) {
		l.MaxReference = MaxUPSReference
	}
	l.ASCIIInZPL = l.Network == carrier.Postal
	return l
}

var (
	postalProduct  = regexp.MustCompile(`(?i)^usps`)
	upsProduct     = regexp.MustCompile(`(?i)^ups`)
	fedExProduct   = regexp.MustCompile(`(?i)^fedex`)
	courierProduct = regexp.MustCompile(`(?i)^(ups|fedex|dhl_?express)`)

	// hybridProduct matches the courier services that may hand parcels to the post.
	hybridProduct = regexp.MustCompile(`(?i)post|mail|ground_?(saver|economy)`)
)

func networkOf(product string) carrier.Network {
	switch {
	case postalProduct.MatchString(product):
		return carrier.Postal
	case courierProduct.MatchString(product) && !hybridProduct.MatchString(product):
		return carrier.Courier
	}
	return ""
}

// Without returns a copy of a list of features or codes that lacks the given ones.
func Without[T comparable](list []T, lacking ...T) []T {
	return slices.DeleteFunc(slices.Clone(list), func(item T) bool { return slices.Contains(lacking, item) })
}

// Check returns every way in which the shipment exceeds the limits. Any goods in the limits are those of [ConnectorGoods].
func Check(l carrier.Limits, s carrier.Shipment) Problems {
	return check("", l, s, func(goods string) verdict {
		if slices.Contains(l.Goods, goods) {
			return verdict{}
		}
		return verdict{Forbidden, groundRefusal(false, s)}
	})
}

// Check is [Check] for limits whose goods are those of [Seller.Goods].
func (seller Seller) Check(company string, l carrier.Limits, s carrier.Shipment) Problems {
	return check(company, l, s, func(goods string) verdict { return seller.refusal(company, goods, s) })
}

func check(company string, l carrier.Limits, s carrier.Shipment, refusal func(goods string) verdict) Problems {
	var p Problems
	p.service(&l, s.Service)
	p.pieces(&l, &s)
	p.packing(company, &l, &s)
	p.EachParcel(s, func(p *Problems, parcel carrier.Shipment) { p.parcel(&l, &parcel) })
	areaOnly := s.QuoteOnly && l.QuotesByPostalCode
	p.under("/ship_from", checkAddress(l.Address, s.ShipFrom, areaOnly))
	p.under("/ship_to", checkAddress(l.Address, s.ShipTo, areaOnly))
	if l.Network == carrier.Courier {
		p.Unless(Specified, !geo.IsMilitary(s.ShipTo), "/ship_to/state", "is a military address, which this service does not deliver to; use USPS")
		p.Unless(Specified, s.ShipTo.Country != "US" || !geo.IsPOBox(s.ShipTo), "/ship_to/street1", "is a PO box, which this service does not deliver to; use USPS")
	}
	p.returnAddress(&l, &s, areaOnly)
	p.goods(&l, &s, refusal)
	p.label(&l, &s)
	p.options(&l, &s)
	p.customs(&l, &s)
	return p
}

// imperial states a weight limit for callers who order in pounds or ounces.
func imperial(limit int64) string {
	if limit < carrier.Pound {
		return string(units.Ounce.NumberDown(limit, 1)) + " oz"
	}
	return string(units.Pound.NumberDown(limit, 1)) + " lb"
}

func (p *Problems) parcel(l *carrier.Limits, s *carrier.Shipment) {
	m := s.Measures()
	if m.Weight < 1 || m.Weight > l.MaxWeight {
		p.Add(Specified, "/weight_g", fmt.Sprintf("must be from 1 to %d grams (%s)", l.MaxWeight/carrier.Gram, imperial(l.MaxWeight)))
	}
	if s.Dimensions == nil {
		p.Unless(Specified, !l.NeedsDimensions, "/dimensions_mm", "is required by this carrier")
		return
	}
	before := len(*p)
	p.positive(Specified, "/dimensions_mm/length", m.Length, l.MaxSide, carrier.Millimetre, " millimetres")
	p.positive(Specified, "/dimensions_mm/width", m.Width, l.MaxSide, carrier.Millimetre, " millimetres")
	p.positive(Specified, "/dimensions_mm/height", m.Height, l.MaxSide, carrier.Millimetre, " millimetres")
	if len(*p) > before || l.MaxGirthInches == 0 {
		return
	}
	// The carrier adds up the sides as they are sent, each rounded up.
	sent := func(nm int64) int64 { return units.Inch.Steps(nm, l.InchDecimals) }
	if 2*(sent(m.Length)+sent(m.Width)+sent(m.Height))-sent(max(m.Length, m.Width, m.Height)) > sent(l.MaxGirthInches*carrier.Inch) {
		p.Add(Specified, "/dimensions_mm", fmt.Sprintf("length and girth together must be at most %d inches", l.MaxGirthInches))
	}
}
