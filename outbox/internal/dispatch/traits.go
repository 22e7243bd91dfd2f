package dispatch

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch/policy"
)

// TraitsOf returns an order's traits. They include no address: the region is the start of the state or else of the postal code,
// and the whole postal code is reduced to one of 100 values.
func TraitsOf(caller string, s *carrier.Shipment) policy.Traits {
	postalCode, _, _ := strings.Cut(s.ShipTo.PostalCode, "-")
	direction := policy.Domestic
	if s.Return {
		direction = policy.Return
	} else if s.ShipFrom.Country != s.ShipTo.Country {
		direction = policy.Export
	}
	return policy.Traits{
		policy.ServiceTrait:   s.Service,
		policy.DirectionTrait: direction,
		policy.CountryTrait:   s.ShipTo.Country,
		policy.RegionTrait:    strings.TrimSuffix(fmt.Sprintf("%s-%.2s", s.ShipTo.Country, cmp.Or(s.ShipTo.State, postalCode)), "-"),
		policy.PostalTrait:    strconv.Itoa(int(crc32.ChecksumIEEE([]byte(postalCode)) % 100)),
		policy.CallerTrait:    caller,
	}
}
