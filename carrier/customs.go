package carrier

// Customs is a customs declaration.
type Customs struct {
	// Contents is merchandise, gift, documents, sample, return or other. Other needs an Explanation.
	Contents    string `json:"contents"`
	Explanation string `json:"explanation,omitzero"`

	// Buyer is consumer or business. The EU requires it for commercial goods.
	Buyer string `json:"buyer,omitzero"`

	// Currency applies to the values of all items.
	Currency string        `json:"currency"`
	Items    []CustomsItem `json:"items"`

	// DutiesPaidBy is [Recipient] (DAP, the default) or [Sender] (DDP).
	DutiesPaidBy string       `json:"duties_paid_by,omitzero"`
	TaxIDs       []TaxID      `json:"tax_ids,omitempty"`
	ExportFiling ExportFiling `json:"export_filing,omitzero"`

	// Undeliverable is return (the default) or abandon.
	Undeliverable string `json:"undeliverable,omitzero"`

	// Signer certifies the declaration. It defaults to the sender's name.
	Signer string `json:"signer,omitzero"`

	// InvoiceNo defaults to the order id, if that fits.
	InvoiceNo string `json:"invoice_no,omitzero"`
}

// CustomsItem is one line of a declaration.
type CustomsItem struct {
	Description    string `json:"description"`
	Quantity       int64  `json:"quantity"`
	UnitValueCents int64  `json:"unit_value_cents"`

	// NetWeightG is the weight of the whole line.
	NetWeightG int64  `json:"net_weight_g"`
	HSCode     string `json:"hs_code,omitzero"`

	// Origin is the country of manufacture.
	Origin     string     `json:"origin"`
	ProductIDs ProductIDs `json:"product_ids,omitzero"`
}

// ProductIDs are the identifiers that the EU requires for goods sold to consumers.
type ProductIDs struct {
	Merchant     string `json:"merchant,omitzero"`
	Manufacturer string `json:"manufacturer,omitzero"`
	GTIN         string `json:"gtin,omitzero"`
}

// TaxID is a tax or customs registration of the [Sender] or the [Recipient].
type TaxID struct {
	Party string `json:"party"`

	// Type is ioss, eori, vat or other.
	Type    string `json:"type"`
	Number  string `json:"number"`
	Country string `json:"country"`
}

// FeatureB13A is the Canadian export declaration: [ExportFiling.B13A] and its number.
const FeatureB13A Feature = "customs.export_filing.b13a"

// ExportFiling is the proof of an export filing, or the exemption from it. An export from the US has
// either ITN or Exemption. An export from Canada has B13A.
type ExportFiling struct {
	// ITN is the internal transaction number: X and 14 digits.
	ITN string `json:"itn,omitzero"`

	// Exemption is a section of the Foreign Trade Regulations, such as 30.37(a).
	Exemption string `json:"exemption,omitzero"`

	// B13A is how the Canadian export declaration is filed: not_required, manually_attached,
	// filed_electronically or summary_reporting.
	B13A string `json:"b13a,omitzero"`

	// B13ANumber is the proof of report number, summary reporting number or exemption number.
	B13ANumber string `json:"b13a_number,omitzero"`
}

// Statement returns the ITN or the exemption with the carrier's prefix for it, or "" for neither.
func (f ExportFiling) Statement(itnPrefix, exemptionPrefix string) string {
	switch {
	case f.ITN != "":
		return itnPrefix + f.ITN
	case f.Exemption != "":
		return exemptionPrefix + f.Exemption
	}
	return ""
}

// UnitValue returns the value of one unit of the item.
func (c Customs) UnitValue(item CustomsItem) Money {
	return Money{Cents: item.UnitValueCents, Currency: c.Currency}
}

// LineValue returns the value of all units of the item.
func (c Customs) LineValue(item CustomsItem) Money {
	return Money{Cents: item.UnitValueCents * item.Quantity, Currency: c.Currency}
}

// Total returns the value of all items.
func (c Customs) Total() Money {
	total := Money{Currency: c.Currency}
	for _, item := range c.Items {
		total.Cents += c.LineValue(item).Cents
	}
	return total
}

// Incoterm returns DDP if the sender pays duties, and DAP otherwise.
func (c Customs) Incoterm() string {
	if c.DutiesPaidBy == Sender {
		return "DDP"
	}
	return "DAP"
}

// ItemWeight returns the weight of a customs line in nanograms. It is scaled like the parcel's exact
// weight, so that 454 g of goods fit a parcel that is declared as 1 lb.
func (s Shipment) ItemWeight(item CustomsItem) int64 {
	return item.NetWeightG * (s.Measures().Weight / max(s.WeightG, 1))
}
