package fedex

import (
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/limits"
)

var (
	domesticServices = []string{
		"FEDEX_GROUND", homeDelivery, "FEDEX_EXPRESS_SAVER", "FEDEX_2_DAY", "FEDEX_2_DAY_AM",
		"STANDARD_OVERNIGHT", "PRIORITY_OVERNIGHT", "FIRST_OVERNIGHT",
	}
	internationalServices = []string{
		"FEDEX_INTERNATIONAL_PRIORITY", "FEDEX_INTERNATIONAL_PRIORITY_EXPRESS", "INTERNATIONAL_ECONOMY",
		"INTERNATIONAL_FIRST", "FEDEX_INTERNATIONAL_CONNECT_PLUS",
	}
	services = slices.Concat(domesticServices, internationalServices)

	packaging = []string{
		"FEDEX_ENVELOPE", "FEDEX_PAK", "FEDEX_TUBE", "FEDEX_BOX", "FEDEX_SMALL_BOX", "FEDEX_MEDIUM_BOX",
		"FEDEX_LARGE_BOX", "FEDEX_EXTRA_LARGE_BOX", "FEDEX_10KG_BOX", "FEDEX_25KG_BOX",
	}

	// FedEx's own packaging and Saturday delivery are for its express services.
	groundFeatures = limits.Without(features, carrier.FeaturePackaging, carrier.FeatureSaturday)

	addressLimits = carrier.AddressLimits{
		Name: 70, Company: 35, Street: 35, City: 35, State: 2, PostalCode: 10, Phone: 15,
		StateIn: []string{"US", "CA", "PR"}, NeedsPhone: true, DigitsOnly: true,
	}
)

var features = []carrier.Feature{
	carrier.FeatureReferences, carrier.FeatureResidential, carrier.FeatureShipDate, carrier.FeatureSignature,
	carrier.FeatureInsurance, carrier.FeatureSaturday, carrier.FeaturePackaging, carrier.FeatureBilling,
	carrier.Feature300DPI, carrier.FeatureReturn, carrier.FeatureCustoms, carrier.FeatureDDP,
	carrier.FeatureITN, carrier.FeatureMerchantID,
}

// Limits implements [carrier.Describer].
func (a *Adapter) Limits(s carrier.Shipment) carrier.Limits {
	l := carrier.Limits{
		Currency:       a.cfg.Currency,
		Services:       services,
		MaxWeight:      150 * carrier.Pound,
		MaxSide:        119 * carrier.Inch,
		MaxGirthInches: 165,
		InchDecimals:   inchDecimals,
		Address:        addressLimits,
		Network:        carrier.Courier,
		Features:       features,
		Formats:        limits.AllFormats,
		LabelSizes:     []string{"4x6", "letter"},
		Packaging:      packaging,
		Customs:        carrier.CustomsLimits{Items: 99, TaxIDs: 3, Description: 450, InvoiceNo: 30},
	}
	if s.Service == "FEDEX_GROUND" || s.Service == homeDelivery {
		l.Features = groundFeatures
	}
	if s.Customs != nil && s.ShipFrom.Country != s.ShipTo.Country {
		l.Services = append([]string{"FEDEX_GROUND"}, internationalServices...) // Ground connects the US and Canada
	}
	return l
}

// Check implements [carrier.Carrier].
func (a *Adapter) Check(s carrier.Shipment) []carrier.FieldError { return limits.Check(a.Limits(s), s) }
