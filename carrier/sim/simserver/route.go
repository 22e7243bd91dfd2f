package simserver

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// orderPaths says where a dialect's order has its addresses, references and customs declaration, as
// gjson paths. The paths in address select name, company, two street lines, city, state, postal code
// and country; of a list, all values are joined.
type orderPaths struct{ from, to, address, printed, customs string }

var dialectPaths = map[string]orderPaths{
	"usps": {
		"fromAddress", "toAddress",
		"[firstName,lastName] firm streetAddress secondaryAddress city [state,province] [ZIPCode,postalCode] countryISOAlpha2Code",
		"packageDescription.customerReference.#.referenceNumber", "customsForm",
	},
	"fedex": {
		"requestedShipment.shipper", "requestedShipment.recipients.0",
		"contact.personName contact.companyName address.streetLines.0 address.streetLines.1 address.city address.stateOrProvinceCode address.postalCode address.countryCode",
		"requestedShipment.requestedPackageLineItems.0.customerReferences.#.value", "requestedShipment.customsClearanceDetail",
	},
	"ups": {
		"ShipFrom", "ShipTo",
		"AttentionName Name Address.AddressLine.0 Address.AddressLine.1 Address.City Address.StateProvinceCode Address.PostalCode Address.CountryCode",
		upsReferences, "ShipmentServiceOptions.InternationalForms",
	},
	"easypost": {
		"from_address", "to_address", "name company street1 street2 city state zip country",
		"options.[print_custom_1,print_custom_2]", "customs_info",
	},
	"shipengine": {
		"Shipment.ship_from", "Shipment.ship_to",
		"name company_name address_line1 address_line2 city_locality state_province postal_code country_code",
		"Shipment.packages.0.label_messages.[reference1,reference2]", "Shipment.customs",
	},
	"easyship": {
		from: "origin_address", to: "destination_address",
		address: "contact_name company_name line_1 line_2 city state postal_code country_alpha2",
	},
}

// describe completes the order from a dialect's own form of it.
func describe(o *order, dialect string, told []byte) {
	paths, ok := dialectPaths[dialect]
	if !ok {
		return
	}
	body := gjson.ParseBytes(told)
	o.ShipFrom, o.ShipTo = paths.postal(body.Get(paths.from)), paths.postal(body.Get(paths.to))
	o.Customs = body.Get(paths.customs).IsObject()
	for _, reference := range body.Get(paths.printed).Array() {
		if reference.Str != o.Reference {
			o.Printed = append(o.Printed, reference.Str)
		}
	}
}

func (paths orderPaths) postal(address gjson.Result) *postal {
	var p postal
	fields := []*string{&p.Name, &p.Company, &p.Street1, &p.Street2, &p.City, &p.State, &p.PostalCode, &p.Country}
	for i, path := range strings.Fields(paths.address) {
		for _, part := range address.Get(path).Array() {
			*fields[i] = strings.TrimSpace(*fields[i] + " " + part.Str)
		}
	}
	p.Country = cmp.Or(p.Country, "US")
	return &p
}

var (
	usState    = regexp.MustCompile(`^(A[AEKLPRSZ]|C[AOT]|D[CE]|F[LM]|G[AU]|HI|I[ADLN]|K[SY]|LA|M[ADEHINOPST]|N[CDEHJMVY]|O[HKR]|P[ARW]|RI|S[CD]|T[NX]|UT|V[AIT]|W[AIVY])$`)
	usZIP      = regexp.MustCompile(`^\d{5}(-?\d{4})?$`)
	usOverseas = regexp.MustCompile(`^(969|96799)`)
	boxOnly    = regexp.MustCompile(`(?i)^p\.?o\.? box \d+$`)
)

// shippable reports whether a real carrier would sell a label for a parcel from the US.
func (o order) shippable(dialect string) bool {
	if dialect == "" || o.ShipFrom.Country != "US" {
		return true
	}
	to := o.ShipTo
	military := slices.Contains([]string{"AA", "AE", "AP"}, to.State)
	switch {
	case to.Country != "US":
		return o.Customs
	case !usState.MatchString(to.State) || !usZIP.MatchString(to.PostalCode):
		return false
	case (dialect == "fedex" || dialect == "ups") && (military || boxOnly.MatchString(to.Street1+to.Street2)):
		return false
	}
	overseas := to.State != o.ShipFrom.State && usOverseas.MatchString(to.PostalCode) && o.WeightG > 454
	return o.Customs || !military && !overseas
}

// lacksPostalCode knows a few of the countries that require a postal code.
func lacksPostalCode(country, code string) bool {
	return strings.TrimSpace(code) == "" && slices.Contains([]string{"US", "CA", "GB", "DE", "FR", "AU", "JP"}, country)
}
