package geo

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"sync"

	"waybill/carrier"
)

// postalData has lines of three fields, separated by tabs: a country, one or more states, and the prefixes
// of the postal codes that serve those states. A prefix may be a range, such as 970-979. A US range includes
// the unused prefixes within it, so that a state's new codes get no warning.
//
//go:embed data/postal_prefixes.tsv
var postalData string

// postalShapes matches the well-formed postal codes of the countries in postalData.
var postalShapes = map[string]*regexp.Regexp{
	"US": regexp.MustCompile(`^\d{5}(-\d{4})?$`),
	"CA": regexp.MustCompile(`^[A-Z]\d[A-Z] \d[A-Z]\d$`),
	"AU": regexp.MustCompile(`^\d{4}$`),
}

// postalRange is a range of prefixes of equal length, with the states that they serve.
type postalRange struct {
	first, last string
	states      []string
}

// postalRanges holds each country's ranges, those with the longest prefixes first.
var postalRanges = sync.OnceValue(func() map[string][]postalRange {
	all := map[string][]postalRange{}
	for line := range strings.Lines(postalData) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		fields := strings.Split(line, "\t")
		country, states := fields[0], strings.Fields(fields[1])
		for prefixes := range strings.FieldsSeq(fields[2]) {
			ends := strings.Split(prefixes, "-")
			all[country] = append(all[country], postalRange{ends[0], ends[len(ends)-1], states})
		}
	}
	for _, ranges := range all {
		slices.SortFunc(ranges, func(a, b postalRange) int { return len(b.first) - len(a.first) })
	}
	return all
})

// PostalMismatch says how the postal code of a normalised address contradicts its state, or returns "".
// It judges only well-formed codes and known states of the US, Canada and Australia. The text continues
// a sentence about the postal code, and leaves out the code, which is personal data.
func PostalMismatch(a carrier.Address) string {
	shape := postalShapes[a.Country]
	if shape == nil || !shape.MatchString(a.PostalCode) || !IsState(a.Country, a.State) {
		return ""
	}
	for _, r := range postalRanges()[a.Country] {
		if prefix := a.PostalCode[:len(r.first)]; prefix < r.first || prefix > r.last {
			continue
		}
		if slices.Contains(r.states, a.State) {
			return ""
		}
		return "belongs to " + strings.Join(r.states, " or ") + ", but the state is " + a.State
	}
	return "belongs to no state or province"
}
