package ups

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

var (
	formats = map[string]ledger.Format{"GIF": "png", "ZPL": "zpl"}

	// services are the ones that a request for all rates returns. Any well-formed code can be bought.
	services       = []string{"01", "02", "03", "07", "08", "11", "12", "13", "14", "54", "59", "65"}
	servicePattern = regexp.MustCompile(`^[0-9A-Z]{2}$`)
)

const (
	groundSaver = "92 93"
	euMembers   = "AT BE BG CY CZ DE DK EE ES FI FR GR HR HU IC IE IT LT LU LV MC MT NL PL PT RO SE SI SK"

	// referencesPath selects the references of the shipment or of its package.
	referencesPath = "[ReferenceNumber,Package.0.ReferenceNumber].0.#.Value"
)

// shipment is the Shipment object of the Shipping or the Rating API.
type shipment struct {
	gjson.Result

	shipper, from, to string // country codes
	isReturn          bool
}

func newShipment(value gjson.Result) shipment {
	s := shipment{Result: value}
	s.from, s.to = s.text("ShipFrom.Address.CountryCode"), s.text("ShipTo.Address.CountryCode")
	s.shipper = cmp.Or(s.text("Shipper.Address.CountryCode"), s.from)
	s.isReturn = s.has("ReturnService") || s.has("ShipmentServiceOptions.ReturnService")
	return s
}

func (s shipment) text(path string) string { return s.Get(path).Str }

// has reports whether all space-separated paths exist.
func (s shipment) has(paths string) bool { return hasAll(s.Result, paths) }

func hasAll(value gjson.Result, paths string) bool {
	return !slices.ContainsFunc(strings.Fields(paths), func(path string) bool { return !value.Get(path).Exists() })
}

func (s shipment) weightG() int64 {
	weight := s.Get("Package.0.PackageWeight")
	return wire.Grams(weight.Get("Weight").Float(), map[string]float64{"LBS": wire.Pound, "OZS": wire.Ounce, "KGS": 1000}[weight.Get("UnitOfMeasurement.Code").Str])
}

// A rule is a condition from a field's description, and the error that UPS returns if it is broken.
// Codes are from UPS's error appendix. Rules that the appendix does not list have the general code 10002.
type rule struct {
	broken        bool
	code, message string
}

// firstBroken returns the first rule that is broken, if any.
func firstBroken(lists ...[]rule) (rule, bool) {
	for _, r := range slices.Concat(lists...) {
		if r.broken {
			return r, true
		}
	}
	return rule{}, false
}

// commonRules apply to purchases and quotes. Payment is the name of the API's object for the payers.
func (s shipment) commonRules(payment string) []rule {
	weightUnit, lengthUnit := s.text("Package.0.PackageWeight.UnitOfMeasurement.Code"), s.text("Package.0.Dimensions.UnitOfMeasurement.Code")
	sides := s.Get("Package.0.Dimensions")
	length, width, height := sides.Get("Length").Float(), sides.Get("Width").Float(), sides.Get("Height").Float()
	maxLength, maxGirth := 108.0, 165.0
	if lengthUnit == "CM" {
		maxLength, maxGirth = 270, 330
	}
	usLane := wire.OneOf(s.from, "US PR") && wire.OneOf(s.to, "US PR")
	onPackage := usLane || s.from == "CA" && s.to == "CA"
	packageSignature, shipmentSignature := s.has("Package.0.PackageServiceOptions.DeliveryConfirmation"), s.has("ShipmentServiceOptions.DeliveryConfirmation")
	noDuties := s.from == s.to || usLane || wire.OneOf(s.from, euMembers) && wire.OneOf(s.to, euMembers)
	dryIce := s.Get("Package.0.PackageServiceOptions.DryIce.DryIceWeight.Weight").Float()
	needsBox := dryIce > 0 || s.has("Package.0.PackageServiceOptions.HazMatTypeCode")
	transport, value := payment+`.ShipmentCharge.#(Type=="01")`, s.Get("Package.0.PackageServiceOptions.DeclaredValue")
	return []rule{
		{len(s.text("Shipper.ShipperNumber")) != 6, "120100", "The shipper number is not valid."},
		{s.inSpanishTerritory("ShipFrom") || s.inSpanishTerritory("ShipTo"), "128400", "The postal code is not a valid ES postal code."},
		{s.weightG() < 1 || s.weightG() > wire.Grams(150, wire.Pound)+100, "120601", "The package weight is not valid."},
		{s.shipper != "CA" && (weightUnit != "KGS") != wire.OneOf(s.shipper, "US PR VI GU AS MP FM MH PW"), "120546", "The unit of weight is not valid for the shipper's country."},
		{lengthUnit != "" && (lengthUnit == "IN") != (weightUnit != "KGS"), "120548", "The units of weight and length do not match."},
		{s.text("Service.Code") == "92" && (weightUnit != "OZS" || s.weightG() > 453), "120546", "The service takes less than 16 ounces, in OZS."},
		{dryIce > s.Get("Package.0.PackageWeight.Weight").Float(), "10002", "The dry ice outweighs the package."},
		{dryIce > 5.5 && wire.OneOf(s.text("Service.Code"), "01 02 12 13 14 59"), "10002", "Dry ice by air is limited to 5.5 pounds."},
		{s.has("Package.0.PackageServiceOptions.HazMatTypeCode") && s.weightG() > wire.MaxGroundOnlyGrams, "10002", "A limited quantity is limited to 30 kg."},
		{needsBox && wire.OneOf(s.text("Package.0.Packaging.Code"), "01 04"), "10002", "These goods need rigid packaging."},
		{length < max(width, height) || length > maxLength, "121055", "The length must be the longest side, and within the limit."},
		{length+2*(width+height) > maxGirth, "121050", "The package exceeds the maximum size."},
		{value.Get("CurrencyCode").Str == "USD" && value.Get("MonetaryValue").Float() > 50_000, "121025", "The declared value exceeds the maximum."},
		{packageSignature && !onPackage || shipmentSignature && onPackage, "120598", "Delivery confirmation is at the wrong level for the route."},
		{s.isReturn && (packageSignature || shipmentSignature), "121020", "A return cannot have delivery confirmation."},
		{s.isReturn && s.has("ShipmentServiceOptions.SaturdayDeliveryIndicator"), "121015", "A return cannot have Saturday delivery."},
		{s.isReturn && wire.OneOf(s.text("Service.Code"), "13 59 82 83 84 85 86 C6 C7 C8"), "121320", "The service is not available for returns."},
		{s.isReturn && s.has(transport+".BillReceiver"), "121526", "The receiver cannot pay for a return."},
		{s.has(transport+".BillShipper") && s.text(transport+".BillShipper.AccountNumber") != s.text("Shipper.ShipperNumber"), "120415", "The payer must be the shipper."},
		{noDuties && s.paysDuties(payment), "121521", "A domestic shipment cannot have a payer of duties."},
	}
}

var spanishTerritory = regexp.MustCompile(`^ES(35|38|51|52)\d{3}$`)

// inSpanishTerritory reports whether a party has the country ES, although UPS has another code for its area.
func (s shipment) inSpanishTerritory(party string) bool {
	return spanishTerritory.MatchString(s.text(party+".Address.CountryCode") + s.text(party+".Address.PostalCode"))
}

func (s shipment) paysDuties(payment string) bool {
	return s.Get(payment + `.ShipmentCharge.#(Type=="02")`).Exists()
}

// purchaseRules returns the rules of the Shipping API.
func (s shipment) purchaseRules() []rule {
	onPackage := s.from == s.to && wire.OneOf(s.from, "US PR")
	needsTotal, total := !s.isReturn && s.from == "US" && wire.OneOf(s.to, "CA PR"), s.Get("InvoiceLineTotal.MonetaryValue")
	needsContact := s.from != s.to || s.text("Service.Code") == "14"
	return slices.Concat(s.commonRules("PaymentInformation"), s.partyRules(), []rule{
		{!servicePattern.MatchString(s.text("Service.Code")), "120500", "The service code is not valid."},
		{!s.isReturn && s.shipper != s.from, "120317", "The origin must be in the shipper's country."},
		{s.Get("ReferenceNumber.#").Int() > 2 || s.Get("Package.0.ReferenceNumber.#").Int() > 5, "10002", "There are too many references."},
		{onPackage && s.has("ReferenceNumber"), "120541", "A shipment reference is not allowed on this route."},
		{!onPackage && s.has("Package.0.ReferenceNumber"), "120542", "A package reference is not allowed on this route."},
		{(s.from != s.to || s.from == "AE") && !s.has("Description"), "120512", "A description of the goods is required."},
		{needsContact && !s.has("ShipTo.AttentionName ShipTo.Phone.Number"), "120209", "The recipient's name and phone number are required."},
		{s.from != s.to && !s.has("Shipper.AttentionName Shipper.Phone.Number"), "120109", "The shipper's name and phone number are required."},
		{s.isReturn && !s.has("Package.0.Description"), "120623", "A return needs a package description."},
		{(s.from == "MX" || s.to == "MX") && !s.has("Package.0.Description"), "121984", "A package in a Mexico shipment must have a Merchandise Description."},
		{wire.TooLong(s.text("Package.0.Description"), 35), "120623", "The package description is not valid."},
		{s.isReturn && wire.OneOf(s.text("Package.0.Packaging.Code"), "24 25"), "121510", "The packaging is not available for returns."},
		{s.has("DocumentsOnlyIndicator") && (s.from == s.to || s.from == "US" || wire.OneOf(s.to, "CA PR MX")), "120523", "Documents only is not valid on this route."},
		{!needsTotal && total.Exists(), "120504", "An invoice total is not allowed on this route."},
		{needsTotal && !invoiceTotalPattern.MatchString(total.Str), "120539", "The invoice total must be a whole number from 1 to 99999999."},
	}, s.formRules())
}

var invoiceTotalPattern = regexp.MustCompile(`^[1-9][0-9]{0,7}$`)
