package shipengine

import (
	"regexp"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
)

var (
	servicePattern = regexp.MustCompile(`^[a-z0-9][a-z0-9_-]{0,63}$`)
	packagePattern = regexp.MustCompile(`^(?i)([a-z0-9]+(_[a-z0-9]+)*)?$`)

	// withoutPNG matches the services of carriers that the specification lists for ZPL but not for PNG.
	withoutPNG = regexp.MustCompile(`^(access_worldwide|apc|asendia|dhl|dpd|firstmile|imex|newgistics|ontrac|rr_donnelley)_`)
)

const (
	maxEmail       = 80 // the longest that FedEx takes
	maxPackageCode = 50
)

// Only UPS, FedEx and DHL Express support delivered_duty_paid.
var postalFeatures = limits.Without(features, carrier.FeatureBilling, carrier.FeatureDDP, carrier.FeatureAlcohol)

var features = []carrier.Feature{
	carrier.FeatureReferences, carrier.FeatureResidential, carrier.FeatureShipDate, carrier.FeatureSignature,
	carrier.FeatureInsurance, carrier.FeatureSaturday, carrier.FeaturePackaging, carrier.FeatureBilling,
	carrier.FeatureReturn, carrier.FeatureCustoms, carrier.FeatureDDP, carrier.FeatureAbandon,
	carrier.FeatureMerchantID,
	carrier.FeatureDangerousGoods, carrier.FeatureDryIce, carrier.FeatureAlcohol, carrier.FeatureReturnAddress,
}

// companyOf returns the carrier's name that starts the service code, or "" for a quote without a service.
func companyOf(s carrier.Shipment) string {
	company, _, _ := strings.Cut(s.Service, "_")
	return company
}

// Limits implements [carrier.Describer].
func (a *Adapter) Limits(s carrier.Shipment) carrier.Limits {
	l := limits.Aggregator(s.Service)
	l.Currency, l.Services, l.ServicePattern = a.cfg.Currency, a.cfg.Services, servicePattern
	l.Features, l.LabelSizes = features, []string{"4x6", "a6", "a4", "letter"}
	l.Address.Email, l.Address.NeedsPhone = maxEmail, l.Network == carrier.Courier && geo.CourierCountry(s.ShipFrom) != geo.CourierCountry(s.ShipTo)
	l.Goods = limits.ShipEngine.Goods(companyOf(s), s)
	if l.MaxPieces = carrier.MaxPieces; l.Network == carrier.Postal {
		l.Features, l.MaxPieces, l.MaxReference = postalFeatures, 0, limits.MaxAnyReference
	}
	if s.ShipFrom.Country != s.ShipTo.Country {
		l.Features = limits.Without(l.Features, carrier.FeatureReturn)
	}
	if withoutPNG.MatchString(s.Service) {
		l.Formats = []carrier.Format{carrier.PDF, carrier.ZPL}
	}
	return l
}

// Check implements [carrier.Carrier].
func (a *Adapter) Check(s carrier.Shipment) []carrier.FieldError {
	p := limits.ShipEngine.Check(companyOf(s), a.Limits(s), s)
	p.Unless(limits.Specified, packagePattern.MatchString(s.Packaging) && len(s.Packaging) <= maxPackageCode, "/packaging",
		"must be one of the carrier's packaging codes, such as small_flat_rate_box")
	// ShipEngine silently replaces a carrier's packaging in a multi-package shipment.
	p.NotWithPieces(s, s.Packaging != "" && !strings.EqualFold(s.Packaging, "package"), "/packaging")
	p.Places(limits.ShipEngine, s.Service, s)
	return p
}
