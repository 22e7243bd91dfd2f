package policy

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"waybill/carrier"
)

// Traits are the properties by which a carrier may fail for some orders only. As a pattern, an empty trait matches any value.
type Traits [traitCount]string

// The positions in [Traits]. They are stored.
const (
	serviceTrait = iota
	exportTrait
	countryTrait
	regionTrait
	postalTrait
	callerTrait

	traitCount
)

// TraitsOf returns an order's traits. They include no address: the region is the start of the state or else of the postal code,
// and the whole postal code is reduced to one of 100 values.
func TraitsOf(caller string, s *carrier.Shipment) Traits {
	postalCode, _, _ := strings.Cut(s.ShipTo.PostalCode, "-")
	return Traits{
		serviceTrait: s.Service,
		exportTrait:  strconv.FormatBool(s.ShipFrom.Country != s.ShipTo.Country),
		countryTrait: s.ShipTo.Country,
		regionTrait:  strings.TrimSuffix(fmt.Sprintf("%s-%.2s", s.ShipTo.Country, cmp.Or(s.ShipTo.State, postalCode)), "-"),
		postalTrait:  strconv.Itoa(int(crc32.ChecksumIEEE([]byte(postalCode)) % 100)),
		callerTrait:  caller,
	}
}

// shared returns the traits that both have.
func (t Traits) shared(other Traits) Traits {
	for i := range t {
		if t[i] != other[i] {
			t[i] = ""
		}
	}
	return t
}

func (t Traits) matches(pattern Traits) bool { return t.shared(pattern) == pattern }

// describe words a pattern for operators.
func (t Traits) describe() string {
	text := "orders"
	if t[exportTrait] == "true" {
		text = "exports"
	}
	if t[serviceTrait] != "" {
		text += " with service " + t[serviceTrait]
	}
	if place := cmp.Or(t[regionTrait], t[countryTrait]); place != "" {
		text += " to " + place
	}
	return text
}
