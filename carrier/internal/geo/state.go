package geo

import (
	"cmp"
	_ "embed"
	"strings"
	"sync"
)

// subdivisionData has one line per subdivision, sorted: its ISO 3166-2 code, its English name and its other
// names, separated by tabs.
//
//go:embed data/subdivisions.tsv
var subdivisionData string

// stateIndex holds one country's subdivisions. Codes have no country prefix.
type stateIndex struct {
	names map[string]string // English names by code

	// exact and bare map a [nameKey] and a [bareKey] to a code, or to "" if the key is ambiguous.
	exact, bare map[string]string
}

// indexes builds each country's index on first use.
var indexes = sync.OnceValue(func() map[string]func() *stateIndex {
	lines := map[string][]string{}
	for line := range strings.Lines(subdivisionData) {
		lines[line[:2]] = append(lines[line[:2]], strings.TrimSpace(line))
	}
	all := map[string]func() *stateIndex{}
	for country := range lines {
		all[country] = sync.OnceValue(func() *stateIndex { return newStateIndex(country, lines[country]) })
	}
	return all
})

func newStateIndex(country string, lines []string) *stateIndex {
	x := &stateIndex{names: map[string]string{}, exact: map[string]string{}, bare: map[string]string{}}
	add := func(keys map[string]string, key, code string) {
		if other, taken := keys[key]; taken && other != code {
			keys[key] = ""
		} else if key != "" {
			keys[key] = code
		}
	}
	for _, line := range lines {
		fields := strings.Split(line, "\t")
		code := fields[0][3:]
		x.names[code] = fields[1]
		for _, name := range append(fields[1:], strings.Split(aliases[fields[0]], "/")...) {
			add(x.exact, nameKey(name), code)
			if country != "US" { // Kansas City is not Kansas.
				add(x.bare, bareKey(name), code)
			}
		}
	}
	for code := range x.names { // A code takes precedence over a name with the same spelling.
		x.exact[country+code] = cmp.Or(x.exact[country+code], code)
		x.exact[code] = code
	}
	return x
}

var noStates = &stateIndex{}

func statesOf(country string) *stateIndex {
	if index, ok := indexes()[country]; ok {
		return index()
	}
	return noStates
}

// State returns the ISO 3166-2 code, without the country, for a subdivision's code, name or common
// abbreviation. It ignores case, accents and words such as County. Other text is returned unchanged.
func State(country, text string) string {
	if text == "" || IsState(country, text) {
		return text
	}
	x := statesOf(country)
	if code, known := x.exact[nameKey(text)]; known {
		return cmp.Or(code, text)
	}
	return cmp.Or(x.bare[bareKey(text)], text)
}

// IsState reports whether code is the code of one of the country's subdivisions.
func IsState(country, code string) bool { return StateName(country, code) != "" }

// HasStates reports whether the country's subdivisions are known.
func HasStates(country string) bool { return statesOf(country) != noStates }

// StateName returns the English name of a subdivision, or "" if code is not one.
func StateName(country, code string) string { return statesOf(country).names[code] }

// cityNamesState lists the countries in which a city that has a subdivision's name lies in that subdivision.
var cityNamesState = set("AE IE VN")

// StateOfCity returns the code of the subdivision that the city's name implies, or "".
func StateOfCity(country, city string) string {
	if code := State(country, city); cityNamesState[country] && IsState(country, code) {
		return code
	}
	return ""
}
