package policy

import "cmp"

// Traits are the properties by which a carrier may fail for some orders only. As a pattern, an empty trait matches any value.
type Traits [traitCount]string

// The positions in [Traits]. They are stored.
const (
	ServiceTrait = iota
	DirectionTrait
	CountryTrait
	RegionTrait
	PostalTrait
	CallerTrait

	traitCount
)

// The values of [DirectionTrait]. They are stored.
const (
	Domestic = "false"
	Export   = "true"
	Return   = "return"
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
	text := cmp.Or(map[string]string{Export: "exports", Return: "returns"}[t[DirectionTrait]], "orders")
	if t[ServiceTrait] != "" {
		text += " with service " + t[ServiceTrait]
	}
	if place := cmp.Or(t[RegionTrait], t[CountryTrait]); place != "" {
		text += " to " + place
	}
	return text
}
