package fedex

import (
	"net/http"
	"slices"

	"waybill/carrier/sim/simserver/internal/tariff"
	"waybill/carrier/sim/simserver/internal/wire"
)

func (s *server) rates(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	body, err := wire.ReadValue(w, r)
	if err != nil {
		refuseInvalid(w, r, "body", err.Error())
		return
	}
	v := newView(body, "recipient")
	if field, message := check(v, sharedRules, quoteRules); field != "" {
		refuseInvalid(w, r, field, message)
		return
	}
	offered := []string{v.service}
	if v.service == "" {
		offered = slices.DeleteFunc(v.usualServices(), func(service string) bool { return !v.offers(service) })
	}
	var items []lineItem
	for _, p := range v.Get("requestedPackageLineItems").Array() {
		items = append(items, lineItem{Weight: weight{p.Get("weight.units").Str, p.Get("weight.value").Float()}, GroupPackageCount: p.Get("groupPackageCount").Int()})
	}
	reply(w, r, wire.Object{"rateReplyDetails": tariff.Quotes(offered, weights(items), s.rate)})
}

func (s *server) rate(service string, cents int64) wire.Object {
	detail := wire.Object{"currency": s.Currency}
	arrival := s.Now().AddDate(0, 0, tariff.TransitDays(service)).Format("2006-01-02T15:04:05")
	return wire.Object{
		"serviceType": service, "commit": wire.Object{"dateDetail": wire.Object{"dayFormat": arrival}},
		"ratedShipmentDetails": []wire.Object{
			{"rateType": "LIST", "totalNetCharge": wire.Amount(cents * 5 / 4), "shipmentRateDetail": detail},
			{"rateType": "ACCOUNT", "totalNetCharge": wire.Amount(cents), "shipmentRateDetail": detail},
		},
	}
}
