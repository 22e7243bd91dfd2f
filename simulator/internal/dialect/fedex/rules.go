package fedex

import (
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/wire"
)

// view reads the requestedShipment of a purchase or a quote.
type view struct {
	gjson.Result

	shipper, recipient gjson.Result
	customs, parcel    gjson.Result
	from, to, service  string
	commodities        []gjson.Result
}

func newView(body []byte, recipientPath string) view {
	s := gjson.GetBytes(body, "requestedShipment")
	v := view{
		Result: s, shipper: s.Get("shipper"), recipient: s.Get(recipientPath), service: s.Get("serviceType").Str,
		customs: s.Get("customsClearanceDetail"), parcel: s.Get("requestedPackageLineItems.0"),
	}
	v.from, v.to, v.commodities = country(v.shipper), country(v.recipient), v.customs.Get("commodities").Array()
	return v
}

// country treats Puerto Rico as a country of its own, however the address spells it.
func country(party gjson.Result) string {
	code := party.Get("address.countryCode").Str
	if code == "US" && party.Get("address.stateOrProvinceCode").Str == "PR" {
		return "PR"
	}
	return code
}

func (v view) eitherParty(broken func(gjson.Result) bool) bool {
	return broken(v.shipper) || broken(v.recipient)
}

func (v view) anyCommodity(broken func(gjson.Result) bool) bool {
	return slices.ContainsFunc(v.commodities, broken)
}

func (v view) within(country string) bool { return v.from == country && v.to == country }

func (v view) ground() bool { return strings.Contains(v.service, "GROUND") }

func (v view) isReturn() bool {
	return v.Get(`shipmentSpecialServices.specialServiceTypes.#(=="RETURN_SHIPMENT")`).Exists()
}

// rule is a requirement from a field's description in FedEx's specification, or from a table of its guide.
type rule struct {
	field, message string
	broken         func(view) bool
}

// check returns the field and message of the first broken rule, or empty strings.
func check(v view, lists ...[]rule) (field, message string) {
	parcels := v.Get("requestedPackageLineItems").Array()
	if len(parcels) == 0 {
		return "requestedPackageLineItems", "It is required."
	}
	for _, r := range slices.Concat(lists...) {
		for _, v.parcel = range parcels {
			if r.broken(v) {
				return r.field, r.message
			}
		}
	}
	return "", ""
}

// sharedRules apply to purchases and quotes.
var sharedRules = []rule{
	{"serviceType", "It is not offered on this route.", func(v view) bool { return v.service != "" && !v.offers(v.service) }},
	{"packagingType", "Ground takes only YOUR_PACKAGING.", func(v view) bool {
		return v.ground() && v.Get("packagingType").Exists() && v.Get("packagingType").Str != "YOUR_PACKAGING"
	}},
	{"weight.value", "It is above the limit of the packaging.", func(v view) bool {
		return !v.oneRate() && v.parcel.Get("weight.value").Float() > maxWeight(v.Get("packagingType").Str, v.parcel.Get("weight.units").Str)
	}},
	{"dimensions", "A side has at most 119 inches, or 108 for Ground.", func(v view) bool {
		longest := map[bool]float64{false: 119, true: 108}[v.ground()]
		if v.parcel.Get("dimensions.units").Str == "CM" {
			longest = math.Ceil(longest * 2.54)
		}
		return slices.ContainsFunc(v.parcel.Get("dimensions.[length,width,height]").Array(), func(side gjson.Result) bool {
			return side.Float() > longest
		})
	}},
	{"address.postalCode", "It is required in a postal-aware country.", func(v view) bool {
		return v.eitherParty(func(p gjson.Result) bool {
			return wire.OneOf(country(p), wire.FedExPostalAware) && p.Get("address.postalCode").Str == ""
		})
	}},
	{"address.stateOrProvinceCode", "It must be one of FedEx's codes.", func(v view) bool { return v.eitherParty(invalidState) }},
	{"customsClearanceDetail", "It is required for international and intra-country shipments.", func(v view) bool {
		return (v.from != v.to || v.within("IN")) && len(v.commodities) == 0
	}},
	{"commodities.weight.units", "They must be the same as the package's.", func(v view) bool {
		return v.anyCommodity(func(c gjson.Result) bool {
			return c.Get("weight").Exists() && c.Get("weight.units").Str != v.parcel.Get("weight.units").Str
		})
	}},
	{"commodities", "Each needs a description, and a countryOfManufacture if it goes abroad.", func(v view) bool {
		return v.anyCommodity(func(c gjson.Result) bool {
			description := c.Get("description").Str
			return description == "" || wire.TooLong(description, 450) || v.from != v.to && !c.Get("countryOfManufacture").Exists()
		})
	}},
	{"freightOnValue", "It is mandatory within India, and valid only there.", func(v view) bool {
		return v.within("IN") != v.customs.Get("freightOnValue").Exists()
	}},
}

var quoteRules = []rule{
	{"dutiesPayment.paymentType", "It must be SENDER.", func(v view) bool {
		payer := v.customs.Get("dutiesPayment.paymentType")
		return payer.Exists() && payer.Str != "SENDER"
	}},
}

var purchaseRules = []rule{
	// The examples of the Rate API have no state.
	{"address.stateOrProvinceCode", "It must be one of FedEx's codes.", func(v view) bool {
		return v.eitherParty(func(p gjson.Result) bool {
			return wire.OneOf(country(p), "US CA PR") && p.Get("address.stateOrProvinceCode").Str == ""
		})
	}},
	{"contact.phoneNumber", "It has 10 to 15 characters, and 10 digits in the US and Canada.", func(v view) bool {
		return v.eitherParty(func(p gjson.Result) bool {
			phone := p.Get("contact.phoneNumber").Str
			return len(phone) < 10 || wire.OneOf(country(p), "US CA") && !northAmericanPhone.MatchString(phone)
		})
	}},
	{"contact", "An email address has at most 80 characters, and an extension 6.", func(v view) bool {
		return v.eitherParty(func(p gjson.Result) bool {
			return wire.TooLong(p.Get("contact.emailAddress").Str, 80) || wire.TooLong(p.Get("contact.phoneExtension").Str, 6)
		})
	}},
	{"tins.number", "It has at most 18 characters.", func(v view) bool {
		return v.eitherParty(func(p gjson.Result) bool { return anyTooLong(p.Get("tins.#.number"), 18) })
	}},
	{"payor", "Another payer needs an account number of at most 9 characters.", func(v view) bool {
		account := v.Get("shippingChargesPayment.payor.responsibleParty.accountNumber.value").Str
		return len(account) > 9 || account == "" && v.Get("shippingChargesPayment.paymentType").Str != "SENDER"
	}},
	{"labelSpecification.resolution", "300 is allowed only for ZPLII.", func(v view) bool {
		return v.Get("labelSpecification.resolution").Int() == 300 && v.Get("labelSpecification.imageType").Str != "ZPLII"
	}},
	{"customerReferences", "They have at most 30 characters, except for the customer reference of Express.", func(v view) bool {
		return anyTooLong(v.parcel.Get(`customerReferences.#(customerReferenceType!="CUSTOMER_REFERENCE")#.value`), 30) ||
			anyTooLong(v.customs.Get("commercialInvoice.customerReferences.#.value"), 30) ||
			v.ground() && anyTooLong(v.parcel.Get("customerReferences.#.value"), 30)
	}},
	{"subPackagingType", "It is mandatory for shipments to Canada.", func(v view) bool {
		return v.to == "CA" && v.from != "CA" && !v.parcel.Get("subPackagingType").Exists()
	}},
	{"itemDescriptionForClearance", "It is required within the UAE.", func(v view) bool {
		return v.within("AE") && v.parcel.Get("itemDescriptionForClearance").Str == ""
	}},
	{"amount", "It has at most 5 digits before the decimal point.", func(v view) bool {
		amounts := append(v.customs.Get("commodities.#.unitPrice.amount").Array(),
			v.customs.Get("totalCustomsValue.amount"), v.parcel.Get("declaredValue.amount"))
		return slices.ContainsFunc(amounts, func(a gjson.Result) bool { return a.Float() >= 100_000 })
	}},
	{"declaredValue", "It must not exceed the customs value.", exceedsCustomsValue},
	{"isDocumentOnly", "It is only for international Express shipments.", func(v view) bool {
		return v.customs.Get("isDocumentOnly").Bool() && (v.ground() || v.from == v.to)
	}},
	{"customsOption", "A return needs an inbound reason, and OTHER needs a description.", func(v view) bool {
		reason := v.customs.Get("customsOption.type").Str
		inbound := wire.OneOf(reason, "EXHIBITION_TRADE_SHOW FAULTY_ITEM FOR_REPAIR ITEM_FOR_LOAN OTHER REJECTED TRIAL")
		return v.isReturn() && v.customs.Exists() && !inbound || reason == "OTHER" && v.customs.Get("customsOption.description").Str == ""
	}},
	{"b13AFilingOption", "It is required for goods that leave Canada, except to the US.", func(v view) bool {
		return v.from == "CA" && !wire.OneOf(v.to, "CA US PR VI") && !v.customs.Get("isDocumentOnly").Bool() &&
			!v.customs.Get("exportDetail.b13AFilingOption").Exists()
	}},
	{"exportComplianceStatement", "It does not suit the origin, the destination or the filing option.", invalidStatement},
	{"regulatoryDetails", "Each needs a regulationCode, a productId and a productIdType.", func(v view) bool {
		return v.anyCommodity(func(c gjson.Result) bool {
			return slices.ContainsFunc(c.Get("regulatoryDetails").Array(), func(d gjson.Result) bool {
				return len(d.Get("[regulationCode,productId,productIdType]").Array()) < 3
			})
		})
	}},
}

func exceedsCustomsValue(v view) bool {
	declared, total := v.parcel.Get("declaredValue"), 0.0
	if !declared.Exists() || declared.Get("currency").Str != v.customs.Get("commodities.0.customsValue.currency").Str {
		return false
	}
	for _, c := range v.commodities {
		total += c.Get("customsValue.amount").Float()
	}
	return declared.Get("amount").Float() > total+1e-6
}

var (
	northAmericanPhone = regexp.MustCompile(`^(\+?1)?\d{10}$`)
	usStatement        = regexp.MustCompile(`^(AES ?X\d{14}|NO_EEI_30(_[0-9A-Z]+)+)?$`)

	// canadianStatements holds the form of the statement for each filing option.
	canadianStatements = map[string]*regexp.Regexp{
		"FILED_ELECTRONICALLY": regexp.MustCompile(`^[0-9A-Za-z]{15,32}$`),
		"SUMMARY_REPORTING":    regexp.MustCompile(`^[0-9A-Za-z]{7,32}$`),
		"NOT_REQUIRED":         regexp.MustCompile(`^(\d\d)?$`),
	}
)

func invalidStatement(v view) bool {
	statement := v.customs.Get("exportDetail.exportComplianceStatement").Str
	if wire.OneOf(v.from, "US PR VI GU AS MP") {
		return !usStatement.MatchString(statement) || statement == "NO_EEI_30_36" && v.to != "CA"
	}
	if form := canadianStatements[v.customs.Get("exportDetail.b13AFilingOption").Str]; form != nil && v.from == "CA" {
		return !form.MatchString(statement)
	}
	return statement != ""
}

func invalidState(party gjson.Result) bool {
	country, state := country(party), party.Get("address.stateOrProvinceCode").Str
	return len(state) > 2 || state != "" && stateCodes[country] != "" && !wire.OneOf(state, stateCodes[country])
}

func anyTooLong(list gjson.Result, limit int) bool {
	return slices.ContainsFunc(list.Array(), func(text gjson.Result) bool { return wire.TooLong(text.Str, limit) })
}
