package fedex

import (
	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/units"
)

// groundEconomy keeps the code of its former name, SmartPost.
const groundEconomy = "SMART_POST"

var economyFeatures = limits.Without(groundFeatures, carrier.FeatureSignature, carrier.FeatureInsurance)

func limitEconomy(l *carrier.Limits) {
	l.Features = economyFeatures
	l.MaxWeight, l.MaxGirthInches, l.MaxPieces = 70*carrier.Pound, 130, 0
	l.Address.StreetLines, l.Address.SpareLines = 2, 0 // Its labels print only 30 characters of a line, so wrapping could hide text.
	l.Network = ""                                     // The post may deliver it, also to a PO box.
}

func (a *Adapter) checkEconomy(s carrier.Shipment) (p limits.Problems) {
	if s.Service == groundEconomy {
		p.Unless(limits.Unsupported, a.cfg.GroundEconomyHub != "", "/service", "needs the account's option ground_economy_hub in carriers.yaml")
		p.Unless(limits.Specified, geo.InContiguousStates(s.ShipFrom) && geo.InStates(s.ShipTo), "/service", "is offered only from the 48 contiguous states to the 50 states")
	}
	return p
}

// economyDetail names the hub and the postal class. The class depends on the weight as it is sent, after rounding.
func (a *Adapter) economyDetail(s carrier.Shipment) object {
	switch hub := a.cfg.GroundEconomyHub; {
	case s.Service != groundEconomy:
		return nil
	case s.Return:
		return object{"hubId": hub, "indicia": "PARCEL_RETURN"}
	case units.Pound.Steps(s.Measures().Weight, poundDecimals) < units.Pound.Steps(carrier.Pound, poundDecimals):
		return object{"hubId": hub, "indicia": "PRESORTED_STANDARD", "ancillaryEndorsement": "ADDRESS_CORRECTION"}
	default:
		return object{"hubId": hub, "indicia": "PARCEL_SELECT"}
	}
}
