package ups

import (
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/servicename"
)

const (
	standard    = "11"
	earlyAir    = "14"
	groundSaver = "93"

	// groundSaverLight is Ground Saver below one pound. It is weighed in tenths of an ounce.
	groundSaverLight = "92"
	maxLightWeight   = 159 * carrier.Ounce / 10
)

func isGroundSaver(service string) bool { return service == groundSaver || service == groundSaverLight }

var (
	// services are the codes that every account offers. [servicename.UPS] has their names.
	services       = []string{"01", "02", "03", "07", "08", standard, "12", "13", earlyAir, "54", "59", "65", "74", groundSaverLight, groundSaver}
	exportServices = []string{"07", "08", standard, "54", "65"}
	outboundOnly   = []string{"13", "59", "82", "83", "84", "85", "86", "C6", "C7", "C8"}

	// packaging is Letter, Tube, Pak, Express Box, the 25 kg and 10 kg boxes, and three sizes of Express Box.
	packaging       = []string{"01", "03", "04", "21", "24", "25", "2a", "2b", "2c"}
	returnPackaging = limits.Without(packaging, "24", "25")

	statesNeeded = []string{"US", "CA", "IE", "VN"}
)

var features = []carrier.Feature{
	carrier.FeatureReferences, carrier.FeatureResidential, carrier.FeatureShipDate, carrier.FeatureSignature,
	carrier.FeatureInsurance, carrier.FeatureSaturday, carrier.FeaturePackaging, carrier.FeatureBilling,
	carrier.FeatureReturn, carrier.FeatureCustoms, carrier.FeatureDDP, carrier.FeatureITN,
	carrier.FeatureMerchantID, carrier.FeatureProductIDs,
	carrier.FeatureDangerousGoods, carrier.FeatureDryIce, carrier.FeatureReturnAddress,
}

// Limits implements [carrier.Describer].
func (a *Adapter) Limits(s carrier.Shipment) carrier.Limits {
	r := routeOf(withTerritories(s))
	l := carrier.Limits{
		Currency:       a.cfg.Currency,
		Services:       a.services(s),
		ServiceNames:   servicename.UPS,
		MaxWeight:      150 * carrier.Pound,
		MaxSide:        108 * carrier.Inch,
		MaxGirthInches: 165,
		MaxPieces:      maxPieces(s),
		MaxReference:   limits.MaxUPSReference,
		Address: carrier.AddressLimits{
			Name: maxLine, Company: maxLine, Street: maxLine, StreetLines: 3, City: 30, State: 5, PostalCode: 10, Phone: maxPhone,
			StateIn: statesNeeded, DigitsOnly: true, NeedsPhone: r.crossesBorder() || s.Customs != nil || s.Service == earlyAir,
		},
		Network:    carrier.Courier,
		Features:   features,
		Formats:    limits.AllFormats,
		LabelSizes: limits.Only4x6,
		Packaging:  packaging,
		Goods:      limits.Direct.Goods("ups", s),
		Customs:    carrier.CustomsLimits{Items: 100, TaxIDs: 3, Description: 3 * maxLine, InvoiceNo: 35},

		QuotesByPostalCode: true,
	}
	if s.Service == groundSaverLight {
		l.MaxWeight = maxLightWeight
	}
	if isGroundSaver(s.Service) || slices.Contains(a.cfg.ExtraServices.Codes(), s.Service) && !slices.Contains(services, s.Service) {
		l.Network = "" // The post may deliver it, also to a PO box.
	}
	if r.from != "" && r.to == "" {
		// Only default_ship_from is checked without a recipient. A missing county must not prevent start-up.
		l.Address.StateIn = limits.NorthAmerica
	}
	if s.Customs != nil {
		l.Address.Email = maxEmail // UPS collects duties by email, so an unusable address needs the fallback.
		l.Customs.WeightsOptional = s.Customs.ExportFiling.ITN == ""
	}
	if s.Return {
		l.Features, l.Packaging = limits.Without(features, carrier.FeatureSignature, carrier.FeatureSaturday, carrier.FeatureITN), returnPackaging
	}
	if r.from != "" && s.ShipFrom.Country != "US" {
		l.Features = limits.Without(l.Features, carrier.FeatureITN)
	}
	if geo.NeedsCustoms(s, carrier.Courier) && !r.billsDuties() {
		l.Features = limits.Without(l.Features, carrier.FeatureDDP)
	}
	if r.from != "" && isMetric(accountHolder(s)) {
		l.MaxSide = maxLengthCM * carrier.Centimetre
	}
	return l
}

// services returns the codes that may be ordered. The account's extra services apply to every route.
func (a *Adapter) services(s carrier.Shipment) []string {
	offered := services
	switch from, to := s.ShipFrom.Country, s.ShipTo.Country; {
	case from == "US" && to != "US" && geo.IsCountry(to):
		offered = exportServices
	case from != "US" && geo.IsCountry(from):
		offered = limits.Without(services, groundSaver, groundSaverLight)
	}
	if len(a.cfg.ExtraServices.Codes()) > 0 {
		offered = slices.Compact(slices.Sorted(slices.Values(slices.Concat(offered, a.cfg.ExtraServices.Codes()))))
	}
	if s.Return {
		return limits.Without(offered, outboundOnly...)
	}
	return offered
}
