package limits

import "waybill/carrier"

// goods checks the declaration of dangerous goods, dry ice or alcohol. Refusal decides for the service and route.
func (p *Problems) goods(l *carrier.Limits, s *carrier.Shipment, refusal func(goods string) verdict) {
	const alone = "is a second declaration, but a parcel can have only one of dangerous_goods, dry_ice and alcohol; ship the goods separately"
	if g := s.DangerousGoods; g != "" {
		p.oneOf(Malformed, "/dangerous_goods", string(g), dangerous...)
		p.carried(l, s, carrier.FeatureDangerousGoods, refusal(string(g)))
	}
	if s.DryIce != 0 {
		p.Unless(Malformed, s.DryIce > 0 && s.DryIce <= s.Measures().Weight, "/dry_ice", "must be above 0 and at most the weight of the parcel")
		p.Unless(Forbidden, s.DangerousGoods == "", "/dry_ice", alone)
		p.carried(l, s, carrier.FeatureDryIce, refusal(dryIce[0]))
		p.NotWithPieces(*s, true, "/dry_ice")
		p.Unless(Specified, l.Network != carrier.Courier || s.Packaging == "", "/dry_ice", "needs your own packaging; omit packaging")
	}
	if s.Alcohol != "" {
		p.oneOf(Malformed, "/alcohol", string(s.Alcohol), alcohol...)
		p.Unless(Forbidden, s.DangerousGoods == "" && s.DryIce == 0, "/alcohol", alone)
		p.carried(l, s, carrier.FeatureAlcohol, refusal(string(s.Alcohol)))
		adult := s.Signature == carrier.SignatureAdult
		p.Unless(Forbidden, adult || s.Alcohol != carrier.AlcoholToConsumer, "/alcohol", "needs an adult's signature; set signature to adult")
		// FedEx, the one courier that takes alcohol for licensees, adds an adult's signature if the order names none.
		p.Unless(Forbidden|Recent, adult || s.Signature == "" || l.Network != carrier.Courier, "/alcohol", "needs an adult's signature, also for a licensee; set signature to adult")
	}
}

// carried records a problem unless the account offers the feature and the verdict allows the goods.
func (p *Problems) carried(l *carrier.Limits, s *carrier.Shipment, f carrier.Feature, v verdict) {
	pointer := "/" + string(f)
	p.Unless(Forbidden, l.Offers(f), pointer, "cannot be declared through this account; choose another account")
	p.Unless(v.rule, v.reason == "", pointer, v.reason)
	p.Unless(Specified, l.Network != carrier.Postal || s.Signature != carrier.SignatureAdult, pointer, "cannot be combined with an adult's signature at USPS; set signature to standard")
}
