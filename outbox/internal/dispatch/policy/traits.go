package policy

import (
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
	stateTrait
	postalTrait
	callerTrait

	traitCount
)

// TraitsOf returns an order's traits. The state and the postal code are reduced to short digests, so that no address is stored.
func TraitsOf(caller string, s *carrier.Shipment) Traits {
	digest := func(text string) string {
		return strconv.Itoa(int(crc32.ChecksumIEEE([]byte(s.ShipTo.Country+text)) % 1000))
	}
	postalCode, _, _ := strings.Cut(s.ShipTo.PostalCode, "-")
	return Traits{
		serviceTrait: s.Service,
		exportTrait:  strconv.FormatBool(s.ShipFrom.Country != s.ShipTo.Country),
		countryTrait: s.ShipTo.Country,
		stateTrait:   digest(s.ShipTo.State),
		postalTrait:  digest(postalCode),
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
	if t[countryTrait] != "" && t[stateTrait] != "" && t[exportTrait] != "true" {
		text += " to one area of " + t[countryTrait]
	} else if t[countryTrait] != "" {
		text += " to " + t[countryTrait]
	}
	return text
}
