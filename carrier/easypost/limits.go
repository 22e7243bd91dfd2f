package easypost

import (
	"regexp"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
)

var servicePattern = regexp.MustCompile(`^[A-Za-z0-9_]{1,64}$`)

// commonServices lists, by the start of a carrier's name, the services in recordings of EasyPost's rates.
var commonServices = map[string][]string{
	"USPS":  {"GroundAdvantage", "Priority", "Express", "MediaMail", "LibraryMail"},
	"UPS":   {"Ground", "3DaySelect", "2ndDayAir", "2ndDayAirAM", "NextDayAirSaver", "NextDayAir", "NextDayAirEarlyAM"},
	"FedEx": {"FEDEX_GROUND", "SMART_POST", "FEDEX_2_DAY_AM", "STANDARD_OVERNIGHT", "PRIORITY_OVERNIGHT"},
}

var postalFeatures = limits.Without(features, carrier.FeatureBilling, carrier.FeatureAlcohol)

var features = []carrier.Feature{
	carrier.FeatureReferences, carrier.FeatureResidential, carrier.FeatureShipDate, carrier.FeatureSignature,
	carrier.FeatureInsurance, carrier.FeatureSaturday, carrier.FeaturePackaging, carrier.FeatureBilling,
	carrier.FeatureReturn, carrier.FeatureCustoms, carrier.FeatureDDP, carrier.FeatureAbandon,
	carrier.FeatureITN, carrier.FeatureMerchantID, carrier.FeatureProductIDs,
	carrier.FeatureDangerousGoods, carrier.FeatureDryIce, carrier.FeatureAlcohol, carrier.FeatureReturnAddress,
}

// Limits implements [carrier.Describer].
func (a *Adapter) Limits(s carrier.Shipment) carrier.Limits {
	l := limits.Aggregator(a.cfg.Carrier + "_" + s.Service)
	l.Currency, l.Services, l.ServicePattern = a.cfg.Currency, a.cfg.Services, servicePattern
	l.Features, l.LabelSizes, l.Address.Email = features, []string{"4x6", "letter"}, 50
	l.QuotesByPostalCode = true
	l.Goods = limits.EasyPost.Goods(a.company(), s)
	l.NeedsLabelSize = true // EasyPost's defaults are letter size for PDF, and 4 by 5 inches for ZPL.
	for prefix, services := range commonServices {
		if len(l.Services) == 0 && strings.HasPrefix(a.cfg.Carrier, prefix) {
			l.CommonServices = services
		}
	}
	if l.Network == carrier.Postal {
		l.Features = postalFeatures
		if s.ShipFrom.Country != s.ShipTo.Country { // USPS collects returns only in the US
			l.Features = limits.Without(l.Features, carrier.FeatureReturn)
		}
	}
	if _, known := hazmat[a.company()]; !known {
		l.Features = limits.Without(l.Features, carrier.FeatureDangerousGoods, carrier.FeatureDryIce, carrier.FeatureAlcohol)
	}
	l.Address.NeedsPhone = l.Network == carrier.Courier && geo.CourierCountry(s.ShipFrom) != geo.CourierCountry(s.ShipTo)
	// An order needs a declaration for each piece, and a shipment has only one for all.
	if s.Customs == nil && !geo.NeedsCustoms(s, l.Network) {
		l.MaxPieces = carrier.MaxPieces
	}
	return l
}

// Check implements [carrier.Carrier].
func (a *Adapter) Check(s carrier.Shipment) []carrier.FieldError {
	p := limits.EasyPost.Check(a.company(), a.Limits(s), s)
	p.NotWithPieces(s, s.Return, "/return")
	p.EachParcel(s, func(p *limits.Problems, parcel carrier.Shipment) {
		p.NotWithPieces(s, parcel.InsuredValue != nil, "/insured_value") // The purchase of an order takes no insurance.
	})
	p.Places(limits.EasyPost, a.cfg.Carrier+"_"+s.Service, s)
	return p
}
