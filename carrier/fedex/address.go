package fedex

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
)

var addressLimits = carrier.AddressLimits{
	Name: 70, Company: 35, Street: 35, StreetLines: 3, SpareLines: 1, City: 35, State: 2, PostalCode: 10, Phone: 15, Email: 80,
	StateIn: []string{"US", "CA", "PR", "MX", "IN", "AE"}, PostalCodeIn: limits.FedExPostalCodeIn, NeedsPhone: true, DigitsOnly: true,
}

func needsThirdLine(a carrier.Address) bool {
	return utf8.RuneCountInString(a.Street2) > addressLimits.Street
}

// stateCodes maps ISO 3166-2 codes, and FedEx's own, to the codes in FedEx's guide. Telangana and Ladakh
// are newer than the guide and keep their ISO codes.
var stateCodes = map[string]map[string]string{
	"AE": indexCodes("AB/AZ AJ DU FU RA/RK SH UM/UQ"),
	"IN": indexCodes(`AN AP AR AS BR CG/CT CH DD DL DN/DH GA GJ HP HR JH JK KA KL LA LD MH ML MN MP MZ NL OR/OD PB PY RJ SK
		TN TR TS/TG UA/UK/UT UP WB`),
	"MX": indexCodes(`AG/AGU BC/BCN BS/BCS CH/CHH CL/COL CM/CAM CO/COA CS/CHP DF/CMX/DIF DG/DUR EM/MEX GR/GRO GT/GUA HG/HID
		JA/JAL MI/MIC MO/MOR NA/NAY NL/NLE OA/OAX PU/PUE QE/QUE QR/ROO SI/SIN SL/SLP SO/SON TB/TAB TL/TLA TM/TAM VE/VER
		YU/YUC ZA/ZAC`),
}

// indexCodes reads entries in which FedEx's code is followed by the ISO codes that differ from it.
func indexCodes(entries string) map[string]string {
	index := map[string]string{}
	for entry := range strings.FieldsSeq(entries) {
		codes := strings.Split(entry, "/")
		for _, code := range codes {
			index[code] = codes[0]
		}
	}
	return index
}

// stateCode returns the state as FedEx spells it, or "" if FedEx has no code for it.
func stateCode(a carrier.Address) string {
	codes, listed := stateCodes[a.Country]
	if !listed {
		return a.State
	}
	state := strings.TrimSpace(a.State)
	return cmp.Or(codes[strings.ToUpper(state)], codes[geo.State(a.Country, state)], codes[geo.StateOfCity(a.Country, a.City)])
}

// digitsOnly lists the countries whose postal codes are often written with a prefix or separator that
// the guide's pattern lacks.
var digitsOnly = strings.Fields("BR CL IN JP LT LU LV SE SI")

func postalCode(a carrier.Address) string {
	if slices.Contains(digitsOnly, a.Country) {
		return cmp.Or(digits(a.PostalCode), a.PostalCode)
	}
	return a.PostalCode
}

func digits(text string) string {
	return strings.Map(func(r rune) rune {
		if r < '0' || r > '9' {
			return -1
		}
		return r
	}, text)
}

// checkPlace applies FedEx's rules for states and postal codes where they differ from the general ones.
// FedEx's specification requires no state in these countries. A misspelled state is refused, because it cannot be sent.
// An emirate is sent only if it is known.
func checkPlace(p *limits.Problems, at string, a carrier.Address) {
	if strings.TrimSpace(a.PostalCode) == "" && geo.IsCountry(a.Country) && !slices.Contains(limits.FedExPostalCodeIn, a.Country) {
		waive(p, at+"/postal_code")
	}
	if stateCodes[a.Country] != nil {
		waive(p, at+"/state")
		p.Unless(limits.Malformed, stateCode(a) != "" || a.State == "" || a.Country == "AE", at+"/state", "must be the name or code of a state of the country")
	}
}

func waive(p *limits.Problems, pointer string) {
	*p = slices.DeleteFunc(*p, func(e carrier.FieldError) bool { return e.Pointer == pointer })
}

// complete adds the email address, and spells the address as FedEx's guide does.
func (w *party) complete(a carrier.Address) {
	a = carrierhttp.Trimmed(a)
	w.Address.State, w.Address.PostalCode, w.Contact.Email = stateCode(a), postalCode(a), carrierhttp.Email(a, addressLimits.Email)
	if len(w.Contact.Phone) > addressLimits.Phone {
		w.Contact.Phone = digits(w.Contact.Phone)
	}
}
