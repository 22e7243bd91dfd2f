package normalize

import (
	"math"
	"regexp"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
)

// This file holds the only changes that lose something. Each applies to an order that would otherwise be refused, and
// loses nothing that delivery needs.

// namesRecipient matches a company that also names a person, or ends with a unit that has no digit.
var namesRecipient = regexp.MustCompile(`(?i)\b(c/o|attn|attention)\b|(#|\b(suite|ste|unit|apt|bldg|building)\b)\W*[a-z]\W*$`)

// shortenCompany cuts a company's name to the carrier's limit, between words unless that would lose most of it. A name
// that repeats the company is cut with it. If the lost words have a digit, they may be a unit or customer number, so the
// company is left for validation to refuse.
func shortenCompany(a *carrier.Address, l carrier.AddressLimits) {
	if l.Company == 0 || limits.Fits(a.Company, l.Company) || !limits.Fits(a.Company, math.MaxInt) {
		return
	}
	runes := []rune(a.Company)
	kept := string(runes[:l.Company])
	lastSpace := max(0, strings.LastIndexByte(string(runes[:l.Company+1]), ' '))
	if strings.ContainsAny(a.Company[lastSpace:], "0123456789¼½¾¹²³") || namesRecipient.MatchString(a.Company) {
		return
	}
	if lastSpace > len(kept)/2 {
		kept = a.Company[:lastSpace]
	}
	if kept = strings.TrimRight(kept, " ,;:-/&(|"); kept == "" {
		return
	}
	if a.Name == a.Company {
		a.Name = kept
	}
	a.Company = kept
}

// needlessDeclaration reports whether the shipment's customs declaration is to be left out. On other routes without a
// customs border it is sent, because a courier may need a list of the goods.
func needlessDeclaration(s carrier.Shipment, l carrier.Limits) bool {
	from, to := s.ShipFrom, s.ShipTo
	withinUS := from.Country == "US" && geo.CourierCountry(from) == geo.CourierCountry(to) && geo.InStates(from) == geo.InStates(to)
	return s.Customs != nil && !geo.NeedsCustoms(s, l.Network) && (withinUS || !l.Offers(carrier.FeatureCustoms))
}
