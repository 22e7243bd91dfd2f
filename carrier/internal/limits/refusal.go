package limits

import (
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
)

// This file decides whether a service carries goods on a route. A reason for refusing the goods is "" if they are carried.

// verdict is such a reason, and its rule.
type verdict struct {
	rule   carrier.Rule
	reason string
}

const (
	needsContiguous = "ship_from, ship_to and any return_address must be in the 48 contiguous states"
	routeMayFly     = "must not travel by air, so " + needsContiguous
	notByGround     = "must not travel by air, and this is not a ground service that accepts it"
)

// Goods returns what the shipment's service may carry on its route. Without a service, it returns what any of the
// company's services may carry. The company is usps, ups or fedex, or empty if it may be any of them.
func (seller Seller) Goods(company string, s carrier.Shipment) []string {
	if !s.DeclaresGoods() {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(allGoods), func(goods string) bool { return seller.refusal(company, goods, s).reason != "" })
}

// refusal decides for the shipment's service, and names the company's services that would carry the goods instead.
func (seller Seller) refusal(company, goods string, s carrier.Shipment) verdict {
	if reason := routeRefusal(goods, s); reason != "" {
		return verdict{Forbidden, reason}
	}
	if seller != Direct && goods == string(carrier.AlcoholToLicensee) {
		return verdict{Forbidden, "cannot be licensee at a reseller, which has no field for the kind of recipient; use a direct FedEx account"}
	}
	reason := carriage{}.refusal(seller, goods, s) // A service that is not listed carries nothing.
	var accepting []string
	for _, c := range carriages {
		if company != "" && company != c.company {
			continue
		}
		refused := c.refusal(seller, goods, s)
		for _, codes := range c.codes {
			if codes[seller] == s.Service {
				reason = refused
			}
			if codes[seller] != "" && refused == "" {
				accepting = append(accepting, codes[seller])
			}
		}
	}
	looseAtCourier := goods == string(carrier.LithiumGroundOnly) && company != "" && company != "usps"
	switch {
	case looseAtCourier && s.Service != "" && reason == notByGround:
		reason += "; use USPS Ground Advantage for loose batteries"
	case looseAtCourier:
		return verdict{Forbidden | Recent, "includes loose batteries, which this carrier is not known to accept without a dangerous goods contract; use USPS Ground Advantage"}
	case s.Service == "" && len(accepting) == 0:
		reason = "is not accepted by any of this account's services on this route"
	case s.Service == "" || reason == "":
		reason = ""
	case len(accepting) > 0:
		reason += "; these services accept it on this route: " + strings.Join(accepting, ", ")
	}
	return verdict{Forbidden, reason}
}

// routeRefusal applies the rules that hold for all services.
func routeRefusal(goods string, s carrier.Shipment) string {
	switch {
	case !geo.InStates(s.ShipFrom) || s.ShipTo.Country != "US":
		return "is offered only for domestic US parcels that start in the 50 states"
	case carrier.DangerousGoods(goods).GroundOnly() && !contiguous(s):
		return routeMayFly
	}
	return ""
}

func (c carriage) refusal(seller Seller, goods string, s carrier.Shipment) string {
	flies := slices.Contains(c.air, goods)
	listed := flies || slices.Contains(c.surface, goods)
	switch {
	case !listed && carrier.DangerousGoods(goods).GroundOnly():
		return notByGround
	case !listed:
		return "is not accepted by this service"
	case slices.Contains(c.lacking[seller], goods):
		return "cannot be declared for this service through this reseller, but can at a direct account"
	case s.Return && !slices.Contains(c.returns, goods):
		return "is not accepted on a return by this service"
	case (s.Return || !flies) && !contiguous(s):
		return "travels only by ground with this service, so " + needsContiguous
	case !geo.InStates(s.ShipTo) && (seller != Direct || !slices.Contains(c.overseas, goods)):
		return "is not accepted by this service outside the 50 states"
	case c.limitsDryIce && goods == dryIce[0] && s.DryIce > maxUPSDryIce:
		return "is more than this service accepts; by air, UPS takes at most 5.5 lb (2.5 kg)"
	}
	return ""
}

// contiguous includes the return address, because an undeliverable parcel travels there.
func contiguous(s carrier.Shipment) bool {
	return geo.InContiguousStates(s.ShipFrom) && geo.InContiguousStates(s.ShipTo) && (s.ReturnAddress == nil || geo.InContiguousStates(*s.ReturnAddress))
}

// ConnectorGoods is [Seller.Goods] for a carrier of which only the ground services are known.
func ConnectorGoods(groundServices []string, s carrier.Shipment) []string {
	byGround := slices.Contains(groundServices, s.Service) || s.Service == "" && len(groundServices) > 0
	if groundRefusal(byGround, s) == "" {
		return allGoods
	}
	return airworthy
}

// groundRefusal decides for ground-only goods at a connector.
func groundRefusal(byGround bool, s carrier.Shipment) string {
	switch {
	case s.ShipFrom.Country != s.ShipTo.Country:
		return "must not travel by air, so ship_from and ship_to must be in the same country"
	case s.ShipTo.Country == "US" && !contiguous(s):
		return routeMayFly
	case !byGround:
		return notByGround
	}
	return ""
}
