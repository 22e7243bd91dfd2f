package easypost

import (
	"encoding/json/jsontext"
	"fmt"
	"strconv"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// orderRequest is the body of POST /shipments.
type orderRequest struct {
	Shipment *shipmentRequest `json:"shipment"`
}

type shipmentRequest struct {
	Reference       string         `json:"reference"`
	ToAddress       *address       `json:"to_address"`
	FromAddress     *address       `json:"from_address"`
	ReturnTo        *address       `json:"return_address,omitzero"`
	Parcel          *parcel        `json:"parcel"`
	Options         options        `json:"options"`
	IsReturn        bool           `json:"is_return"`
	CustomsInfo     jsontext.Value `json:"customs_info"`
	TaxIDs          jsontext.Value `json:"tax_identifiers,omitzero"`
	CarrierAccounts []string       `json:"carrier_accounts"`
	Service         string         `json:"service"`
}

// chosenRate is the rate in a purchase. Only its id is used.
type chosenRate struct {
	ID   string         `json:"id"`
	Rest jsontext.Value `json:",inline"`
}

// maxOunces is the weight limit of UPS and FedEx.
const maxOunces = 150 * 16

var formats = map[string]ledger.Format{"": "png", "PNG": "png", "PDF": "pdf", "ZPL": "zpl"}

// validate returns the first invalid field and the reason, or empty strings. A request for rates needs only the
// postal codes of its addresses.
func (o orderRequest) validate(ratesOnly bool) (field, message string) {
	order := o.Shipment
	switch {
	case order == nil:
		return "shipment", "cannot be blank"
	case order.Parcel == nil || len(order.Parcel.Weight.Value) == 0:
		return "parcel.weight", "cannot be blank"
	case order.Parcel.Weight.float() > maxOunces:
		return "parcel.weight", "is in ounces and above the limit"
	case formats[order.Options.LabelFormat] == "":
		return "options.label_format", "must be PNG, PDF or ZPL"
	case !isPartyType(order.Options.Carriers.UPS.Shipper), !isPartyType(order.Options.Carriers.UPS.Consignee):
		return "options.carrier_options.ups", "types must be business, consumer or not_applicable"
	case order.Service != "" && len(order.CarrierAccounts) == 0:
		return "carrier_accounts", "cannot be blank"
	}
	if sides := order.Parcel; len(sides.Length.Value)+len(sides.Width.Value)+len(sides.Height.Value) > 0 &&
		(len(sides.Length.Value) == 0 || len(sides.Width.Value) == 0 || len(sides.Height.Value) == 0) {
		return "parcel", "needs all three of length, width and height"
	}
	groundOnly := wire.OneOf(order.Options.Hazmat, "LIMITED_QUANTITY CLASS_9_NEW_LITHIUM_INDIVIDUAL")
	if groundOnly && wire.Grams(order.Parcel.Weight.float(), wire.Ounce) > wire.MaxGroundOnlyGrams {
		return "parcel.weight", "is limited to 30 kg for this hazardous material"
	}
	if code := order.Parcel.PredefinedPackage; (groundOnly || order.Options.DryIce) && code != nil && wire.SoftPackaging(*code) {
		return "parcel.predefined_package", "must be rigid for this hazardous material"
	}
	if field := order.ToAddress.invalidField(ratesOnly); field != "" {
		return "to_address." + field, "cannot be blank"
	}
	if field := order.FromAddress.invalidField(ratesOnly); field != "" {
		return "from_address." + field, "cannot be blank"
	}
	described := gjson.GetBytes(order.CustomsInfo, "contents_explanation").Str != "" || order.Options.Contents != ""
	if !described && (*order.FromAddress.Country == "MX" || *order.ToAddress.Country == "MX") {
		return "customs_info.contents_explanation", "cannot be blank"
	}
	return "", ""
}

func isPartyType(value string) bool {
	return value == "" || wire.OneOf(value, "business consumer not_applicable")
}

// invalidField returns the name of the first missing or invalid field, or "".
func (a *address) invalidField(ratesOnly bool) string {
	blank := func(s *string) bool { return s == nil || strings.TrimSpace(*s) == "" }
	switch {
	case a == nil:
		return "street1"
	case ratesOnly && !blank(a.Country) && (!blank(a.Zip) || !blank(a.City) && !wire.LacksPostalCode(*a.Country, "")):
		return ""
	case blank(a.Name) && blank(a.Company):
		return "name"
	case blank(a.Street1):
		return "street1"
	case blank(a.City):
		return "city"
	case blank(a.Country):
		return "country"
	case blank(a.Zip) && wire.LacksPostalCode(*a.Country, ""):
		return "zip"
	}
	return ""
}

// number accepts a JSON number or a numeric string, and encodes as a number.
type number struct{ jsontext.Value }

func (n *number) UnmarshalJSON(b []byte) error {
	text := strings.Trim(string(b), `"`)
	if text == "null" {
		return nil
	}
	_, fraction, _ := strings.Cut(text, ".")
	if v, err := strconv.ParseFloat(text, 64); err != nil || v <= 0 || len(fraction) > 2 {
		return fmt.Errorf("%s is not a positive number with at most two decimals", b)
	}
	n.Value = jsontext.Value(text)
	return nil
}

func (n number) MarshalJSON() ([]byte, error) {
	if len(n.Value) == 0 {
		return []byte("null"), nil
	}
	return n.Value, nil
}

func (n number) float() float64 {
	f, _ := strconv.ParseFloat(string(n.Value), 64)
	return f
}
