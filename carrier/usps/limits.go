package usps

import (
	"maps"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
)

const (
	groundAdvantage  = "USPS_GROUND_ADVANTAGE"
	express          = "PRIORITY_MAIL_EXPRESS"
	firstClassAbroad = "FIRST-CLASS_PACKAGE_INTERNATIONAL_SERVICE"

	maxLine = 50
)

var (
	returnServices = []string{groundAdvantage, "PRIORITY_MAIL", express}

	// PARCEL_SELECT and similar classes are left out: they need the facility where the parcel is handed in.
	domesticServices      = slices.Concat(returnServices, []string{"MEDIA_MAIL", "LIBRARY_MAIL"})
	internationalServices = []string{firstClassAbroad, "PRIORITY_MAIL_INTERNATIONAL", "PRIORITY_MAIL_EXPRESS_INTERNATIONAL"}

	// The domestic API accepts ABANDON, but ignores it.
	domesticFeatures = limits.Without(features, carrier.FeatureDDP, carrier.FeatureAbandon, carrier.FeatureMerchantID, carrier.FeatureProductIDs)

	internationalFeatures = limits.Without(features, carrier.FeatureSignature, carrier.FeatureSaturday, carrier.FeatureReturn)

	// flatRate maps packaging types to their rate indicators.
	flatRate = map[string][]string{
		"FLAT_RATE_ENVELOPE": {"FE", "E4"}, "LEGAL_FLAT_RATE_ENVELOPE": {"FA", "E6"}, "PADDED_FLAT_RATE_ENVELOPE": {"FP"},
		"SM_FLAT_RATE_BOX": {"FS"}, "MD_FLAT_RATE_BOX": {"FB"}, "LG_FLAT_RATE_BOX": {"PL"},
	}

	// cubic maps the packaging types that ask for a price by volume to their rate indicators.
	cubic = map[string][]string{
		"CUBIC_PARCELS": {"CP"}, "CUBIC_SOFT_PACK": {"P5", "P6", "P7", "P8", "P9", "Q6", "Q7", "Q8", "Q9", "Q0"},
	}

	// flatRatePoundsAbroad holds the weight limits of the International Mail Manual.
	flatRatePoundsAbroad = map[string]int64{
		"FLAT_RATE_ENVELOPE": 4, "LEGAL_FLAT_RATE_ENVELOPE": 4, "PADDED_FLAT_RATE_ENVELOPE": 4,
		"SM_FLAT_RATE_BOX": 4, "MD_FLAT_RATE_BOX": 20, "LG_FLAT_RATE_BOX": 20,
	}
)

// general holds the limits of the API's specification and of the Domestic Mail Manual.
var general = carrier.Limits{
	Currency:        "USD",
	Services:        slices.Concat(domesticServices, internationalServices),
	MaxWeight:       70 * carrier.Pound,
	MaxSide:         108 * carrier.Inch,
	MaxGirthInches:  130,
	InchDecimals:    inchDecimals,
	NeedsDimensions: true,
	Address: carrier.AddressLimits{
		Name: 2*maxLine + 1, Company: maxLine, Street: maxLine, City: 28, State: 40, PostalCode: 11, StateIn: limits.NorthAmerica,
	},
	Network:    carrier.Postal,
	Features:   features,
	Formats:    limits.AllFormats,
	ASCIIInZPL: true,
	LabelSizes: limits.Only4x6,
	Packaging:  slices.Concat(slices.Sorted(maps.Keys(flatRate)), slices.Sorted(maps.Keys(cubic))),
	Customs:    carrier.CustomsLimits{Items: 30, TaxIDs: 1, Description: 30, InvoiceNo: 15, Currency: "USD"},

	QuotesByPostalCode: true,
}

var features = []carrier.Feature{
	carrier.FeatureReferences, carrier.FeatureShipDate, carrier.FeatureSignature, carrier.FeatureInsurance,
	carrier.FeatureSaturday, carrier.FeaturePackaging, carrier.Feature300DPI, carrier.FeatureReturn,
	carrier.FeatureCustoms, carrier.FeatureDDP, carrier.FeatureAbandon, carrier.FeatureITN,
	carrier.FeatureMerchantID, carrier.FeatureProductIDs,
	carrier.FeatureDangerousGoods, carrier.FeatureDryIce, carrier.FeatureReturnAddress,
}

// Limits implements [carrier.Describer].
func (a *Adapter) Limits(s carrier.Shipment) carrier.Limits {
	l := general
	l.LeadDays, l.Goods = a.cfg.MailingDays, limits.Direct.Goods("usps", s)
	switch {
	case abroad(s):
		limitAbroad(&l, s)
	case s.Return:
		l.Services, l.Features = returnServices, domesticFeatures
	case s.ShipTo.Country == "US":
		l.Services, l.Features = domesticServices, domesticFeatures
	}
	for _, code := range a.cfg.ExtraServices.Codes() {
		if !isListed(code) && !slices.Contains(l.Services, code) {
			l.Services = append(slices.Clip(l.Services), code)
		}
	}
	if isListed(s.Service) && s.Service != groundAdvantage {
		l.MaxGirthInches = 108
	}
	if s.Customs != nil {
		l.Formats = []carrier.Format{carrier.PDF, carrier.ZPL}
	}
	return l
}

func limitAbroad(l *carrier.Limits, s carrier.Shipment) {
	l.Services, l.Features = internationalServices, internationalFeatures
	l.Address.Phone, l.Address.DigitsOnly = 15, true
	if pounds, ok := flatRatePoundsAbroad[s.Packaging]; ok {
		l.MaxWeight = pounds * carrier.Pound
	}
	if s.Service == firstClassAbroad {
		l.MaxWeight, l.MaxSide = 4*carrier.Pound, 24*carrier.Inch
		l.Features = limits.Without(l.Features, carrier.FeatureInsurance) // error 160053
	}
}

// isListed reports whether the adapter knows the service's limits. An extra service gets the most permissive ones.
func isListed(service string) bool { return slices.Contains(general.Services, service) }

func abroad(s carrier.Shipment) bool {
	return s.ShipTo.Country != "US" && geo.IsCountry(s.ShipTo.Country)
}
