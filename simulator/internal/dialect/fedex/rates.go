package fedex

import (
	"net/http"
	"slices"

	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

func (s *server) rates(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	body, err := wire.ReadValue(w, r)
	if err != nil {
		refuseInvalid(w, r, "body", err.Error())
		return
	}
	v := newView(body, "recipient")
	if field, message := check(v, sharedRules, serviceRules, quoteRules); field != "" {
		refuseInvalid(w, r, field, message)
		return
	}
	if refusesQuote(w, r, v) {
		return
	}
	offered := []string{v.service}
	if v.service == "" {
		offered = slices.DeleteFunc(v.usualServices(), func(service string) bool { return !v.offers(service) })
	}
	offered = slices.DeleteFunc(offered, v.needsHomeDelivery)
	var items []lineItem
	for _, p := range v.Get("requestedPackageLineItems").Array() {
		items = append(items, lineItem{Weight: weight{p.Get("weight.units").Str, p.Get("weight.value").Float()}, GroupPackageCount: p.Get("groupPackageCount").Int()})
	}
	rate := func(service string, cents int64) wire.Object { return s.rate(v, service, cents) }
	reply(w, r, wire.Object{"rateReplyDetails": tariff.Quotes(offered, weights(items), rate)})
}

// transitTime spells the service's days in transit as FedEx does.
func transitTime(service string) string {
	names := []string{"ONE_DAY", "TWO_DAYS", "THREE_DAYS", "FOUR_DAYS", "FIVE_DAYS", "SIX_DAYS", "SEVEN_DAYS"}
	return names[min(tariff.TransitDays(service), len(names))-1]
}

func (s *server) rate(v view, service string, cents int64) wire.Object {
	rated := func(rateType string, cents int64) wire.Object {
		detail, tax := wire.Object{"currency": s.Currency}, tax(cents, v.from, v.to)
		if tax > 0 {
			detail["taxes"] = []wire.Object{{"amount": wire.Amount(tax)}}
		}
		return wire.Object{
			"rateType": rateType, "totalNetFedExCharge": wire.Amount(cents), "totalNetCharge": wire.Amount(cents + tax), "shipmentRateDetail": detail,
		}
	}
	arrival := tariff.Arrival(service, s.Now()).Format("2006-01-02T15:04:05")
	return wire.Object{
		"serviceType": service, "commit": wire.Object{"dateDetail": wire.Object{"dayFormat": arrival}},
		"operationalDetail":    wire.Object{"transitTime": transitTime(service)},
		"ratedShipmentDetails": []wire.Object{rated("LIST", cents*5/4), rated("ACCOUNT", cents)},
	}
}
