package easyship

import (
	"encoding/json/jsontext"
	"slices"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// orderRequest is the body of POST /shipments.
type orderRequest struct {
	OriginAddress      *address       `json:"origin_address"`
	SenderAddress      *address       `json:"sender_address,omitzero"`
	ReturnAddress      *address       `json:"return_address,omitzero"`
	DestinationAddress *address       `json:"destination_address"`
	CourierSelection   selection      `json:"courier_selection"`
	Incoterms          string         `json:"incoterms,omitzero"`
	Insurance          jsontext.Value `json:"insurance,omitzero"`
	Metadata           jsontext.Value `json:"metadata,omitzero"`
	SetAsResidential   bool           `json:"set_as_residential,omitzero"`
	Return             bool           `json:"return,omitzero"`
	OrderData          orderData      `json:"order_data"`
	ShippingSettings   settings       `json:"shipping_settings"`
	Parcels            []parcel       `json:"parcels"`
}

type address struct {
	Line1         string `json:"line_1"`
	Line2         string `json:"line_2,omitzero"`
	City          string `json:"city"`
	State         string `json:"state,omitzero"`
	PostalCode    string `json:"postal_code"`
	CountryAlpha2 string `json:"country_alpha2"`
	CompanyName   string `json:"company_name,omitzero"`
	ContactName   string `json:"contact_name"`
	ContactPhone  string `json:"contact_phone,omitzero"`
	ContactEmail  string `json:"contact_email,omitzero"`
}

type selection struct {
	SelectedCourierID       string `json:"selected_courier_id"`
	AllowCourierFallback    bool   `json:"allow_courier_fallback"`
	ApplyShippingRules      bool   `json:"apply_shipping_rules"`
	ListUnavailableCouriers bool   `json:"list_unavailable_couriers"`
}

type orderData struct {
	PlatformName        string   `json:"platform_name,omitzero"`
	PlatformOrderNumber string   `json:"platform_order_number"`
	OrderCreatedAt      string   `json:"order_created_at,omitzero"`
	OrderTagList        []string `json:"order_tag_list,omitzero"`
	SellerNotes         string   `json:"seller_notes,omitzero"`
	BuyerNotes          string   `json:"buyer_notes,omitzero"`
}

type settings struct {
	BuyLabel            bool           `json:"buy_label"`
	BuyLabelSynchronous bool           `json:"buy_label_synchronous"`
	AdditionalServices  jsontext.Value `json:"additional_services,omitzero"`
	PrintingOptions     struct {
		Format            string `json:"format"`
		Label             string `json:"label"`
		CommercialInvoice string `json:"commercial_invoice,omitzero"`
		PackingSlip       string `json:"packing_slip,omitzero"`
		Remarks           string `json:"remarks,omitzero"`
	} `json:"printing_options"`
	Units struct {
		Weight     string `json:"weight"`
		Dimensions string `json:"dimensions"`
	} `json:"units"`
}

type parcel struct {
	TotalActualWeight float64 `json:"total_actual_weight"`
	Box               *box    `json:"box,omitzero"`
	Items             []item  `json:"items"`
}

type box struct {
	Slug   string  `json:"slug,omitzero"`
	Length float64 `json:"length"`
	Width  float64 `json:"width"`
	Height float64 `json:"height"`
	Weight float64 `json:"weight,omitzero"`
}

type item struct {
	Description          string         `json:"description"`
	Category             string         `json:"category,omitzero"`
	HSCode               string         `json:"hs_code,omitzero"`
	SKU                  string         `json:"sku,omitzero"`
	Quantity             int64          `json:"quantity"`
	ActualWeight         float64        `json:"actual_weight,omitzero"`
	DeclaredCurrency     string         `json:"declared_currency"`
	DeclaredCustomsValue float64        `json:"declared_customs_value"`
	OriginCountryAlpha2  string         `json:"origin_country_alpha2,omitzero"`
	Dimensions           jsontext.Value `json:"dimensions,omitzero"`
	ContainsLiquids      bool           `json:"contains_liquids,omitzero"`
	ContainsPI966        bool           `json:"contains_battery_pi966,omitzero"`
	ContainsPI967        bool           `json:"contains_battery_pi967,omitzero"`
}

var (
	weightUnits = map[string]float64{"": 1000, "kg": 1000, "g": 1, "lb": wire.Pound, "oz": wire.Ounce}

	// The format "url" links to a PDF. The others are returned inline.
	formats = map[string]ledger.Format{"": "pdf", "pdf": "pdf", "png": "png", "zpl": "zpl", "url": "pdf"}
)

// validate describes the first problem with the order, or returns "".
func (o orderRequest) validate() string {
	settings := o.ShippingSettings
	switch {
	case !settings.BuyLabel || !settings.BuyLabelSynchronous:
		return "shipping_settings: the simulator sells labels at once only."
	case formats[settings.PrintingOptions.Format] == "":
		return "shipping_settings.printing_options.format is not one of pdf, png, zpl, url."
	case weightUnits[settings.Units.Weight] == 0:
		return "shipping_settings.units.weight is not one of kg, g, lb, oz."
	case !slices.Contains([]string{"", "cm", "in"}, settings.Units.Dimensions):
		return "shipping_settings.units.dimensions is not one of cm, in."
	case !wire.IsUUID(o.CourierSelection.SelectedCourierID):
		return "courier_selection.selected_courier_id is not the id of a courier."
	case len(o.Parcels) != 1:
		return "parcels: the simulator takes one."
	}
	if field := o.DestinationAddress.invalidField(); field != "" {
		return "destination_address." + field + " is missing or too long."
	}
	if field := o.OriginAddress.invalidField(); field != "" {
		return "origin_address." + field + " is missing or too long."
	}
	return o.validateParcel()
}

func (o orderRequest) validateParcel() string {
	parcel := o.Parcels[0]
	switch b := parcel.Box; {
	case parcel.TotalActualWeight <= 0:
		return "parcels.total_actual_weight is not above 0."
	case b != nil && b.Slug == "" && min(b.Length, b.Width, b.Height) <= 0:
		return "parcels.box is not complete."
	case len(parcel.Items) == 0:
		return "No Items"
	}
	for _, item := range parcel.Items {
		switch {
		case item.Description == "":
			return "parcels.items.description is missing."
		case item.Category == "" && item.HSCode == "":
			return "parcels.items.category or hs_code is missing."
		case item.Quantity < 1:
			return "parcels.items.quantity is not positive."
		case len(item.DeclaredCurrency) != 3 || item.DeclaredCustomsValue <= 0:
			return "parcels.items.declared_customs_value and declared_currency are missing."
		}
	}
	return ""
}

func (o orderRequest) weightG() int64 {
	return wire.Grams(o.Parcels[0].TotalActualWeight, weightUnits[o.ShippingSettings.Units.Weight])
}

// invalidField returns the name of the first missing or invalid field, or "".
func (a *address) invalidField() string {
	switch {
	case a == nil || a.Line1 == "" || wire.TooLong(a.Line1, 35):
		return "line_1"
	case wire.TooLong(a.Line2, 35):
		return "line_2"
	case a.City == "":
		return "city"
	case a.State == "" && a.CountryAlpha2 == "US":
		return "state"
	case wire.LacksPostalCode(a.CountryAlpha2, a.PostalCode):
		return "postal_code"
	case len(a.CountryAlpha2) != 2:
		return "country_alpha2"
	case a.ContactName == "":
		return "contact_name"
	}
	return ""
}
