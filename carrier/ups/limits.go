package ups

import (
	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
)

var (
	// services are Next Day Air, 2nd Day Air, Ground, Worldwide Express, Worldwide Expedited, Standard,
	// 3 Day Select, Next Day Air Saver, Next Day Air Early, Express Plus, 2nd Day Air A.M. and Saver.
	services       = []string{"01", "02", "03", "07", "08", "11", "12", "13", "14", "54", "59", "65"}
	exportServices = []string{"07", "08", "11", "54", "65"}

	// packaging is Letter, Tube, Pak, Express Box, the 25 kg and 10 kg boxes, and three sizes of Express Box.
	packaging = []string{"01", "03", "04", "21", "24", "25", "2a", "2b", "2c"}
)

var features = []carrier.Feature{
	carrier.FeatureReferences, carrier.FeatureResidential, carrier.FeatureShipDate, carrier.FeatureSignature,
	carrier.FeatureInsurance, carrier.FeatureSaturday, carrier.FeaturePackaging, carrier.FeatureBilling,
	carrier.FeatureReturn, carrier.FeatureCustoms, carrier.FeatureDDP, carrier.FeatureITN,
	carrier.FeatureMerchantID, carrier.FeatureProductIDs,
}

// Limits implements [carrier.Describer].
func (a *Adapter) Limits(s carrier.Shipment) carrier.Limits {
	l := carrier.Limits{
		Currency:       a.cfg.Currency,
		Services:       services,
		MaxWeight:      150 * carrier.Pound,
		MaxSide:        108 * carrier.Inch,
		MaxGirthInches: 165,
		Address: carrier.AddressLimits{
			Name: maxLine, Company: maxLine, Street: maxLine, City: 30, State: 5, PostalCode: 10, Phone: maxPhone,
			StateIn: limits.NorthAmerica, DigitsOnly: true, NeedsPhone: crossesBorder(s) || s.Service == "14",
		},
		Network:    carrier.Courier,
		Features:   features,
		Formats:    limits.AllFormats,
		LabelSizes: limits.Only4x6,
		Packaging:  packaging,
		Customs:    carrier.CustomsLimits{Items: 50, TaxIDs: 3, Description: 3 * maxLine, InvoiceNo: 35},
	}
	if s.ShipFrom.Country == "US" && s.ShipTo.Country != "US" && geo.IsCountry(s.ShipTo.Country) {
		l.Services = exportServices
	}
	if s.Return {
		l.Features = limits.Without(features, carrier.FeatureSignature)
	}
	return l
}

func crossesBorder(s carrier.Shipment) bool {
	return s.ShipTo.Country != "" && geo.CourierCountry(s.ShipFrom) != geo.CourierCountry(s.ShipTo)
}

// Check implements [carrier.Carrier].
func (a *Adapter) Check(s carrier.Shipment) []carrier.FieldError {
	p := limits.Check(a.Limits(s), s)
	territory := s.ShipFrom.Country == s.ShipTo.Country && crossesBorder(s)
	p.Unless(!territory || s.Customs != nil, "/customs", "is required: UPS needs an invoice to and from US territories")
	p.Unless(s.Billing == nil || accountPattern.MatchString(s.Billing.Account), "/billing/account", "must be a UPS account number of six characters")
	return p
}
