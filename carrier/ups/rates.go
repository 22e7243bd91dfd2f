package ups

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/calendar"
	"waybill/carrier/internal/carrierhttp"
)

type ratedShipment struct {
	Service    wireCode          `json:"Service"`
	Published  wireMoney         `json:"TotalCharges"`
	Negotiated negotiatedCharges `json:"NegotiatedRateCharges"`
	Guaranteed transit           `json:"GuaranteedDelivery"`
	Estimated  struct {
		Summary struct {
			Transit transit `json:"EstimatedArrival"`
		} `json:"ServiceSummary"`
	} `json:"TimeInTransit"`
}

type transit struct {
	Days    string `json:"BusinessDaysInTransit"`
	Arrival struct {
		Date string `json:"Date"`
	} `json:"Arrival"`
}

// Rates implements [carrier.Rater] with the Rating API.
func (a *Adapter) Rates(ctx context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	// UPS may omit Ground Saver from a quote for all services (verbb/postie#28).
	saver := groundSaver
	if s.Measures().Weight <= maxLightWeight {
		saver = groundSaverLight
	}
	return carrierhttp.QuoteApart(ctx, a, a.cfg.Currency, s, a.quote, saver)
}

func (a *Adapter) quote(ctx context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	option, query := a.rateQuery(s)
	answer, err := a.tokens.Do(ctx, http.MethodPost, query, "api", "rating", apiVersion, option)
	var quote struct {
		Response struct {
			Rated list[ratedShipment] `json:"RatedShipment"`
		} `json:"RateResponse"`
	}
	switch {
	case err != nil:
		return nil, err
	case answer.Status != http.StatusOK:
		return nil, answer.RatesError(s)
	case !answer.Decode(&quote) || quote.Response.Rated == nil:
		return nil, carrierhttp.ErrUnreadableRates
	}
	var rates []carrier.Rate
	for _, r := range quote.Response.Rated {
		if cost, ok := r.Negotiated.price(r.Published); ok {
			estimate := cmp.Or(r.Estimated.Summary.Transit, r.Guaranteed)
			days, _ := strconv.Atoi(estimate.Days) // 0 means no estimate
			rates = append(rates, carrier.Rate{Service: r.Service.Code, Cost: cost, DeliveryDays: days, DeliveryDate: estimate.Arrival.Date})
		}
	}
	return rates, nil
}

// rateQuery returns the route and the body of a quote. Transit times between countries need the value of
// the goods, so they are not requested for an order without a declaration.
func (a *Adapter) rateQuery(s carrier.Shipment) (option string, body object) {
	s = withTerritories(s)
	r := a.newRequest(s, accountHolder(s))
	for _, party := range []object{r.shipper, r.from, r.to} {
		address := party["Address"].(object)
		// The Rating API takes only state codes of two characters.
		state := strings.TrimPrefix(address["StateProvinceCode"].(string), "VN-")
		if address["StateProvinceCode"] = state; len(state) > 2 {
			delete(address, "StateProvinceCode")
		}
	}
	r.setOnParcels("PackagingType", packagingOf(s))
	r.shipment["PaymentDetails"] = a.payers(s)
	if s.Return {
		r.services["ReturnService"] = coded(printReturnLabel)
	}
	if s.Customs != nil {
		r.shipment["InvoiceLineTotal"] = invoiceTotal(*s.Customs)
	}
	if option = "Rate"; s.Service == "" {
		option = "Shop"
	}
	if s.Customs != nil || !routeOf(s).crossesBorder() {
		option += "timeintransit"
		billType := "03" // goods
		if documentsOnly(s) {
			billType = "02"
		}
		total := s
		total.Service = "" // The total cannot be in ounces.
		r.shipment["ShipmentTotalWeight"] = newParcel(total, accountHolder(s))["PackageWeight"]
		r.shipment["DeliveryTimeInformation"] = object{"PackageBillType": billType, "Pickup": object{"Date": compact(calendar.Upcoming(s))}}
	}
	return option, object{"RateRequest": object{"Request": object{"SubVersion": "2409", "RequestOption": option}, "Shipment": r.shipment}}
}
