package carrier

import (
	"regexp"
	"slices"
)

// Describer is a carrier that declares its limits as data.
type Describer interface {
	// Limits returns the limits that apply to the shipment's service and route. For the zero
	// Shipment it returns everything that the account offers. The slices must not be modified.
	Limits(Shipment) Limits
}

// Limits describes what an account accepts. Validation, normalisation and GET /v1/carriers read it.
type Limits struct {
	Currency string

	// Services lists the service codes. If it is empty, any code that matches ServicePattern is accepted.
	Services       []string
	ServicePattern *regexp.Regexp

	// CommonServices are examples of the codes that ServicePattern admits. An order may spell them in any case.
	CommonServices []string

	// ServiceNames maps service codes to readable names. It is nil if the codes are readable themselves.
	ServiceNames map[string]string

	// MaxWeight and MaxSide are in the units of [Measures].
	MaxWeight, MaxSide int64

	// MaxGirthInches limits length plus girth, with each side rounded up to InchDecimals; 0 means no limit.
	MaxGirthInches  int64
	InchDecimals    int
	NeedsDimensions bool

	// MaxPieces is the number of pieces in a multi-piece shipment. It is 0 if the service sells none.
	MaxPieces int

	// MaxReference is the length of a printed reference, if it is more than 30 characters.
	MaxReference int

	Address AddressLimits
	Network Network

	// QuotesByPostalCode is true if the carrier quotes without names, streets, cities and states.
	QuotesByPostalCode bool

	Features []Feature
	Formats  []Format

	// ASCIIInZPL is true if the carrier's ZPL labels misprint any other character. Printed text is then stored as ASCII.
	ASCIIInZPL bool

	// LabelSizes lists the sizes offered as PDF. Other formats are always 4x6.
	LabelSizes []string

	// NeedsLabelSize is true if the carrier's own default is not 4x6. An order without a size is then stored with 4x6.
	// The adapter must not add the size itself, because that would change the request of an order that is in flight.
	NeedsLabelSize bool

	// Packaging lists the packaging codes. If it is empty, any code is passed on.
	Packaging []string

	// Goods lists what the service may carry on the route: values of [DangerousGoods] and [Alcohol], and "dry_ice".
	// It may be empty for a shipment that declares no goods.
	Goods []string

	Customs CustomsLimits

	// LeadDays is the number of days from an order to its earliest default ship date.
	LeadDays int
}

// AddressLimits holds the maximum number of characters per field. 0 means that a field is not sent.
type AddressLimits struct {
	Name, Company, Street, City, State, PostalCode, Phone, Email int

	// StreetLines is the number of street lines that the carrier prints, if it is more than two. Street2
	// then holds all lines after the first, and the adapter splits it with [Address.Streets].
	StreetLines int

	// SpareLines is the number of StreetLines that are used only if the street cannot be wrapped onto the others.
	SpareLines int

	// StateIn lists the countries whose addresses need a state. It is normalised to its ISO 3166-2 code,
	// without the country.
	StateIn []string

	// PostalCodeIn lists the countries in which the carrier needs a postal code although the post does not.
	PostalCodeIn []string

	// NeedsPhone and NeedsEmail apply to both addresses. With DigitsOnly, Phone counts digits.
	NeedsPhone, NeedsEmail, DigitsOnly bool
}

// CustomsLimits describes the declarations that an account accepts.
type CustomsLimits struct {
	// The maximum numbers of items, of tax ids per party, and of characters.
	Items, TaxIDs, Description, InvoiceNo int

	// Currency is the only currency accepted, if set.
	Currency string

	// Optional is true if the carrier sells cross-border labels without a declaration.
	Optional bool

	// ProductIDsOptional is true if goods for consumers in the EU are accepted without product identifiers.
	ProductIDsOptional bool

	// WeightsOptional is true if the items' weights are not sent.
	WeightsOptional bool
}

// Network is the kind of operator that delivers a service. The zero value means that it is not known.
type Network string

// The kinds of networks.
const (
	// Postal operators deliver to PO boxes and military addresses, and collect on Saturdays.
	Postal Network = "postal"

	// Courier operators deliver to street addresses only.
	Courier Network = "courier"
)

// Feature is an option that not every carrier offers.
type Feature string

// The features.
const (
	FeatureReferences  Feature = "references"
	FeatureResidential Feature = "residential"
	FeatureShipDate    Feature = "ship_date"
	FeatureSignature   Feature = "signature"
	FeatureInsurance   Feature = "insured_value"
	FeatureSaturday    Feature = "saturday_delivery"
	FeaturePackaging   Feature = "packaging"
	FeatureBilling     Feature = "billing"
	Feature300DPI      Feature = "label_dpi"
	FeatureReturn      Feature = "return"
	FeatureCustoms     Feature = "customs"
	FeatureDDP         Feature = "customs.duties_paid_by"
	FeatureAbandon     Feature = "customs.undeliverable"
	FeatureITN         Feature = "customs.export_filing.itn"
	FeatureMerchantID  Feature = "customs.items.product_ids.merchant"
	FeatureProductIDs  Feature = "customs.items.product_ids"

	FeatureDangerousGoods Feature = "dangerous_goods"
	FeatureDryIce         Feature = "dry_ice"
	FeatureAlcohol        Feature = "alcohol"
	FeatureReturnAddress  Feature = "return_address"
)

// Offers reports whether the feature is available.
func (l *Limits) Offers(f Feature) bool { return slices.Contains(l.Features, f) }
