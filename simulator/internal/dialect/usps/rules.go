package usps

import (
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/core"
	"waybill/simulator/internal/wire"
)

// facts are the parts of a purchase that the rules read.
type facts struct {
	route, class, packaging string
	body, parcel, customs   gjson.Result
	items                   []gjson.Result
}

func readFacts(route string, raw []byte) facts {
	body := gjson.ParseBytes(raw)
	parcel, customs := body.Get("packageDescription"), body.Get("customsForm")
	return facts{
		route: route, class: strings.TrimSuffix(parcel.Get("mailClass").Str, "_RETURN_SERVICE"), packaging: parcel.Get("packagingType").Str,
		body: body, parcel: parcel, customs: customs, items: customs.Get("contents").Array(),
	}
}

func (f facts) abroad() bool { return f.route == internationalRoute }

func (f facts) has(codes ...int64) bool { return hasService(f.parcel, codes...) }

func hasService(parcel gjson.Result, codes ...int64) bool {
	return slices.ContainsFunc(parcel.Get("extraServices").Array(), func(code gjson.Result) bool { return slices.Contains(codes, code.Int()) })
}

func (f facts) toState(states ...string) bool {
	return slices.Contains(states, f.body.Get("toAddress.state").Str)
}

// unknownStreet reports whether USPS checks the address in a field, and does not find it.
func (f facts) unknownStreet(field string) bool {
	a := f.body.Get(field)
	return strings.Contains(a.Get("streetAddress").Str, core.UndeliverableStreet) && !a.Get("ignoreBadAddress").Bool()
}

func (f facts) military() bool { return f.toState("AA", "AE", "AP") }

func (f facts) freelyAssociated() bool { return f.toState("FM", "MH", "PW") }

func (f facts) toCountry(countries ...string) bool {
	return slices.Contains(countries, f.body.Get("toAddress.countryISOAlpha2Code").Str)
}

func (f facts) insured() float64 { return f.parcel.Get("packageOptions.packageValue").Num }

func (f facts) needsSignature() bool {
	return f.has(921, 922, 931, 981) || f.has(930) && f.insured() > 500
}

func (f facts) sum(field string) (total float64) {
	for _, item := range f.items {
		total += item.Get(field).Num
	}
	return total
}

func (f facts) anyItem(broken func(item gjson.Result) bool) bool {
	return slices.ContainsFunc(f.items, broken)
}

func (f facts) sides() []float64 {
	return []float64{f.parcel.Get("length").Num, f.parcel.Get("width").Num, f.parcel.Get("height").Num}
}

func (f facts) sumOfSides() float64 { s := f.sides(); return s[0] + s[1] + s[2] }

// maxPounds returns the weight limit of an international parcel.
func (f facts) maxPounds() float64 {
	switch {
	case f.class == firstClassAbroad, f.packaging == "SM_FLAT_RATE_BOX", strings.HasSuffix(f.packaging, "ENVELOPE"):
		return 4
	case strings.HasSuffix(f.packaging, "BOX"):
		return 20
	}
	return maxPounds
}

const firstClassAbroad = "FIRST-CLASS_PACKAGE_INTERNATIONAL_SERVICE"

var (
	emailPattern     = regexp.MustCompile(`^([\w+&*-]+(\.[\w+&*-]+)*@([a-zA-Z0-9-]+\.)+[a-zA-Z]{2,})?$`)
	provincePattern  = regexp.MustCompile(`^([a-zA-Z]{2})?$`)
	letterFirst      = regexp.MustCompile(`^[A-Z]`)
	tariffPattern    = regexp.MustCompile(`^(\.*([A-Za-z\d]\.*){6,14})?$`)
	vagueDescription = regexp.MustCompile(`(?i)^(|none|not applicable|n/a|null|gift|merchandise)$`)

	productIDPatterns = map[string]*regexp.Regexp{
		"merchantProductIdentifier":                    regexp.MustCompile(`^[A-Za-z0-9]{1,50}$`),
		"nonstandardizedManufacturerProductIdentifier": regexp.MustCompile(`^[A-Za-z0-9]{1,70}$`),
		"standardizedManufacturerProductIdentifier":    regexp.MustCompile(`^[A-Za-z0-9]{0,50}$`),
	}
)

// rule is a condition that the schema cannot express. The code is empty if USPS documents none.
type rule struct {
	code, parameter, detail string
	broken                  func(f facts) bool
}

const extrasParameter = "packageDescription.extraServices"

// rules come from the field descriptions of USPS's specifications, its error inventory and its mail manuals.
var rules = []rule{
	{"160285", "packageDescription.shape", "A packagingType needs a shape.", func(f facts) bool {
		shape := map[bool]string{true: "RECTANGLE", false: "RECTANGULAR"}[f.abroad()]
		given := f.parcel.Get("shape").Str
		return f.packaging != "" && given != shape && (given != "" || !f.abroad())
	}},
	{"160013", "packageDescription.packagingType", "The mail class has no such flat rate.", func(f facts) bool {
		return strings.Contains(f.packaging, "FLAT_RATE") && !strings.HasPrefix(f.class, "PRIORITY_MAIL") ||
			strings.HasSuffix(f.packaging, "BOX") && strings.Contains(f.class, "EXPRESS")
	}},
	{"160042", "packageDescription.length", "Length and girth exceed 108 inches.", func(f facts) bool {
		return f.class != "USPS_GROUND_ADVANTAGE" && 2*f.sumOfSides()-slices.Max(f.sides()) > 108.001
	}},
	{"030008", "packageDescription.length", "The parcel is too large for the mail class.", func(f facts) bool {
		return f.class == firstClassAbroad && (slices.Max(f.sides()) > 24 || f.sumOfSides() > 36.001)
	}},
	{"160272", "packageDescription.weight", "The parcel is too heavy for the mail class.", func(f facts) bool {
		return f.abroad() && f.parcel.Get("weight").Num > f.maxPounds()
	}},
	{"160009", "imageInfo.receiptOption", "ZPL cannot have a receipt on the same page.", func(f facts) bool {
		receipt := f.body.Get("imageInfo.receiptOption").Str
		return f.route == "label" && strings.HasPrefix(f.body.Get("imageInfo.imageType").Str, "ZPL") && (receipt == "" || receipt == "SAME_PAGE")
	}},

	{"160017", "packageDescription.packageOptions.packageValue", "Insurance needs a value.", func(f facts) bool {
		return f.has(930, 931) && f.insured() <= 0
	}},
	{"030012", "packageDescription.packageOptions.packageValue", "The value exceeds the maximum insurance.", func(f facts) bool {
		return f.has(930, 931) && f.insured() > 5000
	}},
	{"160095", "packageDescription.physicalSignatureRequired", "It is sent if, and only if, the parcel is signed for.", func(f facts) bool {
		return f.route == "label" && f.parcel.Get("physicalSignatureRequired").Exists() != f.needsSignature()
	}},
	{"160010", extrasParameter, "The mail class does not offer this signature.", func(f facts) bool {
		return f.has(981) && f.class != "PRIORITY_MAIL_EXPRESS" || f.abroad() && f.has(921, 922)
	}},
	{"160053", extrasParameter, "The mail class cannot be insured.", func(f facts) bool { return f.class == firstClassAbroad && f.has(930, 931) }},
	{"160025", extrasParameter, "931 is not valid at military addresses.", func(f facts) bool { return f.military() && f.insured() > 500 }},
	{"160026", extrasParameter, "922 is not valid at this address.", func(f facts) bool { return f.has(922) && (f.military() || f.freelyAssociated()) }},
	{"160130", extrasParameter, "921 is not valid at military addresses.", func(f facts) bool { return f.has(921) && f.military() }},
	{"160137", extrasParameter, "921 is not valid in the freely associated states.", func(f facts) bool { return f.has(921) && f.freelyAssociated() }},

	{"160261", extrasParameter, "Only one category of hazardous material can be used.", func(f facts) bool {
		return f.parcel.Get("extraServices.#(>=810)#|#(<=832)#|#").Int() > 1
	}},
	{"160135", extrasParameter, "This hazardous material cannot have a customs form.", func(f facts) bool {
		return f.customs.Exists() && f.has(816, 817, 818, 819, 831)
	}},
	{"", extrasParameter, "This hazardous material needs surface transport.", func(f facts) bool {
		return f.has(816, 817, 831) && f.class != "USPS_GROUND_ADVANTAGE"
	}},
	{"", "packageDescription.packagingType", "This hazardous material needs rigid packaging.", func(f facts) bool {
		return f.has(816, 819, 831) && wire.SoftPackaging(f.packaging)
	}},
	{"", "packageDescription.weight", "This hazardous material is limited to 30 kg.", func(f facts) bool {
		return f.has(816, 831) && wire.Grams(f.parcel.Get("weight").Num, wire.Pound) > wire.MaxGroundOnlyGrams
	}},
	{"", "packageDescription.packagingType", "The mail class has no cubic price.", func(f facts) bool {
		return strings.HasPrefix(f.packaging, "CUBIC") && !wire.OneOf(f.class, "USPS_GROUND_ADVANTAGE PRIORITY_MAIL")
	}},

	{"160188", "toAddress", "ZIPPlus4 of 0000 was requested but another was found.", func(f facts) bool {
		return f.body.Get("toAddress.ZIPPlus4").Str == "0000" && !f.body.Get("toAddress.ignoreBadAddress").Bool()
	}},
	{"160308", "fromAddress", "Primary Address Number invalid", func(f facts) bool { return f.unknownStreet("fromAddress") }},
	{"160308", "returnAddress", "Primary Address Number invalid", func(f facts) bool { return f.unknownStreet("returnAddress") }},
	{"", "toAddress.ZIPPlus4", "A return with ignoreBadAddress needs it.", func(f facts) bool {
		return f.route == returnRoute && f.body.Get("toAddress.ignoreBadAddress").Bool() && f.body.Get("toAddress.ZIPPlus4").Str == ""
	}},
	{"030013", "toAddress.countryISOAlpha2Code", "Mail to this country is domestic.", func(f facts) bool {
		return f.toCountry("US", "PR", "VI", "GU", "AS", "MP", "FM", "MH", "PW")
	}},
	{"160197", "toAddress.postalCode", "It must begin with a letter in Canada.", func(f facts) bool {
		return f.toCountry("CA") && !letterFirst.MatchString(f.body.Get("toAddress.postalCode").Str)
	}},
	{"", "toAddress.province", "The province or the postal code is too long.", func(f facts) bool {
		return wire.TooLong(f.body.Get("toAddress.province").Str, 40) || wire.TooLong(f.body.Get("toAddress.postalCode").Str, 11)
	}},
	{"", "toAddress.provinceISOAlpha2Code", "It has two letters, and is required to prepay duties to this country.", func(f facts) bool {
		code := f.body.Get("toAddress.provinceISOAlpha2Code").Str
		return !provincePattern.MatchString(code) || code == "" && f.toCountry("CA") && f.parcel.Get("prepayDutiesTaxesFees").Bool()
	}},
}

// customsRules apply to a purchase with a customs form.
var customsRules = []rule{
	{"160023", "fromAddress.firm", "It is required with a customs form.", func(f facts) bool { return f.body.Get("fromAddress.firm").Str == "" }},
	{"160024", "imageInfo.imageType", "A customs form cannot be printed as PNG.", func(f facts) bool { return f.body.Get("imageInfo.imageType").Str == "PNG" }},
	{"160315", "packageDescription.customerReference", "There can be two with a customs form.", func(f facts) bool {
		return f.parcel.Get("customerReference.#").Int() > 2
	}},
	{"160019", "customsForm.contentComments", "It is required when the content type is OTHER.", func(f facts) bool {
		return f.customs.Get("customsContentType").Str == "OTHER" && f.customs.Get("contentComments").Str == ""
	}},
	{"", "customsForm.AESITN", "It is required.", func(f facts) bool { return f.abroad() && f.customs.Get("AESITN").Str == "" }},
	{"", "customsForm.contents", "There must be 1 to 30 items.", func(f facts) bool { return len(f.items) == 0 || len(f.items) > 30 }},
	{"160021", "customsForm.contents", "The items weigh more than the parcel.", func(f facts) bool {
		return f.sum("itemTotalWeight") > f.parcel.Get("weight").Num+1e-9
	}},
	{"160201", "customsForm.contents", "The value cannot exceed $400 in this mail class.", func(f facts) bool {
		return f.class == firstClassAbroad && f.sum("itemTotalValue") > 400.001
	}},
	{"160050", "customsForm.contents.itemDescription", "It must describe the item in at most 30 characters.", func(f facts) bool {
		return f.anyItem(func(item gjson.Result) bool {
			return vagueDescription.MatchString(item.Get("itemDescription").Str) || wire.TooLong(item.Get("itemDescription").Str, 30)
		})
	}},
	{"", "customsForm.contents", "An item's value, weight or tariff number is not valid.", func(f facts) bool {
		return f.anyItem(func(item gjson.Result) bool {
			value := item.Get("itemTotalValue").Num
			return value < 0.01 || value > 999999.99 || item.Get("itemTotalWeight").Num <= 0 || !tariffPattern.MatchString(item.Get("HSTariffNumber").Str)
		})
	}},
	{"160439", "customsForm.incoterm", "It is required with europeanUnionProductID.", func(f facts) bool {
		return !f.customs.Get("incoterm").Exists() && f.anyItem(func(item gjson.Result) bool { return item.Get("europeanUnionProductID").Exists() })
	}},
	{"160440", "customsForm.contents.europeanUnionProductID", "It is required for these contents and this country.", func(f facts) bool {
		return f.needsProductIDs() && f.anyItem(func(item gjson.Result) bool { return !item.Get("europeanUnionProductID").Exists() })
	}},
	{"160441", "customsForm.contents.europeanUnionProductID", "It needs a merchant's and a manufacturer's id, of letters and digits.", func(f facts) bool {
		return f.anyItem(func(item gjson.Result) bool {
			ids := item.Get("europeanUnionProductID")
			return ids.Exists() && !validProductIDs(ids)
		})
	}},
	{"", "customsForm.importersReference.contact.email", "It is not an email address of at most 50 characters.", func(f facts) bool {
		email := f.customs.Get("importersReference.contact.email").Str
		return !emailPattern.MatchString(email) || wire.TooLong(email, 50)
	}},
	{"", "customsForm.importersContact", "It is too long.", func(f facts) bool { return wire.TooLong(f.customs.Get("importersContact").Str, 30) }},
}

// productIDCountries are the EU's members, and the other places for which USPS requires product ids.
const productIDCountries = "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IE IT LT LU LV MC MT NL PL PT RO SE SI SK AX BL GF GI GP MF MQ RE SM YT"

// needsProductIDs is true for goods that are sold in the EU, unless the buyer is declared to be a business.
func (f facts) needsProductIDs() bool {
	commercial := wire.OneOf(f.customs.Get("customsContentType").Str, "MERCHANDISE COMMERCIAL_SAMPLE")
	buyer := f.customs.Get("incoterm").Str
	return buyer == "1" || buyer != "2" && commercial && f.toCountry(strings.Fields(productIDCountries)...)
}

func validProductIDs(ids gjson.Result) bool {
	for field, pattern := range productIDPatterns {
		if !pattern.MatchString(ids.Get(field).Str) {
			return false
		}
	}
	return true
}

// brokenRule returns the first rule that the purchase breaks, or nil.
func (f facts) brokenRule() *rule {
	applicable := rules
	if f.customs.Exists() {
		applicable = slices.Concat(rules, customsRules)
	}
	if i := slices.IndexFunc(applicable, func(r rule) bool { return r.broken(f) }); i >= 0 {
		return &applicable[i]
	}
	return nil
}
