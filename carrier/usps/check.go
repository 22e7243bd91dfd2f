package usps

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/units"
)

const (
	maxInsuredCents   = 5000_00
	maxQuantity       = 9999
	maxLineValueCents = 999_999_99
	maxMerchantID     = 50

	// The limits of First-Class Package International Service: its value, and the sum of its sides.
	maxFirstClassCents  = 400_00
	maxFirstClassInches = 36
)

var (
	canadianCode = regexp.MustCompile(`^[A-Z]`)

	// vagueDescription matches what USPS refuses with error 160050.
	vagueDescription = regexp.MustCompile(`(?i)^(.{0,2}|none|not applicable|n/a|null|gift|merchandise)$`)
)

// Check implements [carrier.Carrier].
func (a *Adapter) Check(s carrier.Shipment) []carrier.FieldError {
	p := limits.Direct.Check("usps", a.Limits(s), s)
	checkAddresses(&p, s)
	checkOptions(&p, s)
	if s.Customs != nil {
		checkCustoms(&p, s)
	}
	if s.Service == firstClassAbroad {
		m := s.Measures()
		sent := func(nm int64) int64 { return units.Inch.Steps(nm, inchDecimals) }
		p.Unless(limits.Specified, sent(m.Length)+sent(m.Width)+sent(m.Height) <= sent(maxFirstClassInches*carrier.Inch),
			"/dimensions_mm", "length, width and height together must be at most 36 inches for this service")
		p.Unless(limits.Specified, s.Customs == nil || s.Customs.Total().Cents <= maxFirstClassCents, "/customs/items", "must be worth at most $400 for this service")
	}
	return p
}

func checkAddresses(p *limits.Problems, s carrier.Shipment) {
	p.Places(limits.Direct, "usps", s)
	p.Unless(limits.Specified, !geo.IsFreelyAssociated(s.ShipTo.Country), "/ship_to/country", "must be US, with this country's code as the state: USPS treats it as domestic")
	p.Unless(limits.Specified, s.ShipTo.Country != "CA" || canadianCode.MatchString(s.ShipTo.PostalCode), "/ship_to/postal_code", "must be a Canadian postal code such as K1A 0B1")
	const nameLimit = "must have at most 50 characters before its last word, and 50 in it"
	p.Unless(limits.TooLong, nameFits(s.ShipFrom.Name), "/ship_from/name", nameLimit)
	p.Unless(limits.TooLong, nameFits(s.ShipTo.Name), "/ship_to/name", nameLimit)
	p.Unless(limits.TooLong, s.ReturnAddress == nil || nameFits(s.ReturnAddress.Name), "/return_address/name", nameLimit)
}

func nameFits(name string) bool {
	first, last := splitName(name)
	return limits.Fits(first, maxLine) && limits.Fits(last, maxLine)
}

func checkOptions(p *limits.Problems, s carrier.Shipment) {
	if cubic[s.Packaging] != nil {
		p.Unless(limits.Specified, slices.Contains([]string{"", groundAdvantage, "PRIORITY_MAIL"}, s.Service) && !abroad(s), "/packaging", "is offered only with Ground Advantage and domestic Priority Mail")
	} else if s.Packaging != "" && isListed(s.Service) {
		p.Unless(limits.Specified, strings.HasPrefix(s.Service, "PRIORITY_MAIL"), "/packaging", "is offered only with Priority Mail services")
		p.Unless(limits.Specified, !strings.HasPrefix(s.Service, express) || strings.HasSuffix(s.Packaging, "ENVELOPE"), "/packaging", "must be an envelope for Priority Mail Express")
	}
	if v := s.InsuredValue; v != nil {
		p.Unless(limits.Specified, v.Cents <= maxInsuredCents, "/insured_value/amount_cents", "must be at most $5,000")
	}
	// Errors 160025, 160026, 160130 and 160137.
	codes, military := extraServices(s), geo.IsMilitary(s.ShipTo)
	p.Unless(limits.Specified, !military || !slices.Contains(codes, insuranceOver500), "/insured_value/amount_cents", "must be at most $500 for a military address")
	if military || s.ShipTo.Country == "US" && geo.IsFreelyAssociated(s.ShipTo.State) {
		p.Unless(limits.Specified, !slices.Contains(codes, signatureConfirmation) && !slices.Contains(codes, adultSignature),
			"/signature", "is not offered for military addresses, Micronesia, the Marshall Islands or Palau")
	}
}

func checkCustoms(p *limits.Problems, s carrier.Shipment) {
	c := s.Customs
	p.Unless(limits.Specified, s.ShipFrom.Company != "" || len([]rune(s.ShipFrom.Name)) <= maxLine, "/ship_from/company", "is required with customs if the name has more than 50 characters")
	if i := slices.IndexFunc(c.TaxIDs, func(id carrier.TaxID) bool { return id.Party == carrier.Sender }); i >= 0 && prepaysDuties(s) {
		p.Add(limits.Forbidden, fmt.Sprint("/customs/tax_ids/", i), "cannot be combined with duties_paid_by sender: USPS does not prepay duties if the sender's tax id is given")
	}
	for i, item := range c.Items[:min(len(c.Items), general.Customs.Items)] {
		at := fmt.Sprint("/customs/items/", i)
		p.Unless(limits.Specified, !vagueDescription.MatchString(item.Description), at+"/description", "must say what the item is, such as Cotton T-shirt")
		p.Unless(limits.Specified, item.Quantity <= maxQuantity, at+"/quantity", "must be from 1 to 9999")
		p.Unless(limits.Specified, item.UnitValueCents > 0, at+"/unit_value_cents", "must be at least 1 for USPS, also for documents")
		p.Unless(limits.Specified, c.LineValue(item).Cents <= maxLineValueCents, at+"/unit_value_cents", "times the quantity must be less than $1,000,000")
		if sendsProductIDs(s) {
			checkProductIDs(p, at+"/product_ids/", item.ProductIDs)
		}
	}
}

func checkProductIDs(p *limits.Problems, at string, ids carrier.ProductIDs) {
	complete := ids.Merchant != "" && ids.Manufacturer != ""
	for _, id := range [][2]string{{"merchant", ids.Merchant}, {"manufacturer", ids.Manufacturer}, {"gtin", ids.GTIN}} {
		if field, value := at+id[0], id[1]; value != "" {
			p.Unless(limits.Unsupported|limits.Recent, complete, field, "is sent to USPS only if the item has both a merchant and a manufacturer id")
			p.Unless(limits.Malformed|limits.Recent, productID(value) != "", field, "must contain a letter or a digit")
		}
	}
	p.Unless(limits.TooLong|limits.Recent, len(productID(ids.Merchant)) <= maxMerchantID, at+"merchant", "must have at most 50 letters and digits")
}
