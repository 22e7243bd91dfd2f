package easyship

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/units"
)

// order is the body of POST /shipments.
type order struct {
	Origin      address `json:"origin_address"`
	Destination address `json:"destination_address"`
	Insurance   struct {
		Insured  bool           `json:"is_insured"`
		Amount   jsontext.Value `json:"insured_amount,omitzero"`
		Currency string         `json:"insured_currency,omitzero"`
	} `json:"insurance"`
	Order    orderData `json:"order_data"`
	Courier  selection `json:"courier_selection"`
	Settings settings  `json:"shipping_settings"`
	Parcels  []parcel  `json:"parcels"`

	Sender      *address `json:"sender_address,omitzero"`
	Residential bool     `json:"set_as_residential,omitzero"`
}

type address struct {
	Name       string `json:"contact_name"`
	Company    string `json:"company_name,omitzero"`
	Phone      string `json:"contact_phone"`
	Email      string `json:"contact_email"`
	Line1      string `json:"line_1"`
	Line2      string `json:"line_2,omitzero"`
	City       string `json:"city"`
	State      string `json:"state,omitzero"`
	PostalCode string `json:"postal_code"`
	Country    string `json:"country_alpha2"`
}

type orderData struct {
	Platform string `json:"platform_name,omitzero"`
	Number   string `json:"platform_order_number"`
}

type selection struct {
	Courier  string `json:"selected_courier_id"`
	Fallback bool   `json:"allow_courier_fallback"`
	Rules    bool   `json:"apply_shipping_rules"`
}

type settings struct {
	Units struct {
		Weight     string `json:"weight"`
		Dimensions string `json:"dimensions"`
	} `json:"units"`
	Buy         bool `json:"buy_label"`
	Synchronous bool `json:"buy_label_synchronous"`
	Printing    struct {
		Format string `json:"format"`
		Label  string `json:"label"`
	} `json:"printing_options"`
}

type parcel struct {
	Weight jsontext.Value `json:"total_actual_weight"`
	Box    *box           `json:"box,omitzero"`
	Items  []item         `json:"items"`
}

type box struct {
	Slug   string         `json:"slug"`
	Length jsontext.Value `json:"length"`
	Width  jsontext.Value `json:"width"`
	Height jsontext.Value `json:"height"`
}

type item struct {
	Description string         `json:"description"`
	Category    string         `json:"category"`
	Quantity    int            `json:"quantity"`
	Weight      jsontext.Value `json:"actual_weight"`
	Currency    string         `json:"declared_currency"`
	Value       jsontext.Value `json:"declared_customs_value"`
	Origin      string         `json:"origin_country_alpha2"`
}

// The steps in which weights and lengths go out. They are those of [carrier.Measures], so that
// a whole pound or inch is not rounded up on its way to a courier that charges by it.
const (
	kilogramDecimals   = 12
	centimetreDecimals = 7
)

// encodeOrder gives the same bytes for the same purchase, on every attempt and in every process. It
// fails only on text that is not UTF-8.
func (a *Adapter) encodeOrder(p carrier.Purchase) ([]byte, error) {
	body, err := json.Marshal(a.newOrder(p))
	if err != nil {
		return nil, fmt.Errorf("encoding order %s: %w", p.Reference, err)
	}
	return body, nil
}

func (a *Adapter) newOrder(p carrier.Purchase) order {
	s := p.Shipment
	o := order{
		Origin:      newAddress(s.ShipFrom),
		Destination: newAddress(s.ShipTo),
		Order:       orderData{Number: p.Reference},
		// Another courier than the one that was ordered is another label at another price.
		Courier:  selection{Courier: a.cfg.Services[s.Service], Fallback: false, Rules: false},
		Settings: settings{Buy: true, Synchronous: true},
		Parcels:  []parcel{a.newParcel(s)},
	}
	o.Settings.Units.Weight, o.Settings.Units.Dimensions = "kg", "cm"
	o.Settings.Printing.Format, o.Settings.Printing.Label = string(s.Format), "4x6"
	if p.RequestFormat == carrier.RequestFormat1 {
		return o
	}
	// Without a sender address, the label shows the account's default [recorded].
	o.Origin.Company = cmp.Or(o.Origin.Company, o.Origin.Name)
	o.Sender, o.Residential = new(o.Origin), s.ShipTo.IsResidential()
	if s.LabelSize == "a4" {
		o.Settings.Printing.Label = "A4"
	}
	if v := s.InsuredValue; v != nil {
		o.Insurance.Insured, o.Insurance.Amount, o.Insurance.Currency = true, carrierhttp.Number(carrier.Money(*v)), v.Currency
	}
	return o
}

func (a *Adapter) newParcel(s carrier.Shipment) parcel {
	m := s.Measures()
	weight := units.Kilogram.Number(m.Weight, kilogramDecimals)
	p := parcel{Weight: weight, Items: []item{{
		Description: a.cfg.Contents.Description,
		Category:    a.cfg.Contents.Category,
		Quantity:    1,
		Weight:      weight,
		Currency:    a.cfg.Currency,
		Value:       jsontext.Value(a.cfg.Contents.Value),
		Origin:      s.ShipFrom.Country,
	}}}
	if s.Dimensions != nil {
		p.Box = &box{Slug: "custom", Length: centimetres(m.Length), Width: centimetres(m.Width), Height: centimetres(m.Height)}
	}
	return p
}

func centimetres(nm int64) jsontext.Value {
	return units.Centimetre.Number(nm, centimetreDecimals)
}

func newAddress(a carrier.Address) address {
	a = carrierhttp.Trimmed(a)
	return address{
		Name:       a.Name,
		Company:    a.Company,
		Phone:      a.Phone,
		Email:      a.Email,
		Line1:      a.Street1,
		Line2:      a.Street2,
		City:       a.City,
		State:      a.State,
		PostalCode: a.PostalCode,
		Country:    a.Country,
	}
}

func (a address) plain() *carrier.Address {
	return &carrier.Address{
		Name: a.Name, Company: a.Company, Street1: a.Line1, Street2: a.Line2, City: a.City, State: a.State,
		PostalCode: a.PostalCode, Country: a.Country, Phone: a.Phone, Email: a.Email,
	}
}
