package policy

import "cmp"

// Traits are the properties by which a carrier may fail for some orders only. As a pattern, an empty trait matches any value.
type Traits [traitCount]string

// The positions in [Traits]. They are stored.
const (
	ServiceTrait = iota
	ExportTrait
	CountryTrait
	RegionTrait
	PostalTrait
	CallerTrait

	traitCount
)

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
	if t[ExportTrait] == "true" {
		text = "exports"
	}
	if t[ServiceTrait] != "" {
		text += " with service " + t[ServiceTrait]
	}
	if place := cmp.Or(t[RegionTrait], t[CountryTrait]); place != "" {
		text += " to " + place
	}
	return text
}
