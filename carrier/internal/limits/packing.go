package limits

import (
	"regexp"
	"slices"

	"waybill/carrier"
)

const (
	// maxGroundOnlyWeight is the gross weight at which the exceptions for limited quantities and small batteries end.
	maxGroundOnlyWeight = 30 * carrier.Kilogram

	// MaxOneRateWeight is the limit of FedEx One Rate packaging other than the envelope.
	MaxOneRateWeight         = 50 * carrier.Pound
	maxOneRateEnvelopeWeight = 10 * carrier.Pound
)

// These patterns match the packaging codes of every seller.
var (
	softPackagingByCompany = map[string]*regexp.Regexp{
		"usps":  regexp.MustCompile(`(?i)envelope|soft_?pack|^(card|letter|flat)$`),
		"ups":   regexp.MustCompile(`(?i)^(01|04|pak|ups_?letter|ups_express_pak)$`),
		"fedex": regexp.MustCompile(`(?i)^fedex_?(envelope|pak)`),
	}
	oneRatePackaging = regexp.MustCompile(`(?i)^fedex_\w+_one_?rate$`)
	oneRateEnvelope  = regexp.MustCompile(`(?i)^fedex_envelope_one_?rate$`)
)

// installed lists the batteries that may lawfully travel in a bag or an envelope.
var installed = []carrier.DangerousGoods{carrier.LithiumUnmarked, carrier.LithiumIonInEquipment, carrier.LithiumMetalInEquipment}

// packing checks that the goods, the packaging and the weight of each piece suit each other.
// The company is empty if it is not known, as for a connector, whose packaging codes are its own.
func (p *Problems) packing(company string, l *carrier.Limits, s *carrier.Shipment) {
	atMost := func(rule carrier.Rule, limit int64, detail string) {
		p.EachParcel(*s, func(p *Problems, parcel carrier.Shipment) {
			p.Unless(rule|Recent, parcel.Measures().Weight <= limit || l.MaxWeight < limit, "/weight_g", detail) // The lowest limit is reported.
		})
	}
	switch {
	case oneRateEnvelope.MatchString(s.Packaging):
		atMost(Specified, maxOneRateEnvelopeWeight, "must be at most 4535 grams (10 lb) in a One Rate envelope; use a pak or a box")
	case oneRatePackaging.MatchString(s.Packaging):
		atMost(Specified, MaxOneRateWeight, "must be at most 22679 grams (50 lb) in One Rate packaging")
	case s.DangerousGoods.GroundOnly():
		atMost(Forbidden, maxGroundOnlyWeight, "must be at most 30 kg (66 lb) with goods that must not travel by air; divide the goods among lighter parcels")
	}
	needsBox := s.DryIce != 0 || s.DangerousGoods != "" && !slices.Contains(installed, s.DangerousGoods)
	if soft, known := softPackagingByCompany[company]; known && needsBox {
		p.Unless(Forbidden|Recent, !soft.MatchString(s.Packaging), "/packaging",
			"is not rigid, but these goods need rigid outer packaging; use your own box, and omit packaging")
	}
}
