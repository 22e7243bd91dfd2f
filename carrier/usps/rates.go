package usps

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"net/http"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/geo"
)

// commitment is USPS's delivery estimate, in a rate or a label.
type commitment struct {
	Days      carrierhttp.Days            `json:"name"` // such as "3 Days", "2-day" or "Military"
	Expected  carrierhttp.Lenient[string] `json:"expectedDeliveryDate"`
	Scheduled carrierhttp.Lenient[string] `json:"scheduleDeliveryDate"` // deprecated
}

func (c commitment) delivery() carrier.Delivery {
	return carrier.NewDelivery(int(c.Days), cmp.Or(c.Expected.Value, c.Scheduled.Value))
}

// rateOption is one way of pricing a parcel. USPS lists them all, whatever the packaging.
type rateOption struct {
	Commitment commitment `json:"commitment"`

	// Total is returned only if the request has extra services.
	Total  jsontext.Value `json:"totalPrice"`
	Base   jsontext.Value `json:"totalBasePrice"`
	Extras []quotedExtra  `json:"extraServices"`
	Duties struct {
		Fee   jsontext.Value `json:"packageFee"`
		Items []itemDuties   `json:"itemQuotes"`
	} `json:"dutiesTaxesFeesQuote"`

	Rates []struct {
		Class     string `json:"mailClass"`
		Indicator string `json:"rateIndicator"`
		Category  string `json:"processingCategory"`
		Entry     string `json:"destinationEntryFacilityType"`

		PriceType carrierhttp.Lenient[string] `json:"priceType"`
	} `json:"rates"`
}

type quotedExtra struct {
	warnings

	Code jsontext.Value `json:"extraService"`
}

// noContractPrice also reads the price type, because USPS attaches its warning only to extra services.
func (o rateOption) noContractPrice(requested string) bool {
	return requested == "CONTRACT" && cmp.Or(o.Rates[0].PriceType.Value, requested) != requested || slices.ContainsFunc(o.Extras, quotedExtra.noContractPrice)
}

// Rates implements [carrier.Rater] with the Shipping Options API.
func (a *Adapter) Rates(ctx context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
	var apart []string
	if s.Signature == carrier.SignatureStandard {
		apart = []string{express} // It has its own code for a signature.
	}
	return carrierhttp.QuoteApart(ctx, a, "USD", s, a.quote, apart...)
}

func (a *Adapter) quote(ctx context.Context, s carrier.Shipment) ([]carrier.Rate, error) {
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
		return nil, answer.RatesError(s)
	case !answer.Decode(&quote) || len(quote.Pricing) == 0:
		return nil, carrierhttp.ErrUnreadableRates
	}
	var rates []carrier.Rate
	for _, class := range quote.Pricing[0].Classes {
		for _, o := range applicable(class.Options, s) {
			if cents, err := sum(o.prices(s)); err == nil {
				estimate := o.Commitment.delivery()
				rates = append(rates, carrier.Rate{
					Service: a.serviceOf(o.Rates[0].Class), Cost: carrier.Money{Cents: cents, Currency: "USD"},
					DeliveryDays: estimate.Days, DeliveryDate: estimate.Date, NoContractPrice: o.noContractPrice(a.cfg.priceType()),
				})
			}
		}
	}
	return rates, nil
}

// serviceOf reverses [mailClass].
func (a *Adapter) serviceOf(class string) string {
	if slices.Contains(a.cfg.ExtraServices.Codes(), class) {
		return class
	}
	return strings.TrimSuffix(class, returnSuffix)
}

// prices returns the amounts that add up to the price of the label.
func (o rateOption) prices(s carrier.Shipment) []jsontext.Value {
	total := o.Total
	if carrierhttp.Absent(total) && len(extraServices(s)) == 0 {
		total = o.Base
	}
	for _, extra := range o.Extras {
		if (charge{ID: extra.Code}).is(dutiesTotal) {
			return []jsontext.Value{o.Total}
		}
	}
	return append(duties(o.Duties).prices(), total)
}

// ownPackaging lists the rate indicators of a rectangular parcel in the sender's own box. NP, the
// nonpresorted rate, serves mail classes that have no single-piece rate.
var ownPackaging = []string{"SP", "DR", "OS", "PA", "NP"}

// militaryLargeBox is the rate indicator of the large flat rate box to a military address.
const militaryLargeBox = "PM"

// applicable returns the options of one mail class at which the label could be sold. Those in the label's
// processing category take precedence.
func applicable(options []rateOption, s carrier.Shipment) []rateOption {
	indicators := ownPackaging
	if s.Packaging != "" {
		indicators = slices.Concat(flatRate[s.Packaging], cubic[s.Packaging])
	}
	if s.Packaging == "LG_FLAT_RATE_BOX" && geo.IsMilitary(s.ShipTo) {
		indicators = append(slices.Clip(indicators), militaryLargeBox)
	}
	options = slices.DeleteFunc(options, func(o rateOption) bool {
		return len(o.Rates) == 0 || !slices.Contains(indicators, o.Rates[0].Indicator) || !abroad(s) && cmp.Or(o.Rates[0].Entry, "NONE") != "NONE"
	})
	wanted := categoryOf(s)
	if slices.ContainsFunc(options, func(o rateOption) bool { return o.Rates[0].Category == wanted }) {
		return slices.DeleteFunc(options, func(o rateOption) bool { return o.Rates[0].Category != wanted })
	}
	return options
}
