package usps

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// rateOption is one way of pricing a parcel. USPS lists them all, whatever the packaging.
type rateOption struct {
	Commitment struct {
		Name string `json:"name"` // such as "3 Days"
		Date string `json:"scheduleDeliveryDate"`
	} `json:"commitment"`
	Total jsontext.Value `json:"totalPrice"`
	Rates []struct {
		Class     string `json:"mailClass"`
		Indicator string `json:"rateIndicator"`
		Entry     string `json:"destinationEntryFacilityType"`
	} `json:"rates"`
}

// ownPackaging lists the rate indicators of a rectangular parcel in the sender's own box.
var ownPackaging = []string{"SP", "DR", "OS", "PA"}

// Rates implements [carrier.Rater] with the Shipping Options API.
func (a *Adapter) Rates(ctx context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	answer, err := a.tokens.Do(ctx, http.MethodPost, a.rateQuery(s), "shipments", "v3", "options", "search")
	var quote struct {
		Pricing []struct {
			Classes []struct {
				Options []rateOption `json:"rateOptions"`
			} `json:"shippingOptions"`
		} `json:"pricingOptions"`
	}
	switch {
	case err != nil:
		return nil, err
	case answer.Status != http.StatusOK:
		c, _ := readComplaint(answer)
		return nil, answer.RatesError(c.message(), s)
	case !answer.Decode(&quote) || len(quote.Pricing) == 0:
		return nil, carrierhttp.ErrUnreadableRates
	}
	var rates []carrier.Rate
	for _, class := range quote.Pricing[0].Classes {
		for _, o := range class.Options {
			if cents, err := carrierhttp.Cents(o.Total, "USD"); err == nil && o.appliesTo(s) {
				number, _, _ := strings.Cut(o.Commitment.Name, " ")
				days, _ := strconv.Atoi(number) // 0 means no estimate
				rates = append(rates, carrier.Rate{
					Service: o.Rates[0].Class, Cost: carrier.Money{Cents: cents, Currency: "USD"},
					DeliveryDays: days, DeliveryDate: o.Commitment.Date,
				})
			}
		}
	}
	return carrierhttp.SelectRates(a, "USD", s, rates)
}

func (o rateOption) appliesTo(s carrier.Shipment) bool {
	indicators := ownPackaging
	if s.Packaging != "" {
		indicators = flatRate[s.Packaging]
	}
	return len(o.Rates) > 0 && slices.Contains(indicators, o.Rates[0].Indicator) && (abroad(s) || cmp.Or(o.Rates[0].Entry, "NONE") == "NONE")
}

func (a *Adapter) rateQuery(s carrier.Shipment) carrierhttp.Object {
	m := s.Measures()
	origin, _ := splitZIP(s.ShipFrom.PostalCode)
	parcel := carrierhttp.Object{
		"weight": pounds(m.Weight), "length": inches(m.Length), "width": inches(m.Width), "height": inches(m.Height),
		"mailClass": cmp.Or(s.Service, "ALL"), "extraServices": extraServices(s), "packageValue": insuredValue(s),
		"mailingDate": a.mailingDate(s),
	}
	query := carrierhttp.Object{
		"originZIPCode": origin, "packageDescription": parcel,
		"pricingOptions": []carrierhttp.Object{{
			"priceType": "COMMERCIAL", "paymentAccount": carrierhttp.Object{"accountType": "EPS", "accountNumber": a.cfg.Account},
		}},
	}
	if abroad(s) {
		query["destinationCountryCode"], query["foreignPostalCode"] = s.ShipTo.Country, s.ShipTo.PostalCode
	} else {
		query["destinationZIPCode"], _ = splitZIP(s.ShipTo.PostalCode)
	}
	return query
}
