package limits

import (
	"regexp"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
)

const (
	// MaxReference is the length of a printed reference at USPS and FedEx Ground.
	MaxReference = 30

	// MaxUPSReference is the length at UPS.
	MaxUPSReference = 35

	// MaxAnyReference is the greatest length at any seller.
	MaxAnyReference = 60

	maxValueCents = 1_000_000_000
)

var codePattern = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// offered records a problem if the shipment uses a feature that the carrier lacks.
func (p *Problems) offered(l *carrier.Limits, f carrier.Feature, used bool, pointer string) {
	p.Unless(Unsupported, !used || l.Offers(f), pointer, "is not offered by this carrier for this service and route")
}

func (p *Problems) label(l *carrier.Limits, s *carrier.Shipment) {
	if !slices.Contains(l.Formats, s.Format) {
		var names []string
		for _, f := range l.Formats {
			names = append(names, string(f))
		}
		p.oneOf(Unsupported, "/label_format", string(s.Format), names...)
	}
	if s.LabelSize != "" {
		p.oneOf(Unsupported, "/label_size", s.LabelSize, l.LabelSizes...)
		p.Unless(Unsupported, s.LabelSize == "4x6" || s.Format == carrier.PDF, "/label_size", "must be 4x6 unless label_format is pdf")
	}
	if s.LabelDPI != 0 {
		p.Unless(Unsupported, s.LabelDPI == 203 || s.LabelDPI == 300, "/label_dpi", "must be 203 or 300")
		p.Unless(Unsupported, s.Format == carrier.ZPL, "/label_dpi", "applies only to label_format zpl")
		p.offered(l, carrier.Feature300DPI, s.LabelDPI == 300, "/label_dpi")
	}
	p.text("/references/0", s.References[0], max(MaxReference, l.MaxReference))
	p.text("/references/1", s.References[1], max(MaxReference, l.MaxReference))
}

func (p *Problems) options(l *carrier.Limits, s *carrier.Shipment) {
	p.emptyOrOneOf("/signature", s.Signature, carrier.SignatureNone, carrier.SignatureStandard, carrier.SignatureAdult)
	p.offered(l, carrier.FeatureSignature, s.Signature != "" && s.Signature != carrier.SignatureNone, "/signature")
	p.offered(l, carrier.FeatureShipDate, s.ShipDate != "", "/ship_date")
	p.offered(l, carrier.FeatureSaturday, s.SaturdayDelivery, "/saturday_delivery")
	p.offered(l, carrier.FeatureReturn, s.Return, "/return")
	p.EachParcel(*s, func(p *Problems, parcel carrier.Shipment) { p.insurance(l, parcel.InsuredValue) })
	if s.Packaging != "" {
		p.offered(l, carrier.FeaturePackaging, true, "/packaging")
		if len(l.Packaging) > 0 {
			p.oneOf(Unsupported, "/packaging", s.Packaging, l.Packaging...)
		}
		p.Unless(Malformed, codePattern.MatchString(s.Packaging), "/packaging", "must be one of the carrier's packaging codes")
	}
	if b := s.Billing; b != nil {
		p.offered(l, carrier.FeatureBilling, true, "/billing")
		p.Unless(Forbidden, b.Payer == carrier.Recipient || b.Payer == carrier.ThirdParty, "/billing/payer", "must be recipient or third_party, or sender without an account")
		p.Unless(Forbidden, codePattern.MatchString(b.Account), "/billing/account", "must be the payer's account number with the carrier")
		p.Unless(Forbidden, b.PostalCode != "" || !geo.NeedsPostalCode(b.Country), "/billing/postal_code", "is required")
		p.text("/billing/postal_code", b.PostalCode, l.Address.PostalCode)
		p.country("/billing/country", b.Country)
		p.Unless(Forbidden, s.MaxCostCents == nil, "/max_cost_cents", "cannot be enforced when another party pays; omit it or billing")
	}
}

func (p *Problems) insurance(l *carrier.Limits, v *carrier.Amount) {
	if v != nil {
		p.offered(l, carrier.FeatureInsurance, true, "/insured_value")
		p.positive(Malformed, "/insured_value/amount_cents", v.Cents, maxValueCents, 1, "")
		p.Unless(Unsupported, v.Currency == l.Currency, "/insured_value/currency", "must be the account's currency, "+l.Currency)
	}
}
