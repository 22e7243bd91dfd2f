package shipengine

import (
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/wire"
)

var packageCode = regexp.MustCompile(`^([a-z0-9]+(_[a-z0-9]+)*)?$`)

// brokenRule returns the field and message of the first broken rule, or empty strings. The rules come from
// the field descriptions in ShipEngine's specification, and from its guide to return labels.
func (sh shipment) brokenRule(p parcel) (field, message string) {
	from, to := sh.ShipFrom, sh.ShipTo
	options, customs := gjson.ParseBytes(sh.AdvancedOptions), gjson.ParseBytes(sh.Customs)
	abroad, postal := from.CountryCode != to.CountryCode, strings.HasPrefix(sh.ServiceCode, "usps_")
	billing := len(options.Get("[bill_to_party,bill_to_account,bill_to_country_code,bill_to_postal_code]").Array())
	spelledOut := func(a *address) bool { return a.CountryCode == "US" && len(a.StateProvince) != 2 }
	uncoded := func(a *address) bool {
		return wire.OneOf(a.CountryCode, wire.FedExPostalAware) && a.PostalCode == "00000"
	}
	for _, rule := range []struct {
		broken         bool
		field, message string
	}{
		{abroad && string(sh.IsReturn) == "true", "is_return", "Return labels are domestic only."},
		{abroad && !postal && (from.Phone == "" || to.Phone == ""), "phone", "The carrier requires it for exports."},
		{strings.HasPrefix(sh.ServiceCode, "fedex_") && (uncoded(from) || uncoded(to)), "postal_code", "FedEx requires it in this country."},
		{spelledOut(from) || spelledOut(to), "state_province", "Only abbreviations are allowed."},
		{!packageCode.MatchString(p.PackageCode) || len(p.PackageCode) > 50, "packages.package_code", "It is not a package code."},
		{
			p.Contents == "" && (from.CountryCode == "MX" || to.CountryCode == "MX") || wire.TooLong(p.Contents, 35),
			"packages.content_description", "It is required for Mexico, and has at most 35 characters.",
		},
		{len(p.Value) > 0 && slices.Contains([]string{"", "none"}, sh.InsuranceProvider), "insurance_provider", "insured_value requires it."},
		{postal && options.Get("dry_ice").Bool() && wire.SoftPackaging(p.PackageCode), "packages.package_code", "Dry ice needs rigid packaging."},
		{billing != 0 && billing != 4, "advanced_options", "The four bill_to fields must be used together."},
		{postal && options.Get("delivered_duty_paid").Bool(), "advanced_options.delivered_duty_paid", "USPS does not support it."},
		{
			customs.Get("contents").Str == "other" && customs.Get("contents_explanation").Str == "",
			"customs.contents_explanation", "It is required if contents is other.",
		},
	} {
		if rule.broken {
			return rule.field, rule.message
		}
	}
	return "", ""
}
