package client

// ShipmentOptions are the optional fields of orders and quotes. An option that the carrier does not
// offer makes the order invalid; [Client.Carriers] lists what each account offers.
type ShipmentOptions struct {
	// Weight replaces WeightG, and Dimensions replaces DimensionsMM.
	Weight     Weight `json:"weight,omitzero"`
	Dimensions Size   `json:"dimensions,omitzero"`

	// ShipToConfirmed states that ShipTo is correct, so that USPS sells the label even if it does not know the address.
	ShipToConfirmed bool `json:"ship_to_confirmed,omitzero"`

	// Pieces makes a multi-piece shipment. It replaces the weight, dimensions and insured value.
	Pieces *Pieces `json:"pieces,omitzero"`

	// References are printed on the label. The default is the order id.
	References [2]string `json:"references,omitzero"`

	// ShipDate is YYYY-MM-DD. The default is the next collection day.
	ShipDate string `json:"ship_date,omitzero"`

	// Signature is none, standard or adult.
	Signature        string `json:"signature,omitzero"`
	InsuredValue     Amount `json:"insured_value,omitzero"`
	SaturdayDelivery bool   `json:"saturday_delivery,omitzero"`

	// Packaging is the carrier's code for its own box or envelope.
	Packaging string  `json:"packaging,omitzero"`
	Billing   Billing `json:"billing,omitzero"`

	// LabelSize is 4x6, a6, a4 or letter. LabelDPI is 203 or 300, for ZPL.
	LabelSize string `json:"label_size,omitzero"`
	LabelDPI  int    `json:"label_dpi,omitzero"`

	// Return buys a return label: ShipFrom is the customer and ShipTo the warehouse.
	Return  bool     `json:"return,omitzero"`
	Customs *Customs `json:"customs,omitzero"`

	// DangerousGoods is lithium_unmarked, lithium_ion_in_equipment, lithium_ion_with_equipment, lithium_metal_in_equipment,
	// lithium_metal_with_equipment, lithium_ground_only or limited_quantity. You classify, pack and mark the goods.
	DangerousGoods string `json:"dangerous_goods,omitzero"`

	// DryIce is the weight of the dry ice. The parcel's weight includes it.
	DryIce Weight `json:"dry_ice,omitzero"`

	// Alcohol declares alcoholic beverages by their recipient: consumer or licensee.
	Alcohol string `json:"alcohol,omitzero"`

	// ReturnAddress receives an undeliverable parcel instead of ShipFrom, which still sets the price.
	ReturnAddress Address `json:"return_address,omitzero"`
}

// Weight is a weight in g, kg, oz or lb.
type Weight struct {
	Value float64 `json:"value"`
	Unit  string  `json:"unit"`
}

// Size holds outer dimensions in mm, cm or in.
type Size struct {
	Length float64 `json:"length"`
	Width  float64 `json:"width"`
	Height float64 `json:"height"`
	Unit   string  `json:"unit"`
}

// Amount is money in minor units of an ISO 4217 currency.
type Amount struct {
	Cents    int64  `json:"amount_cents"`
	Currency string `json:"currency"`
}

// Billing names the carrier account that pays. Payer is sender, recipient or third_party.
type Billing struct {
	Payer      string `json:"payer"`
	Account    string `json:"account,omitzero"`
	PostalCode string `json:"postal_code,omitzero"`
	Country    string `json:"country,omitzero"`
}

// Customs is a customs declaration. The manual's page on shipments lists the values of its fields.
type Customs struct {
	Contents      string        `json:"contents"`
	Explanation   string        `json:"explanation,omitzero"`
	Buyer         string        `json:"buyer,omitzero"`
	Currency      string        `json:"currency"`
	Items         []CustomsItem `json:"items"`
	DutiesPaidBy  string        `json:"duties_paid_by,omitzero"`
	TaxIDs        []TaxID       `json:"tax_ids,omitzero"`
	ExportFiling  ExportFiling  `json:"export_filing,omitzero"`
	Undeliverable string        `json:"undeliverable,omitzero"`
	Signer        string        `json:"signer,omitzero"`
	InvoiceNo     string        `json:"invoice_no,omitzero"`
}

// CustomsItem is one line of a declaration. NetWeightG is the weight of the whole line, and Origin
// the country of manufacture.
type CustomsItem struct {
	Description    string     `json:"description"`
	Quantity       int64      `json:"quantity"`
	UnitValueCents int64      `json:"unit_value_cents"`
	NetWeightG     int64      `json:"net_weight_g"`
	HSCode         string     `json:"hs_code,omitzero"`
	Origin         string     `json:"origin"`
	ProductIDs     ProductIDs `json:"product_ids,omitzero"`
}

// ProductIDs are the identifiers that the EU requires for goods sold to consumers.
type ProductIDs struct {
	Merchant     string `json:"merchant,omitzero"`
	Manufacturer string `json:"manufacturer,omitzero"`
	GTIN         string `json:"gtin,omitzero"`
}

// TaxID is an ioss, eori, vat or other registration of the sender or the recipient.
type TaxID struct {
	Party   string `json:"party"`
	Type    string `json:"type"`
	Number  string `json:"number"`
	Country string `json:"country"`
}

// ExportFiling holds either the ITN of a US export filing or an exemption such as 30.37(a). For an export
// from Canada it holds B13A: not_required, manually_attached, filed_electronically or summary_reporting.
type ExportFiling struct {
	ITN       string `json:"itn,omitzero"`
	Exemption string `json:"exemption,omitzero"`

	B13A       string `json:"b13a,omitzero"`
	B13ANumber string `json:"b13a_number,omitzero"`
}
