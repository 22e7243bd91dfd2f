package ups

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
)

const (
	maxLine      = 35
	maxPhone     = 15
	maxExtension = 4
	maxEmail     = 50
)

// compact removes the separators from a postal code, a date or a phone number.
var compact = strings.NewReplacer(" ", "", "-", "", "+", "").Replace

var (
	notAlphanumeric = regexp.MustCompile(`[^A-Za-z0-9]`)
	emailPattern    = regexp.MustCompile(`^[!-?A-~]+@[A-Za-z0-9-]+(\.[A-Za-z0-9-]+)+$`)
)

// newParty returns a name and an address.
func newParty(a carrier.Address) object {
	a = carrierhttp.Trimmed(a)
	return object{"Name": cmp.Or(a.Company, a.Name), "AttentionName": a.Name, "Address": newAddress(a)}
}

func newAddress(a carrier.Address) object {
	state := notAlphanumeric.ReplaceAllString(a.State, "")
	if a.Country == "VN" && state != "" {
		state = "VN-" + strings.TrimPrefix(state, "VN")
	}
	return object{
		"AddressLine": a.Streets(maxLine), "City": a.City, "StateProvinceCode": state,
		"PostalCode": compact(a.PostalCode), "CountryCode": geo.CourierCountry(a),
	}
}

// newPhone omits an extension that UPS would refuse.
func newPhone(a carrier.Address) object {
	a = carrierhttp.Trimmed(a)
	number, extension := compact(limits.PlainPhone(a.Phone)), a.PhoneExtension
	if slices.Contains(limits.NorthAmerica, a.Country) && len(number) == 11 {
		number = strings.TrimPrefix(number, "1")
	}
	if number == "" || len(extension) > min(maxExtension, maxPhone-len(number)) || strings.Trim(extension, "0123456789") != "" {
		extension = ""
	}
	return object{"Number": number, "Extension": extension}
}

// addContact adds the phone number and the email address, by which UPS collects duties. A malformed
// email address is omitted, because UPS would refuse the shipment.
func addContact(party object, a carrier.Address) object {
	party["Phone"] = newPhone(a)
	if email := strings.TrimSpace(a.Email); len(email) <= maxEmail && emailPattern.MatchString(email) {
		party["EMailAddress"] = email
	}
	return party
}

// accountHolder returns the party that UPS calls the shipper. For a return it is the recipient.
func accountHolder(s carrier.Shipment) carrier.Address {
	if s.Return {
		return s.ShipTo
	}
	return s.ShipFrom
}
