package ups

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/units"
)

const (
	maxLengthCM, maxGirthCM = 270, 330
	maxDeclaredUSD          = 50_000
	maxInvoiceTotal         = 99_999_999
)

// Check implements [carrier.Carrier].
func (a *Adapter) Check(s carrier.Shipment) []carrier.FieldError {
	p := limits.Direct.Check("ups", a.Limits(s), s)
	p.Places(limits.Direct, "ups", s)
	checkPostalCode(&p, "/ship_from", s.ShipFrom.Country, s.ShipFrom.PostalCode)
	checkPostalCode(&p, "/ship_to", s.ShipTo.Country, s.ShipTo.PostalCode)
	if back := s.ReturnAddress; back != nil {
		checkPostalCode(&p, "/return_address", back.Country, back.PostalCode)
	}
	if s.QuoteOnly && slices.Contains(limits.NorthAmerica, s.ShipFrom.Country) {
		p.Unless(limits.Specified, s.ShipFrom.State != "", "/ship_from/state", "is required: UPS quotes the account's negotiated rates only with the sender's state")
	}
	p.EachParcel(s, checkParcel)
	if b := s.Billing; b != nil {
		p.Unless(limits.Forbidden, accountPattern.MatchString(b.Account), "/billing/account", "must be a UPS account number of six characters")
		p.Unless(limits.Forbidden, !s.Return || b.Payer != carrier.Recipient, "/billing/payer", "cannot be recipient for a return; omit billing to charge this account, or use third_party")
		checkPostalCode(&p, "/billing", b.Country, b.PostalCode)
	}
	if s.Customs != nil {
		checkCustoms(&p, a.Limits(s), *s.Customs)
	}
	return p
}

type postalFormat struct {
	pattern *regexp.Regexp
	detail  string
}

var (
	zipCode       = postalFormat{regexp.MustCompile(`^[0-9]{5}([0-9]{4})?$`), "must be a ZIP code such as 02134 or 89501-1234"}
	anyPostalCode = postalFormat{regexp.MustCompile(`^[A-Za-z0-9]{1,9}$`), "must have at most 9 letters and digits"}
	postalFormats = map[string]postalFormat{
		"US": zipCode, "PR": zipCode, "CA": {regexp.MustCompile(`^([A-Z][0-9]){3}$`), "must be a postal code such as H2X 1Y4"},
	}
)

func checkPostalCode(p *limits.Problems, at, country, code string) {
	format := cmp.Or(postalFormats[country], anyPostalCode)
	code = compact(strings.TrimSpace(code))
	p.Unless(limits.Specified, code == "" || format.pattern.MatchString(code), at+"/postal_code", format.detail)
}

func checkParcel(p *limits.Problems, s carrier.Shipment) {
	checkSize(p, s)
	if v := s.InsuredValue; v != nil && v.Currency == "USD" {
		p.Unless(limits.Specified, v.Cents <= maxDeclaredUSD*100, "/insured_value/amount_cents", fmt.Sprintf("must be at most %d", maxDeclaredUSD*100))
	}
}

func checkSize(p *limits.Problems, s carrier.Shipment) {
	if s.Dimensions == nil {
		needed := s.MaxCostCents != nil && slices.Contains([]route{{"GB", "GB"}, {"PL", "PL"}}, routeOf(s))
		p.Unless(limits.Specified, !needed, "/dimensions_mm", "is required with max_cost_cents: UPS quotes parcels within the UK or Poland only by their size")
		return
	}
	if !isMetric(accountHolder(s)) || slices.ContainsFunc(*p, func(e carrier.FieldError) bool { return strings.HasPrefix(e.Pointer, "/dimensions_mm") }) {
		return
	}
	m := s.Measures()
	sent := func(nm int64) int64 { return units.Centimetre.Steps(nm, 0) }
	girth := 2*(sent(m.Length)+sent(m.Width)+sent(m.Height)) - sent(max(m.Length, m.Width, m.Height))
	p.Unless(limits.Specified, girth <= maxGirthCM, "/dimensions_mm", fmt.Sprintf("length and girth together must be at most %d centimetres", maxGirthCM))
}

func checkCustoms(p *limits.Problems, l carrier.Limits, c carrier.Customs) {
	if c.ExportFiling.ITN != "" && l.Offers(carrier.FeatureITN) {
		checkFiling(p, c)
	}
	p.Unless(limits.Specified, wholeUnits(c) <= maxInvoiceTotal, "/customs/items", fmt.Sprintf("must be worth at most %d in total", maxInvoiceTotal))
	ioss := slices.DeleteFunc(slices.Clone(c.TaxIDs), func(id carrier.TaxID) bool { return id.Type != "ioss" })
	p.Unless(limits.Unsupported, len(ioss) <= 1, "/customs/tax_ids", "must have at most one IOSS number")
}
