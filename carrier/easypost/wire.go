package easypost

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

// decimals is how finely EasyPost measures: ounces and inches "go to one decimal point" [documented].
const decimals = 1

// order is the body of POST /shipments. It names neither service nor carrier_accounts: with both of
// them EasyPost would buy at once, before the id of what is bought is stored.
type order struct {
	Shipment orderedShipment `json:"shipment"`
}

type orderedShipment struct {
	Reference   string  `json:"reference"`
	ToAddress   address `json:"to_address"`
	FromAddress address `json:"from_address"`
	Parcel      parcel  `json:"parcel"`
	Options     object  `json:"options"`

	ReturnTo address  `json:"return_address,omitzero"`
	IsReturn bool     `json:"is_return,omitzero"`
	Customs  object   `json:"customs_info,omitzero"`
	TaxIDs   []object `json:"tax_identifiers,omitzero"`
}

type address struct {
	Name    string `json:"name,omitzero"`
	Company string `json:"company,omitzero"`
	Street1 string `json:"street1,omitzero"`
	Street2 string `json:"street2,omitzero"`
	City    string `json:"city,omitzero"`
	State   string `json:"state,omitzero"`
	Zip     string `json:"zip,omitzero"`
	Country string `json:"country,omitzero"`
	Phone   string `json:"phone,omitzero"`
	Email   string `json:"email,omitzero"`

	Residential *bool `json:"residential,omitzero"`
}

// parcel is in inches and ounces. Its numbers are texts that were never floats.
type parcel struct {
	Length jsontext.Value `json:"length,omitzero"`
	Width  jsontext.Value `json:"width,omitzero"`
	Height jsontext.Value `json:"height,omitzero"`
	Weight jsontext.Value `json:"weight"`

	Packaging string `json:"predefined_package,omitzero"`
}

// encodeOrder fails only on text that is not UTF-8.
func (a *Adapter) encodeOrder(p carrier.Purchase) ([]byte, error) {
	body, err := json.Marshal(order{a.newShipment(p.Reference, p.Shipment)})
	if err != nil {
		return nil, fmt.Errorf("encoding order %s: %w", p.Reference, err)
	}
	return body, nil
}

func (a *Adapter) newShipment(reference string, s carrier.Shipment) orderedShipment {
	w := orderedShipment{
		Reference:   reference,
		ToAddress:   newAddress(s.ShipTo),
		FromAddress: newAddress(s.ShipFrom),
		ReturnTo:    returnAddress(s),
		Parcel:      newParcel(s),
		Options:     object{"label_format": strings.ToUpper(string(s.Format)), "carrier_options": a.carrierOptions(s)},
	}
	w.addOptions(s)
	w.addGoods(a.company(), s)
	if s.ShipToConfirmed && a.canSkipAddressCheck(s) {
		w.Options["address_validation_level"] = "0"
	}
	return w
}

// returnAddress is the zero address, which is not sent, if the shipment has none.
func returnAddress(s carrier.Shipment) address {
	return newAddress(*cmp.Or(s.ReturnAddress, &carrier.Address{}))
}

func newAddress(a carrier.Address) address {
	a = carrierhttp.Trimmed(a)
	return address{
		Name: a.Name, Company: a.Company, Street1: a.Street1, Street2: a.Street2, City: a.City,
		State: a.State, Zip: a.PostalCode, Country: a.Country, Phone: a.Phone, Email: a.Email, Residential: a.Residential,
	}
}

func (a address) plain() *carrier.Address {
	return &carrier.Address{
		Name: a.Name, Company: a.Company, Street1: a.Street1, Street2: a.Street2, City: a.City,
		State: a.State, PostalCode: a.Zip, Country: a.Country,
	}
}

func newParcel(s carrier.Shipment) parcel {
	m := s.Measures()
	p := parcel{Weight: units.Ounce.Number(m.Weight, decimals), Packaging: s.Packaging}
	if s.Dimensions != nil {
		p.Length = units.Inch.Number(m.Length, decimals)
		p.Width = units.Inch.Number(m.Width, decimals)
		p.Height = units.Inch.Number(m.Height, decimals)
	}
	return p
}

// shipment is a shipment as EasyPost shows it: made, sold or refunded.
type shipment struct {
	ID           string `json:"id"`
	Reference    string `json:"reference"`
	TrackingCode string `json:"tracking_code"`

	// OrderID is set for a piece of a multi-piece shipment.
	OrderID carrierhttp.Optional[string] `json:"order_id"`

	// CreatedAt is text of RFC 3339, and only bounds a look-up: it need not be readable.
	CreatedAt jsontext.Value `json:"created_at"`

	// PostageLabel is null until the shipment is sold: it alone tells.
	PostageLabel *postageLabel `json:"postage_label"`
	SelectedRate *rate         `json:"selected_rate"`
	RefundStatus string        `json:"refund_status"`

	Status  carrierhttp.Optional[string] `json:"status"`
	Tracker jsontext.Value               `json:"tracker"`

	Mode  carrierhttp.Optional[string] `json:"mode"`
	Forms wireForms                    `json:"forms"`
	Fees  carrierhttp.Optional[[]fee]  `json:"fees"`

	Rates    carrierhttp.Optional[[]rate]    `json:"rates"`
	Messages carrierhttp.Optional[[]message] `json:"messages"`

	Parcel carrierhttp.Optional[weighed] `json:"parcel"`
	To     carrierhttp.Optional[address] `json:"to_address"`
}

type fee struct {
	Type   string         `json:"type"`
	Amount jsontext.Value `json:"amount"`
}

type weighed struct {
	Weight jsontext.Value `json:"weight"`
}

type postageLabel struct {
	URL      carrierhttp.Optional[string] `json:"label_url"`
	FileType carrierhttp.Optional[string] `json:"label_file_type"`
	PDFURL   carrierhttp.Optional[string] `json:"label_pdf_url"`
	ZPLURL   carrierhttp.Optional[string] `json:"label_zpl_url"`
}

// rate is one offer, and the one that was bought. Its amount is decimal text.
type rate struct {
	ID               carrierhttp.Optional[string] `json:"id"`
	Carrier          string                       `json:"carrier"`
	CarrierAccountID string                       `json:"carrier_account_id"`
	Service          string                       `json:"service"`
	Rate             jsontext.Value               `json:"rate"`
	Currency         carrierhttp.Optional[string] `json:"currency"`

	DeliveryDays carrierhttp.Days            `json:"delivery_days"`
	DeliveryDate carrierhttp.Lenient[string] `json:"delivery_date"`
}

func (r rate) delivery() carrier.Delivery {
	return carrier.NewDelivery(int(r.DeliveryDays), r.DeliveryDate.Value)
}

// cost reads the rate without a float on the way.
func (r rate) cost() (carrier.Money, bool) {
	currency := r.Currency.Value
	cents, err := carrierhttp.Cents(r.Rate, currency)
	return carrier.Money{Cents: cents, Currency: currency}, r.Rate.Kind() == '"' && err == nil && cents >= 0 && carrier.IsCurrency(currency)
}

// message is why a carrier offers no rate: in its own words, not EasyPost's, and perhaps no text.
type message struct {
	Carrier string         `json:"carrier"`
	Message jsontext.Value `json:"message"`
}

// text returns the empty string for anything but text.
func text(raw jsontext.Value) string {
	var s string
	if raw.Kind() != '"' || json.Unmarshal(raw, &s) != nil {
		return ""
	}
	return s
}
