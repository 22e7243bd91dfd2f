package usps

import (
	"maps"
	"slices"
	"strings"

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

	domesticFeatures      = limits.Without(features, carrier.FeatureDDP)
	internationalFeatures = limits.Without(features, carrier.FeatureSignature, carrier.FeatureSaturday, carrier.FeatureReturn)

	// flatRate maps packaging types to their rate indicators.
	flatRate = map[string][]string{
		"FLAT_RATE_ENVELOPE": {"FE", "E4"}, "LEGAL_FLAT_RATE_ENVELOPE": {"FA", "E6"}, "PADDED_FLAT_RATE_ENVELOPE": {"FP"},
		"SM_FLAT_RATE_BOX": {"FS"}, "MD_FLAT_RATE_BOX": {"FB"}, "LG_FLAT_RATE_BOX": {"PL"},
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
	LabelSizes: limits.Only4x6,
	Packaging:  slices.Sorted(maps.Keys(flatRate)),
	Customs:    carrier.CustomsLimits{Items: 30, TaxIDs: 1, Description: 30, InvoiceNo: 15, Currency: "USD"},
}

var features = []carrier.Feature{
	carrier.FeatureReferences, carrier.FeatureShipDate, carrier.FeatureSignature, carrier.FeatureInsurance,
	carrier.FeatureSaturday, carrier.FeaturePackaging, carrier.Feature300DPI, carrier.FeatureReturn,
	carrier.FeatureCustoms, carrier.FeatureDDP, carrier.FeatureAbandon, carrier.FeatureITN,
}

// Limits implements [carrier.Describer].
func (a *Adapter) Limits(s carrier.Shipment) carrier.Limits {
	l := general
	l.LeadDays = a.cfg.MailingDays
	switch {
	case abroad(s):
		l.Services, l.Features = internationalServices, internationalFeatures
		l.Address.Phone, l.Address.DigitsOnly = 15, true
	case s.Return:
		l.Services, l.Features = returnServices, domesticFeatures
	case s.ShipTo.Country == "US":
		l.Services, l.Features = domesticServices, domesticFeatures
	}
	if s.Service != "" && s.Service != groundAdvantage {
		l.MaxGirthInches = 108
	}
	if s.Service == firstClassAbroad {
		l.MaxWeight = 4 * carrier.Pound
	}
	if s.Customs != nil {
		l.Formats = []carrier.Format{carrier.PDF, carrier.ZPL}
	}
	return l
}

func abroad(s carrier.Shipment) bool {
	return s.ShipTo.Country != "US" && geo.IsCountry(s.ShipTo.Country)
}

// Check implements [carrier.Carrier].
func (a *Adapter) Check(s carrier.Shipment) []carrier.FieldError {
	p := limits.Check(a.Limits(s), s)
	p.Unless(s.ShipFrom.Country == "US", "/ship_from/country", "must be US")
	const nameLimit = "must have at most 50 characters before its last word, and 50 in it"
	p.Unless(nameFits(s.ShipFrom.Name), "/ship_from/name", nameLimit)
	p.Unless(nameFits(s.ShipTo.Name), "/ship_to/name", nameLimit)
	p.Unless(s.Packaging == "" || s.Service == "" || strings.HasPrefix(s.Service, "PRIORITY_MAIL"), "/packaging", "is offered only with Priority Mail services")
	p.Unless(s.Signature != carrier.SignatureAdult || !geo.IsMilitary(s.ShipTo), "/signature", "must not be adult for a military address")
	return p
}

func nameFits(name string) bool {
	first, last := splitName(name)
	return limits.Fits(first, maxLine) && limits.Fits(last, maxLine)
}
