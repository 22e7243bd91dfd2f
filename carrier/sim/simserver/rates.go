package simserver

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/tidwall/gjson"
)

// object is a JSON object of a response.
type object = map[string]any

// routeRates serves quotes, at the prices that purchases are charged. EasyPost quotes with every shipment.
func (s *Server) routeRates() {
	s.mux.HandleFunc("POST /rates", s.authenticated(s.quoting(s.referenceRates)))
	s.mux.HandleFunc("POST /usps/shipments/v3/options/search", s.uspsBearer(s.quoting(uspsRates)))
	s.mux.HandleFunc("POST /fedex/rate/v1/rates/quotes", s.fedexBearer(s.quoting(s.fedexRates)))
	s.mux.HandleFunc("POST /shipengine/v1/rates", s.shipengineKey(s.quoting(s.shipengineRates)))
	s.mux.HandleFunc("POST /easyship/2023-01/rates", s.easyshipToken(s.quoting(s.easyshipRates)))
}

func (s *Server) quoting(rates func(body gjson.Result) object) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		s.pause(s.faults.latency())
		body, err := readValue(w, r)
		if err != nil {
			refuse(w, http.StatusBadRequest, "invalid_request", "The body is not JSON.")
			return
		}
		reply(w, http.StatusOK, rates(gjson.ParseBytes(body)))
	}
}

// quotes prices each service and writes it in a dialect's form.
func quotes(services []string, weightG int64, write func(service string, cents int64) object) []object {
	var rates []object
	for _, service := range services {
		rates = append(rates, write(service, order{Service: service, WeightG: weightG}.price()))
	}
	return rates
}

func transitDays(service string) int {
	return cmp.Or(map[string]int{"express": 2, "overnight": 1}[cmp.Or(speeds[service], service)], 4)
}

func (s *Server) referenceRates(body gjson.Result) object {
	return object{"rates": quotes(slices.Sorted(maps.Keys(tariffs)), body.Get("weight_g").Int(), func(service string, cents int64) object {
		return object{"service": service, "cost_cents": cents, "currency": s.cfg.Currency, "delivery_days": transitDays(service)}
	})}
}

// uspsRates lists cheaper flat rates beside the parcel's own, as USPS does.
func uspsRates(body gjson.Result) object {
	route := "label"
	if body.Get("destinationCountryCode").Exists() {
		route = uspsAbroad
	}
	classes := slices.DeleteFunc(slices.Sorted(maps.Keys(uspsClasses)), func(class string) bool { return uspsClasses[class] != route })
	options := quotes(classes, grams(body.Get("packageDescription.weight").Float(), poundG), func(class string, cents int64) object {
		var variants []object
		for i, indicator := range []string{"SP", "FE", "FA", "FP", "FS", "FB", "PL"} {
			variant := object{
				"totalPrice": amount(cents - int64(min(i, 1))*100),
				"rates":      []object{{"mailClass": class, "rateIndicator": indicator, "destinationEntryFacilityType": "NONE"}},
			}
			if route != uspsAbroad {
				variant["commitment"] = object{"name": fmt.Sprint(transitDays(class), " Days")}
			}
			variants = append(variants, variant)
		}
		return object{"mailClass": class, "rateOptions": variants}
	})
	return object{"pricingOptions": []object{{"shippingOptions": options}}}
}

func (s *Server) fedexRates(body gjson.Result) object {
	shipment := body.Get("requestedShipment")
	services := slices.Sorted(maps.Keys(fedexServices))
	if !shipment.Get("customsClearanceDetail").Exists() {
		services = slices.DeleteFunc(services, func(service string) bool { return strings.Contains(service, "INTERNATIONAL") })
	}
	weightG := grams(shipment.Get("requestedPackageLineItems.0.weight.value").Float(), poundG)
	return object{"output": object{"rateReplyDetails": quotes(services, weightG, func(service string, cents int64) object {
		detail := object{"currency": s.cfg.Currency}
		arrival := s.cfg.Now().AddDate(0, 0, transitDays(service)).Format("2006-01-02T15:04:05")
		return object{
			"serviceType": service, "commit": object{"dateDetail": object{"dayFormat": arrival}},
			"ratedShipmentDetails": []object{
				{"rateType": "LIST", "totalNetCharge": amount(cents * 5 / 4), "shipmentRateDetail": detail},
				{"rateType": "ACCOUNT", "totalNetCharge": amount(cents), "shipmentRateDetail": detail},
			},
		}
	})}}
}

func (s *Server) shipengineRates(body gjson.Result) object {
	weight := body.Get("shipment.packages.0.weight")
	money := func(cents int64) shipengineMoney {
		return shipengineMoney{strings.ToLower(s.cfg.Currency), amount(cents)}
	}
	weightG := grams(weight.Get("value").Float(), shipengineWeights[weight.Get("unit").Str])
	return object{"rate_response": object{"rates": quotes(shipengineServices, weightG, func(service string, cents int64) object {
		return object{
			"service_code": service, "delivery_days": transitDays(service),
			"shipping_amount": money(cents - 45), "other_amount": money(45), "insurance_amount": money(0), "confirmation_amount": money(0),
		}
	})}}
}

// easyshipCouriers are the three of the tariff and the one in carriers.example.yaml.
var easyshipCouriers = []string{
	"01563646-58c1-4607-8fe0-cae3e33c0001", "01563646-58c1-4607-8fe0-cae3e33c0002", "01563646-58c1-4607-8fe0-cae3e33c0003",
	"c3e97b11-2842-44f1-84d1-afaa6b3f0a7c",
}

func (s *Server) easyshipRates(body gjson.Result) object {
	weightG := grams(body.Get("parcels.0.total_actual_weight").Float(), easyshipWeights[body.Get("shipping_settings.units.weight").Str])
	return object{"rates": quotes(easyshipCouriers, weightG, func(courier string, cents int64) object {
		return object{"courier_id": courier, "currency": s.cfg.Currency, "total_charge": amount(cents), "max_delivery_time": transitDays(courier)}
	})}
}
