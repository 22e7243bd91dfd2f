package fedex

import (
	"regexp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/limits"
)

// b13aNumbers holds the form of the number that goes with each B13A filing option.
var b13aNumbers = map[string]struct {
	form   *regexp.Regexp
	detail string
}{
	"not_required":         {regexp.MustCompile(`^([0-9]{2})?$`), "must be omitted, or be an exemption number of 2 digits"},
	"manually_attached":    {regexp.MustCompile(`^$`), "must be omitted when the declaration is attached"},
	"filed_electronically": {regexp.MustCompile(`^[A-Za-z0-9]{15,32}$`), "must be a proof of report number of 15 to 32 letters and digits"},
	"summary_reporting":    {regexp.MustCompile(`^[A-Za-z0-9]{7,32}$`), "must be a summary reporting number of 7 to 32 letters and digits"},
}

func checkExportFiling(p *limits.Problems, s carrier.Shipment) {
	const at, options = "/customs/export_filing", "not_required, manually_attached, filed_electronically or summary_reporting"
	r, f := routeOf(s), s.Customs.ExportFiling
	p.Unless(limits.Forbidden, !r.fromUS() || f.Exemption != "30.36" || r.to == "CA", at+"/exemption", "30.36 applies only to exports to Canada")
	number, known := b13aNumbers[f.B13A]
	switch {
	case f.B13A == "" && f.B13ANumber == "":
		exempt := r.from != "CA" || slices.Contains([]string{"CA", "US", "PR", "VI"}, r.to) || isDocumentOnly(s)
		p.Unless(limits.Forbidden, exempt, at+"/b13a", "is required for goods exported from Canada, except to the US: give "+options)
	case r.from != "CA":
		p.Unless(limits.Unsupported, f.B13A == "not_required" && f.B13ANumber == "", at+"/b13a", "applies only to exports from Canada")
	case !known:
		p.Add(limits.Malformed, at+"/b13a", "must be "+options)
	default:
		p.Unless(limits.Specified, number.form.MatchString(f.B13ANumber), at+"/b13a_number", number.detail)
	}
}

// exemptionCode turns 30.37(a) into 30_37_a.
var exemptionCode = strings.NewReplacer(".", "_", "(", "_", ")", "")

// exportDetail states the filing of the country of origin. FedEx reads the statement by that country's
// rules, so a US filing is left out of a shipment from elsewhere.
func exportDetail(s carrier.Shipment) object {
	f := s.Customs.ExportFiling
	if routeOf(s).fromUS() {
		return object{"exportComplianceStatement": strings.ToUpper(exemptionCode.Replace(f.Statement("AES", "NO_EEI_")))}
	}
	return object{"b13AFilingOption": strings.ToUpper(f.B13A), "exportComplianceStatement": f.B13ANumber}
}
