package carrier

// Options are the optional services of a shipment. A zero field selects the carrier's default.
type Options struct {
	// Signature is [SignatureNone], [SignatureStandard] or [SignatureAdult].
	Signature        string  `json:"signature,omitzero"`
	InsuredValue     *Amount `json:"insured_value,omitzero"`
	SaturdayDelivery bool    `json:"saturday_delivery,omitzero"`

	// Packaging is the carrier's code for one of its own boxes or envelopes.
	Packaging string `json:"packaging,omitzero"`

	// Billing is nil if the account itself pays.
	Billing *Billing `json:"billing,omitzero"`

	// LabelSize is 4x6 (the default), a6, a4 or letter. LabelDPI is 203 or 300, for ZPL.
	LabelSize string `json:"label_size,omitzero"`
	LabelDPI  int64  `json:"label_dpi,omitzero"`

	// Return marks a return label: ShipFrom is the customer and ShipTo the warehouse.
	Return  bool     `json:"return,omitzero"`
	Customs *Customs `json:"customs,omitzero"`

	DangerousGoods DangerousGoods `json:"dangerous_goods,omitzero"`
	Alcohol        Alcohol        `json:"alcohol,omitzero"`

	// DryIce is the weight of the dry ice in nanograms, like [Measures.Weight]. The parcel's weight includes it.
	DryIce int64 `json:"dry_ice_ng,omitzero"`

	// ShipToConfirmed asks a carrier that checks addresses to accept ShipTo even if it does not know it. Others ignore it.
	ShipToConfirmed bool `json:"ship_to_confirmed,omitzero"`
}

// The signature options.
const (
	SignatureNone     = "none"
	SignatureStandard = "standard"
	SignatureAdult    = "adult"
)

// The parties to a shipment, as payers and as holders of tax ids.
const (
	Sender     = "sender"
	Recipient  = "recipient"
	ThirdParty = "third_party"
)

// Amount is [Money] as it appears in a request.
type Amount struct {
	Cents    int64  `json:"amount_cents"`
	Currency string `json:"currency"`
}

// Billing names another party's carrier account that pays for the transport.
type Billing struct {
	// Payer is [Recipient] or [ThirdParty].
	Payer      string `json:"payer"`
	Account    string `json:"account,omitzero"`
	PostalCode string `json:"postal_code,omitzero"`
	Country    string `json:"country,omitzero"`
}
