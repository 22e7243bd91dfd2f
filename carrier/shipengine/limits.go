package shipengine

import (
	"regexp"

	"waybill/carrier"
	"waybill/carrier/internal/limits"
)

var servicePattern = regexp.MustCompile(`^[a-z0-9_]{1,64}$`)

var postalFeatures = limits.Without(features, carrier.FeatureBilling)

var features = []carrier.Feature{
	carrier.FeatureReferences, carrier.FeatureResidential, carrier.FeatureShipDate, carrier.FeatureSignature,
	carrier.FeatureInsurance, carrier.FeatureSaturday, carrier.FeaturePackaging, carrier.FeatureBilling,
	carrier.FeatureReturn, carrier.FeatureCustoms, carrier.FeatureDDP, carrier.FeatureAbandon,
	carrier.FeatureMerchantID,
}

// Limits implements [carrier.Describer].
func (a *Adapter) Limits(s carrier.Shipment) carrier.Limits {
	l := limits.Aggregator(s.Service)
	l.Currency, l.Services, l.ServicePattern = a.cfg.Currency, a.cfg.Services, servicePattern
	l.Features, l.LabelSizes = features, []string{"4x6", "a6", "a4", "letter"}
	if l.Network == carrier.Postal {
		l.Features = postalFeatures
	}
	return l
}

// Check implements [carrier.Carrier].
func (a *Adapter) Check(s carrier.Shipment) []carrier.FieldError { return limits.Check(a.Limits(s), s) }
