package ups

import (
	"cmp"
	"context"
	"net/http"
	"strconv"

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
	option := "Ratetimeintransit"
	if s.Service == "" {
		option = "Shoptimeintransit"
	}
	answer, err := a.tokens.Do(ctx, http.MethodPost, a.rateQuery(s, option), "api", "rating", apiVersion, option)
	var quote struct {
		Response struct {
			Rated list[ratedShipment] `json:"RatedShipment"`
		} `json:"RateResponse"`
	}
	switch {
	case err != nil:
		return nil, err
	case answer.Status != http.StatusOK:
		return nil, answer.RatesError(readError(answer).Message, s)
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
	return carrierhttp.SelectRates(a, a.cfg.Currency, s, rates)
}

func (a *Adapter) rateQuery(s carrier.Shipment, option string) object {
	s.ShipFrom.Phone, s.ShipTo.Phone = "", "" // the Rating API has no such field
	r := a.newRequest(s)
	r.parcel["PackagingType"] = packagingOf(s)
	r.shipment["ShipmentTotalWeight"] = r.parcel["PackageWeight"]
	const nonDocument = "03"
	r.shipment["DeliveryTimeInformation"] = object{"PackageBillType": nonDocument, "Pickup": object{"Date": compact(calendar.Upcoming(s))}}
	if s.Return {
		r.services["ReturnService"] = coded(printReturnLabel)
	}
	if s.Customs != nil {
		r.shipment["InvoiceLineTotal"] = invoiceTotal(*s.Customs)
	}
	return object{"RateRequest": object{"Request": object{"SubVersion": "2409", "RequestOption": option}, "Shipment": r.shipment}}
}
