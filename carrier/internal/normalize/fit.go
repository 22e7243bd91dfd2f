package normalize

import (
	"cmp"
	"math"
	"regexp"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
)

// This file holds the only changes that lose something. Each applies to an order that would otherwise be refused, and
// loses nothing that delivery needs.

// namesRecipient matches a company that also names a person, or ends with a single letter, as in Dock B.
var namesRecipient = regexp.MustCompile(`(?i)\b(c/o|attn|attention|fao)\b|[ #][a-z]\W*$`)

// shortenCompany cuts a company's name to the carrier's limit, between words unless that would lose most of it. If the
// lost words have a digit, they may be a unit or customer number, so the company is left for validation to refuse.
// The name is cut only if Waybill has copied it from the company, because a name that was given may be a person's.
func shortenCompany(a *carrier.Address, l carrier.AddressLimits, copied bool) {
	if l.Company == 0 || limits.Fits(a.Company, l.Company) || !limits.Fits(a.Company, math.MaxInt) {
		return
	}
	runes := []rune(a.Company)
	kept := string(runes[:l.Company])
	lastSpace := max(0, strings.LastIndexByte(string(runes[:l.Company+1]), ' '))
	if lastSpace > len(kept)/2 {
		kept = a.Company[:lastSpace]
	}
	kept = cmp.Or(strings.TrimRight(kept, " ,;:-/&(|"), kept)
	if copied {
		a.Name = kept
	}
	if !strings.ContainsAny(a.Company[lastSpace:], "0123456789¼½¾¹²³") && !namesRecipient.MatchString(a.Company) {
		a.Company = kept
	}
}

// needlessDeclaration reports whether the shipment's customs declaration is to be left out. On other routes without a
// customs border it is sent, because a courier may need a list of the goods.
func needlessDeclaration(s carrier.Shipment, l carrier.Limits) bool {
	from, to := s.ShipFrom, s.ShipTo
	withinUS := from.Country == "US" && geo.CourierCountry(from) == geo.CourierCountry(to) && geo.InStates(from) == geo.InStates(to)
	return s.Customs != nil && !geo.NeedsCustoms(s, l.Network) && (withinUS || !l.Offers(carrier.FeatureCustoms))
}
