package usps

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"net/http"
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// rateOption is one way of pricing a parcel. USPS lists them all, whatever the packaging.
type rateOption struct {
	Base  jsontext.Value `json:"totalBasePrice"`
	Total jsontext.Value `json:"totalPrice"`
	Rates []struct {
		Class     string `json:"mailClass"`
		Indicator string `json:"rateIndicator"`
		Entry     string `json:"destinationEntryFacilityType"`
	} `json:"rates"`
}

// ownPackaging lists the rate indicators of a rectangular parcel in the sender's own box.
var ownPackaging = []string{"SP", "DR", "OS", "PA"}

// Rates implements [carrier.Rater] with the Prices APIs, which give no delivery estimates.
func (a *Adapter) Rates(ctx context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	api, query := a.rateQuery(s)
	answer, err := a.tokens.Do(ctx, http.MethodPost, query, api, "v3", "total-rates", "search")
	var quote struct {
		Options []rateOption `json:"rateOptions"`
	}
	switch {
	case err != nil:
		return nil, err
	case answer.Status != http.StatusOK:
		c, _ := readComplaint(answer)
		return nil, answer.RatesError(c.message(), s)
	case !answer.Decode(&quote) || quote.Options == nil:
		return nil, carrierhttp.ErrUnreadableRates
	}
	indicators := ownPackaging
	if s.Packaging != "" {
		indicators = flatRate[s.Packaging]
	}
	var rates []carrier.Rate
	for _, o := range quote.Options {
		if len(extraServices(s)) == 0 {
			o.Total = o.Base
		}
		cents, err := carrierhttp.Cents(o.Total, "USD")
		if err != nil || len(o.Rates) == 0 {
			continue
		}
		if r := o.Rates[0]; slices.Contains(indicators, r.Indicator) && (abroad(s) || cmp.Or(r.Entry, "NONE") == "NONE") {
			rates = append(rates, carrier.Rate{Service: r.Class, Cost: carrier.Money{Cents: cents, Currency: "USD"}})
		}
	}
	return carrierhttp.SelectRates(a, "USD", s, rates)
}

func (a *Adapter) rateQuery(s carrier.Shipment) (api string, query carrierhttp.Object) {
	m := s.Measures()
	origin, _ := splitZIP(s.ShipFrom.PostalCode)
	query = carrierhttp.Object{
		"originZIPCode": origin, "mailClass": cmp.Or(s.Service, "ALL"), "mailingDate": a.mailingDate(s),
		"weight": pounds(m.Weight), "length": inches(m.Length), "width": inches(m.Width), "height": inches(m.Height),
		"priceType": "COMMERCIAL", "accountType": "EPS", "accountNumber": a.cfg.Account,
		"extraServices": extraServices(s), "itemValue": insuredValue(s),
	}
	if abroad(s) {
		query["destinationCountryCode"], query["foreignPostalCode"] = s.ShipTo.Country, s.ShipTo.PostalCode
		return abroadPrefix + "prices", query
	}
	query["destinationZIPCode"], _ = splitZIP(s.ShipTo.PostalCode)
	return "prices", query
}
