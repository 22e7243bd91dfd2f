package normalize

import (
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
)

// maxStateCode is the size of a field that takes a state's code but not its name.
const maxStateCode = 5

// state returns the address's state in a form that the carrier accepts. A state that the carrier needs
// becomes a code, or is left for validation to refuse. Any other state is changed only if the carrier's
// field cannot take it.
func state(a carrier.Address, l carrier.AddressLimits) string {
	needed, takesNames := slices.Contains(l.StateIn, a.Country), l.State > maxStateCode
	switch {
	case needed && a.State == "":
		return geo.StateOfCity(a.Country, a.City)
	case needed:
		return geo.State(a.Country, a.State)
	case limits.Fits(a.State, l.State) && (takesNames || isAlphanumeric(a.State)):
		return a.State
	}
	code := geo.State(a.Country, a.State)
	if !takesNames {
		code = separators.Replace(code)
		if len(code) > l.State || !isAlphanumeric(code) {
			return ""
		}
		return code
	}
	if name := Text(geo.StateName(a.Country, code)); name != "" && limits.Fits(name, l.State) {
		return name
	}
	if !limits.Fits(code, l.State) && a.PostalCode != "" {
		return "" // The postal code identifies the area.
	}
	return code
}

func isAlphanumeric(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool {
		return (r < '0' || r > '9') && (r < 'A' || r > 'Z') && (r < 'a' || r > 'z')
	})
}
