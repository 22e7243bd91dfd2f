package shipengine

import (
	"encoding/json/jsontext"
	"slices"
	"strings"
	"time"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

type shipment struct {
	ShipmentID         string         `json:"shipment_id,omitzero"`
	CarrierID          string         `json:"carrier_id"`
	ServiceCode        string         `json:"service_code"`
	ExternalShipmentID string         `json:"external_shipment_id"`
	ShipmentNumber     string         `json:"shipment_number,omitzero"`
	ExternalOrderID    string         `json:"external_order_id,omitzero"`
	ShipDate           string         `json:"ship_date,omitzero"`
	CreatedAt          time.Time      `json:"created_at,omitzero"`
	ShipmentStatus     string         `json:"shipment_status,omitzero"`
	ValidateAddress    string         `json:"validate_address,omitzero"`
	Confirmation       string         `json:"confirmation,omitzero"`
	InsuranceProvider  string         `json:"insurance_provider,omitzero"`
	AdvancedOptions    jsontext.Value `json:"advanced_options,omitzero"`
	ShipTo             *address       `json:"ship_to"`
	ShipFrom           *address       `json:"ship_from"`
	ReturnTo           *address       `json:"return_to,omitzero"`
	Packages           []parcel       `json:"packages"`

	IsReturn jsontext.Value `json:"is_return,omitzero"`
	Customs  jsontext.Value `json:"customs,omitzero"`
	TaxIDs   jsontext.Value `json:"tax_identifiers,omitzero"`
}

type address struct {
	Name                 string `json:"name"`
	Phone                string `json:"phone,omitzero"`
	Email                string `json:"email,omitzero"`
	CompanyName          string `json:"company_name,omitzero"`
	AddressLine1         string `json:"address_line1"`
	AddressLine2         string `json:"address_line2,omitzero"`
	AddressLine3         string `json:"address_line3,omitzero"`
	CityLocality         string `json:"city_locality"`
	StateProvince        string `json:"state_province"`
	PostalCode           string `json:"postal_code"`
	CountryCode          string `json:"country_code"`
	ResidentialIndicator string `json:"address_residential_indicator,omitzero"`
}

type parcel struct {
	PackageCode   string         `json:"package_code,omitzero"`
	Weight        weight         `json:"weight"`
	Dimensions    *dimensions    `json:"dimensions,omitzero"`
	LabelMessages jsontext.Value `json:"label_messages,omitzero"`

	Value    jsontext.Value `json:"insured_value,omitzero"`
	Products jsontext.Value `json:"products,omitzero"`
	Contents string         `json:"content_description,omitzero"`
}

type weight struct {
	Value float64 `json:"value"`
	Unit  string  `json:"unit"`
}

type dimensions struct {
	Unit   string  `json:"unit"`
	Length float64 `json:"length"`
	Width  float64 `json:"width"`
	Height float64 `json:"height"`
}

var weightUnits = map[string]float64{"pound": wire.Pound, "ounce": wire.Ounce, "gram": 1, "kilogram": 1000}

var services = []string{
	"usps_ground_advantage", "usps_priority_mail", "usps_priority_mail_express",
	"ups_ground", "ups_next_day_air", "fedex_ground", "usps_priority_mail_international",
}

const maxPounds = 150

// validate returns the first invalid field and the reason, or empty strings.
func (sh shipment) validate() (field, message string) {
	switch {
	case sh.ShipmentID != "" || sh.ShipmentStatus != "" || !sh.CreatedAt.IsZero():
		return "shipment_id", "It is read-only."
	case !strings.HasPrefix(sh.CarrierID, "se-"):
		return "carrier_id", "It is required, and begins with se-."
	case !slices.Contains(services, sh.ServiceCode):
		return "service_code", "It is not one that is offered."
	case len(sh.Packages) == 0 || len(sh.Packages) > 99:
		return "packages", "There must be 1 to 99."
	case len(sh.Packages) > 1 && strings.HasPrefix(sh.ServiceCode, "usps_"):
		return "packages", "The service does not support multi-package shipments."
	}
	if field := sh.ShipTo.invalidField(); field != "" {
		return "ship_to." + field, "It is required."
	}
	if field := sh.ShipFrom.invalidField(); field != "" {
		return "ship_from." + field, "It is required."
	}
	for _, p := range sh.Packages {
		if field, message := sh.validatePackage(p); field != "" {
			return field, message
		}
	}
	return "", ""
}

func (sh shipment) validatePackage(p parcel) (field, message string) {
	switch d := p.Dimensions; {
	case weightUnits[p.Weight.Unit] == 0:
		return "packages.weight.unit", "It must be pound, ounce, gram or kilogram."
	case p.Weight.Value <= 0 || p.weightG() > wire.Grams(maxPounds, wire.Pound):
		return "packages.weight.value", "It must be above 0 and at most 150 pounds."
	case d != nil && d.Unit != "inch" && d.Unit != "centimeter":
		return "packages.dimensions.unit", "It must be inch or centimeter."
	case d != nil && min(d.Length, d.Width, d.Height) <= 0:
		return "packages.dimensions", "They must be above 0."
	}
	return sh.brokenRule(p)
}

func (p parcel) weightG() int64 {
	return wire.Grams(p.Weight.Value, weightUnits[p.Weight.Unit])
}

// invalidField returns the name of the first missing or invalid field, or "".
func (a *address) invalidField() string {
	switch {
	case a == nil || a.Name == "":
		return "name"
	case a.AddressLine1 == "":
		return "address_line1"
	case a.CityLocality == "":
		return "city_locality"
	case a.StateProvince == "" && a.CountryCode == "US":
		return "state_province"
	case a.PostalCode == "":
		return "postal_code"
	case len(a.CountryCode) != 2:
		return "country_code"
	}
	return ""
}

// papers lists the layouts other than the default, which is 4 by 6 inches.
var papers = map[string]ledger.Paper{"letter": ledger.Letter, "A4": ledger.PaperA4, "A6": ledger.PaperA6}

func (sh shipment) ledgerOrder(f ledger.Format, layout string) ledger.Order {
	var weights []int64
	for _, p := range sh.Packages {
		weights = append(weights, p.weightG())
	}
	o := ledger.Order{Reference: sh.ExternalShipmentID, Service: sh.ServiceCode, Format: f, Paper: papers[layout]}
	o.SetWeights(weights)
	return o
}
