package shipengine

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/units"
)

// decimals is how finely weights and lengths are sent. ShipEngine takes any number; the carriers behind
// it weigh in tenths of an ounce at the finest.
const decimals = 1

const (
	ounce = "ounce"
	inch  = "inch"
)

// noPostalCode fills a field that the specification requires even in countries without postal codes.
const noPostalCode = "00000"

// order is the body of POST /shipments.
type order struct {
	Shipments []orderedShipment `json:"shipments"`
}

type orderedShipment struct {
	ExternalShipmentID string           `json:"external_shipment_id,omitzero"`
	CarrierID          string           `json:"carrier_id"`
	ServiceCode        string           `json:"service_code,omitzero"`
	ShipTo             address          `json:"ship_to"`
	ShipFrom           address          `json:"ship_from"`
	Packages           []orderedPackage `json:"packages"`

	ReturnTo     address  `json:"return_to,omitzero"`
	ShipDate     string   `json:"ship_date,omitzero"`
	IsReturn     bool     `json:"is_return,omitzero"`
	Confirmation string   `json:"confirmation,omitzero"`
	Insurer      string   `json:"insurance_provider,omitzero"`
	Advanced     object   `json:"advanced_options,omitzero"`
	Customs      object   `json:"customs,omitzero"`
	TaxIDs       []object `json:"tax_identifiers,omitzero"`
}

type orderedPackage struct {
	parcels

	Code     string             `json:"package_code,omitzero"`
	Value    *amount            `json:"insured_value,omitzero"`
	Messages map[string]*string `json:"label_messages,omitzero"`
	Products []object           `json:"products,omitzero"`
	Contents string             `json:"content_description,omitzero"`
}

type address struct {
	Name          string `json:"name,omitzero"`
	CompanyName   string `json:"company_name,omitzero"`
	Phone         string `json:"phone,omitzero"`
	Email         string `json:"email,omitzero"`
	AddressLine1  string `json:"address_line1,omitzero"`
	AddressLine2  string `json:"address_line2,omitzero"`
	CityLocality  string `json:"city_locality,omitzero"`
	StateProvince string `json:"state_province,omitzero"`
	PostalCode    string `json:"postal_code,omitzero"`
	CountryCode   string `json:"country_code,omitzero"`
	Residential   string `json:"address_residential_indicator,omitzero"`
}

// parcels is one package; its numbers are texts that were never floats.
type parcels struct {
	Weight     weight      `json:"weight"`
	Dimensions *dimensions `json:"dimensions,omitzero"`
}

type weight struct {
	Value jsontext.Value `json:"value"`
	Unit  string         `json:"unit"`
}

type dimensions struct {
	Unit   string         `json:"unit"`
	Length jsontext.Value `json:"length"`
	Width  jsontext.Value `json:"width"`
	Height jsontext.Value `json:"height"`
}

// encodeOrder fails only on text that is not UTF-8.
func (a *Adapter) encodeOrder(p carrier.Purchase) ([]byte, error) {
	body, err := json.Marshal(order{Shipments: []orderedShipment{a.newShipment(p)}}, json.Deterministic(true))
	if err != nil {
		return nil, fmt.Errorf("encoding order %s: %w", p.Reference, err)
	}
	return body, nil
}

func (a *Adapter) newShipment(p carrier.Purchase) orderedShipment {
	s := p.Shipment
	w := orderedShipment{
		ExternalShipmentID: p.Reference,
		CarrierID:          a.cfg.CarrierID,
		ServiceCode:        s.Service,
		ShipTo:             newAddress(s.ShipTo),
		ShipFrom:           newAddress(s.ShipFrom),
	}
	for _, parcel := range newParcels(s) {
		w.Packages = append(w.Packages, orderedPackage{parcels: parcel})
	}
	w.addOptions(s)
	if s.ReturnAddress != nil {
		w.ReturnTo = newAddress(*s.ReturnAddress)
	}
	return w
}

func newAddress(a carrier.Address) address {
	a = carrierhttp.Trimmed(a)
	w := address{
		Name: a.Name, CompanyName: a.Company, Phone: a.Phone, AddressLine1: a.Street1, AddressLine2: a.Street2,
		Email: carrierhttp.Email(a, maxEmail), CityLocality: a.City, PostalCode: cmp.Or(a.PostalCode, noPostalCode), CountryCode: a.Country,
		StateProvince: cmp.Or(a.State, a.Country), // the schema requires a value even where addresses have no state
	}
	if a.Residential != nil {
		w.Residential = map[bool]string{true: "yes", false: "no"}[*a.Residential]
	}
	return w
}

// plain leaves out the placeholders of [newAddress].
func (w address) plain() *carrier.Address {
	a := &carrier.Address{Name: w.Name, Company: w.CompanyName, Street1: w.AddressLine1, Street2: w.AddressLine2, City: w.CityLocality, Country: w.CountryCode}
	if w.PostalCode != noPostalCode {
		a.PostalCode = w.PostalCode
	}
	if w.StateProvince != w.CountryCode {
		a.State = w.StateProvince
	}
	return a
}

func newParcels(s carrier.Shipment) (list []parcels) {
	for _, parcel := range s.Parcels() {
		list = append(list, newParcel(parcel))
	}
	return list
}

func newParcel(s carrier.Shipment) parcels {
	m := s.Measures()
	p := parcels{Weight: weight{Value: units.Ounce.Number(m.Weight, decimals), Unit: ounce}}
	if s.Dimensions != nil {
		p.Dimensions = &dimensions{
			Unit:   inch,
			Length: units.Inch.Number(m.Length, decimals),
			Width:  units.Inch.Number(m.Width, decimals),
			Height: units.Inch.Number(m.Height, decimals),
		}
	}
	return p
}

// grams returns the packages' total weight, or 0 if one has no weight in the unit that was sent.
func grams(packages []parcels) (total int64) {
	for _, p := range packages {
		g, err := units.Ounce.ToMetric(string(p.Weight.Value))
		if err != nil || p.Weight.Unit != ounce {
			return 0
		}
		total += g
	}
	return total
}

// shipment is a shipment as ShipEngine shows it.
type shipment struct {
	ShipmentID         string         `json:"shipment_id"`
	ExternalShipmentID string         `json:"external_shipment_id"`
	CarrierID          string         `json:"carrier_id"`
	ServiceCode        string         `json:"service_code"`
	ShipmentStatus     string         `json:"shipment_status"`
	ShipTo             address        `json:"ship_to"`
	Packages           []parcels      `json:"packages"`
	Errors             jsontext.Value `json:"errors"`

	ShipDate carrierhttp.Lenient[string] `json:"ship_date"`
}

// amount is money: a JSON number, and the currency in lower case.
type amount struct {
	Currency string         `json:"currency"`
	Amount   jsontext.Value `json:"amount"`
}

// money reads an amount without a float on the way.
func (a amount) money() (carrier.Money, bool) {
	currency := strings.ToUpper(a.Currency)
	if !carrier.IsCurrency(currency) || a.Amount.Kind() != '0' {
		return carrier.Money{}, false
	}
	text := string(a.Amount)
	if strings.Contains(text, ".") {
		text = strings.TrimSuffix(strings.TrimRight(text, "0"), ".")
	}
	cents, err := carrier.ParseCents(text, currency)
	return carrier.Money{Cents: cents, Currency: currency}, err == nil && cents >= 0
}
