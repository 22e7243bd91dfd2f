package geo

import (
	"cmp"
	"strings"

	"waybill/carrier"
)

// stateTable lists each country's states under the time zone in which most of their people live.
// An entry is a code followed by its names.
var stateTable = map[string]map[string]string{
	"US": {
		"America/New_York": `CT Connecticut, DE Delaware, DC District of Columbia/Washington DC, FL Florida,
			GA Georgia, IN Indiana, KY Kentucky, ME Maine, MD Maryland, MA Massachusetts, MI Michigan,
			NH New Hampshire, NJ New Jersey, NY New York, NC North Carolina, OH Ohio, PA Pennsylvania,
			RI Rhode Island, SC South Carolina, VT Vermont, VA Virginia, WV West Virginia`,
		"America/Chicago": `AL Alabama, AR Arkansas, IL Illinois, IA Iowa, KS Kansas, LA Louisiana, MN Minnesota,
			MS Mississippi, MO Missouri, NE Nebraska, ND North Dakota, OK Oklahoma, SD South Dakota,
			TN Tennessee, TX Texas, WI Wisconsin`,
		"America/Denver":      "CO Colorado, ID Idaho, MT Montana, NM New Mexico, UT Utah, WY Wyoming",
		"America/Phoenix":     "AZ Arizona",
		"America/Los_Angeles": "CA California, NV Nevada, OR Oregon, WA Washington",
		"America/Anchorage":   "AK Alaska",
		"America/Puerto_Rico": "PR Puerto Rico, VI Virgin Islands/US Virgin Islands",
		"Pacific/Honolulu":    "HI Hawaii",
		"Pacific/Pago_Pago":   "AS American Samoa",
		"Pacific/Guam":        "GU Guam, MP Northern Mariana Islands, FM Micronesia/Federated States of Micronesia",
		"Pacific/Majuro":      "MH Marshall Islands",
		"Pacific/Palau":       "PW Palau",
		"":                    "AA Armed Forces Americas, AE Armed Forces Europe, AP Armed Forces Pacific",
	},
	"CA": {
		"America/St_Johns":   "NL Newfoundland and Labrador/Newfoundland",
		"America/Halifax":    "NB New Brunswick, NS Nova Scotia, PE Prince Edward Island/PEI",
		"America/Toronto":    "ON Ontario, QC Quebec/PQ, NU Nunavut",
		"America/Winnipeg":   "MB Manitoba",
		"America/Regina":     "SK Saskatchewan",
		"America/Edmonton":   "AB Alberta, NT Northwest Territories",
		"America/Vancouver":  "BC British Columbia",
		"America/Whitehorse": "YT Yukon/Yukon Territory",
	},
	"AU": {
		"Australia/Sydney":   "NSW New South Wales, ACT Australian Capital Territory, VIC Victoria, TAS Tasmania",
		"Australia/Brisbane": "QLD Queensland",
		"Australia/Adelaide": "SA South Australia",
		"Australia/Darwin":   "NT Northern Territory",
		"Australia/Perth":    "WA Western Australia",
	},
}

type (
	stateKey struct{ country, name string }
	state    struct{ code, zone string }
)

var states = indexStates()

func indexStates() map[stateKey]state {
	index := map[stateKey]state{}
	for country, zones := range stateTable {
		for zone, entries := range zones {
			for entry := range strings.SplitSeq(entries, ",") {
				code, names, _ := strings.Cut(strings.TrimSpace(entry), " ")
				for _, name := range append(strings.Split(names, "/"), code, country+code) {
					index[stateKey{country, nameKey(name)}] = state{code, zone}
				}
			}
		}
	}
	return index
}

// State returns the code for a state's code, ISO 3166-2 code or name, in any case. Other text is
// returned unchanged.
func State(country, text string) string {
	if IsState(country, text) {
		return text
	}
	return cmp.Or(states[stateKey{country, nameKey(text)}].code, text)
}

// IsState reports whether code is the code of a state of the US, Canada or Australia.
func IsState(country, code string) bool {
	return code != "" && states[stateKey{country, code}].code == code
}

// TimeZone returns the main time zone of the address's state, or "" if it is not known.
func TimeZone(a carrier.Address) string { return states[stateKey{a.Country, a.State}].zone }
