package ups

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/wire"
)

var (
	statePatterns = map[string]*regexp.Regexp{
		"":   regexp.MustCompile(`^[A-Za-z0-9]{0,5}$`),
		"US": regexp.MustCompile(`^[A-Z]{2}$`),
		"CA": regexp.MustCompile(`^[A-Z]{2}$`),
		"IE": regexp.MustCompile(`^[A-Za-z]{1,5}$`),
		"VN": regexp.MustCompile(`^VN-[A-Z0-9]{2}$`),
	}
	postalPatterns = map[string]*regexp.Regexp{
		"":   regexp.MustCompile(`^[A-Za-z0-9]{0,9}$`),
		"US": regexp.MustCompile(`^\d{5}(\d{4})?$`),
		"PR": regexp.MustCompile(`^\d{5}(\d{4})?$`),
		"CA": regexp.MustCompile(`^([A-Z]\d){3}$`),
	}
	phonePattern     = regexp.MustCompile(`^(\d{10,15})?$`)
	extensionPattern = regexp.MustCompile(`^\d{0,4}$`)
	emailPattern     = regexp.MustCompile(`^([^@\s]+@[^@\s]+\.[^@\s]+)?$`)
)

// fits matches a value against the country's pattern, or else the general one.
func fits(patterns map[string]*regexp.Regexp, country, value string) bool {
	if pattern, ok := patterns[country]; ok {
		return pattern.MatchString(value)
	}
	return patterns[""].MatchString(value)
}

// partyRules covers the addresses of a purchase. Each party's errors have their own hundred.
func (s shipment) partyRules() []rule {
	payer := s.Get("PaymentInformation.ShipmentCharge.0.BillThirdParty.Address")
	rules := slices.Concat(rulesOfParty(s.Get("ShipTo"), "1202", "ShipTo"), rulesOfParty(s.Get("ShipFrom"), "1203", "ShipFrom"))
	if s.has("Shipper.Address") {
		rules = append(rules, rulesOfParty(s.Get("Shipper"), "1201", "Shipper")...)
	}
	return append(rules,
		rule{s.has("Shipper.Phone.Extension") && !wire.OneOf(s.shipper, "US PR CA"), "120117", "The shipper's phone cannot have an extension in this country."},
		rule{payer.Exists() && !fits(postalPatterns, payer.Get("CountryCode").Str, payer.Get("PostalCode").Str), "120437", "The payer's postal code is not valid."})
}

func rulesOfParty(party gjson.Result, hundred, role string) []rule {
	text := func(path string) string { return party.Get(path).Str }
	country, lines := text("Address.CountryCode"), party.Get("Address.AddressLine").Array()
	tooLong := func(line gjson.Result) bool { return wire.TooLong(line.Str, 35) }
	phone, extension := text("Phone.Number"), text("Phone.Extension")
	invalid := func(broken bool, code, field string) rule {
		return rule{broken, hundred + code, fmt.Sprintf("The %s of %s is missing or invalid.", field, role)}
	}
	return []rule{
		invalid(text("Name") == "" || tooLong(party.Get("Name")) || tooLong(party.Get("AttentionName")), "01", "name"),
		invalid(len(lines) == 0 || len(lines) > 3 || slices.ContainsFunc(lines, tooLong), "02", "street"),
		invalid(text("Address.City") == "" || wire.TooLong(text("Address.City"), 30), "05", "city"),
		invalid(!fits(statePatterns, country, text("Address.StateProvinceCode")), "06", "state"),
		invalid(!fits(postalPatterns, country, text("Address.PostalCode")), "07", "postal code"),
		invalid(!phonePattern.MatchString(phone) || !extensionPattern.MatchString(extension) || len(phone+extension) > 15, "09", "phone number"),
		invalid(!emailPattern.MatchString(text("EMailAddress")) || wire.TooLong(text("EMailAddress"), 50), "11", "email address"),
	}
}
