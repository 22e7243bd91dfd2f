package usps

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/tariff"
	"waybill/simulator/internal/wire"
)

// An account or mailer id that starts with contractPrefix has contract prices.
const (
	contractPrefix         = "99"
	contractDiscountCents  = 240
	retailSurchargeCents   = 300
	packagingDiscountCents = 100
)

func discount(account string) int64 {
	if strings.HasPrefix(account, contractPrefix) {
		return contractDiscountCents
	}
	return 0
}

func (f facts) cubicDiscount() int64 {
	if strings.HasPrefix(f.packaging, "CUBIC") {
		return packagingDiscountCents
	}
	return 0
}

// rateRequest is a request to the Shipping Options API.
type rateRequest struct {
	body, parcel, pricing gjson.Result
	class, route          string
}

func readRateRequest(raw []byte) rateRequest {
	body := gjson.ParseBytes(raw)
	q := rateRequest{body: body, parcel: body.Get("packageDescription"), pricing: body.Get("pricingOptions.0"), route: "label"}
	q.class = q.parcel.Get("mailClass").Str
	switch {
	case body.Get("destinationCountryCode").Exists():
		q.route = internationalRoute
	case strings.Contains(q.class, "RETURN"):
		q.route = returnRoute
	}
	return q
}

// classes returns the mail classes that match the request and offer its extra services.
func (q rateRequest) classes() []string {
	all := slices.Contains([]string{"ALL", "ALL_OUTBOUND", "ALL_RETURNS"}, q.class)
	return slices.DeleteFunc(slices.Sorted(maps.Keys(classes)), func(class string) bool {
		foreignSignature := int64(981)
		if strings.HasPrefix(class, "PRIORITY_MAIL_EXPRESS") {
			foreignSignature = 921
		}
		return classes[class] != q.route || !all && class != q.class || hasService(q.parcel, foreignSignature)
	})
}

// validate returns the first invalid field and the reason, or empty strings.
func (q rateRequest) validate() (parameter, detail string) {
	account, duties := q.pricing.Get("paymentAccount"), q.body.Get("requestDutiesTaxesFees").Bool()
	switch contract := q.pricing.Get("priceType").Str == "CONTRACT"; {
	case contract && account.Get("accountNumber").Str == "":
		return "pricingOptions.paymentAccount", "It is required for contract prices."
	case contract && (account.Get("accountType").Str == "MID") != (q.route == returnRoute):
		return "pricingOptions.paymentAccount.accountType", "MID is for returns, and the other types are for outbound mail."
	case hasService(q.parcel, 930, 931) && q.parcel.Get("packageValue").Num <= 0:
		return "packageDescription.packageValue", "It is required for insurance."
	case duties && q.body.Get("items.#").Int() == 0:
		return "items", "At least one is required to quote duties."
	case duties && q.body.Get("destinationCountryCode").Str == "CA" && q.body.Get("destinationState").Str == "":
		return "destinationState", "It is required to quote duties for this country."
	case len(q.classes()) == 0:
		return "packageDescription.mailClass", "No valid rates for these mail classes."
	}
	return "", ""
}

// adjustCents is the difference from the commercial price. Only a contract price depends on the account.
func (q rateRequest) adjustCents() int64 {
	switch q.pricing.Get("priceType").Str {
	case "RETAIL":
		return retailSurchargeCents
	case "CONTRACT":
		return -discount(q.pricing.Get("paymentAccount.accountNumber").Str)
	}
	return 0
}

// priceType is that of the quoted rates. An account without a contract gets commercial prices instead.
func (q rateRequest) priceType() string {
	if asked := q.pricing.Get("priceType").Str; asked == "RETAIL" || asked == "CONTRACT" && q.adjustCents() != 0 {
		return asked
	}
	return "COMMERCIAL"
}

// options lists cheaper flat and cubic rates beside the parcel's own, as USPS does.
func (q rateRequest) options(class string, cents int64) wire.Object {
	var duties landedCost
	for _, item := range q.body.Get("items").Array() {
		duties.add(item.Get("itemValue").Num * item.Get("itemQuantity").Num)
	}
	var variants []wire.Object
	for i, indicator := range []string{"SP", "FE", "FA", "FP", "FS", "FB", "PL", "CP", "P7"} {
		price := wire.Amount(cents + q.adjustCents() - int64(min(i, 1))*packagingDiscountCents)
		variant := wire.Object{
			"totalBasePrice": price,
			"rates": []wire.Object{{
				"mailClass": class, "rateIndicator": indicator, "destinationEntryFacilityType": "NONE",
				"priceType": q.priceType(),
			}},
		}
		if q.parcel.Get("extraServices.#").Int() > 0 {
			variant["totalPrice"] = price
		}
		if q.route == "label" {
			variant["commitment"] = commitment(class, q.parcel.Get("mailingDate").Str)
		}
		if q.body.Get("requestDutiesTaxesFees").Bool() {
			variant["dutiesTaxesFeesQuote"] = duties.breakdown("itemQuotes")
		}
		variants = append(variants, variant)
	}
	return wire.Object{"mailClass": class, "rateOptions": variants}
}

func (s *server) rates(w http.ResponseWriter, r *http.Request) {
	s.Delay()
	raw, err := wire.ReadValue(w, r)
	if err != nil {
		refuse(w, http.StatusBadRequest, "", "body", "The body is not JSON.")
		return
	}
	q := readRateRequest(raw)
	if parameter, detail := q.validate(); parameter != "" {
		refuse(w, http.StatusBadRequest, "", parameter, detail)
		return
	}
	options := tariff.Quotes(q.classes(), []int64{wire.Grams(q.parcel.Get("weight").Num, wire.Pound)}, q.options)
	wire.Reply(w, http.StatusOK, wire.Object{"pricingOptions": []wire.Object{{"shippingOptions": options}}})
}
