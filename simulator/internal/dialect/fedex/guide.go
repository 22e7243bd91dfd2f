package fedex

import (
	"cmp"
	"regexp"
	"strings"

	"waybill/simulator/internal/wire"
)

// This file holds the tables of FedEx's API reference guide.

// stateCodes also has Telangana and Ladakh, which are newer than the guide's list.
var stateCodes = map[string]string{
	"AE": "AB AJ DU FU RA SH UM",
	"CA": "AB BC MB NB NL NS NT NU ON PE QC SK YT",
	"IN": "AN AP AR AS BR CG CH DD DL DN GA GJ HP HR JH JK KA KL LD MH ML MN MP MZ NL OR PB PY RJ SK TN TR UA UP WB TS LA",
	"MX": "AG BC BS CH CL CM CO CS DF DG EM GR GT HG JA MI MO NA NL OA PU QE QR SI SL SO TB TL TM VE YU ZA",
}

const (
	usServices = `FEDEX_2_DAY FEDEX_2_DAY_AM FEDEX_EXPRESS_SAVER FEDEX_GROUND FIRST_OVERNIGHT GROUND_HOME_DELIVERY
		PRIORITY_OVERNIGHT STANDARD_OVERNIGHT`
	nationalServices      = "FEDEX_ECONOMY FEDEX_ECONOMY_SELECT FEDEX_FIRST FEDEX_PRIORITY FEDEX_PRIORITY_EXPRESS"
	internationalServices = `FEDEX_INTERNATIONAL_CONNECT_PLUS FEDEX_INTERNATIONAL_PRIORITY FEDEX_INTERNATIONAL_PRIORITY_EXPRESS
		FEDEX_REGIONAL_ECONOMY INTERNATIONAL_ECONOMY INTERNATIONAL_FIRST`

	europe = "AT BE BG CH CY CZ DE DK EE ES FI FR GB GR HR HU IE IT LI LT LU LV MC MT NL NO PL PT RO SE SI SK"
)

var serviceCode = regexp.MustCompile(`^[A-Z0-9_]+$`)

// offers accepts any well-formed code that the guide does not limit to other routes, so that an account's
// extra services can be tried.
func (v view) offers(service string) bool {
	switch {
	case service == "FEDEX_REGIONAL_ECONOMY":
		return v.from != v.to && wire.OneOf(v.from, europe) && wire.OneOf(v.to, europe)
	case service == "FEDEX_ECONOMY_SELECT":
		return v.within("GB")
	case service == "FEDEX_ECONOMY":
		return v.within("CL") || v.within("ZA")
	case wire.OneOf(service, nationalServices):
		return v.from == v.to && wire.OneOf(v.from, europe+" CL MY TH ZA")
	}
	return serviceCode.MatchString(service)
}

// usualServices lists the services that a quote without a service considers.
func (v view) usualServices() []string {
	switch {
	case v.from != v.to && wire.OneOf(v.from, "US CA") && wire.OneOf(v.to, "US CA PR"):
		return strings.Fields("FEDEX_GROUND " + internationalServices)
	case v.from != v.to:
		return strings.Fields(internationalServices)
	case wire.OneOf(v.from, "US CA"):
		return strings.Fields(usServices)
	}
	return strings.Fields("PRIORITY_OVERNIGHT " + nationalServices)
}

type weightLimit struct{ pounds, kilograms float64 }

var weightLimits = map[string]weightLimit{
	"": {150, 68}, "YOUR_PACKAGING": {150, 68}, "FEDEX_ENVELOPE": {1, 0.5}, "FEDEX_10KG_BOX": {22, 10}, "FEDEX_25KG_BOX": {55, 25},
}

func maxWeight(packaging, units string) float64 {
	limit := cmp.Or(weightLimits[packaging], weightLimit{20, 9})
	if units == "KG" {
		return limit.kilograms
	}
	return limit.pounds
}
