package carrier

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"
)

// Shipment is what a label is bought for. Weights are grams, lengths millimetres: carriers' own
// units are made at the edge, by the adapter.
type Shipment struct {
	Service    string      `json:"service"`
	WeightG    int64       `json:"weight_g"`
	Dimensions *Dimensions `json:"dimensions_mm,omitzero"`
	ShipFrom   Address     `json:"ship_from"`
	ShipTo     Address     `json:"ship_to"`
	Format     Format      `json:"label_format"`

	// ReturnAddress is printed as the sender and receives an undeliverable parcel. If it is nil, ShipFrom does.
	// Prices and manifests always use ShipFrom.
	ReturnAddress *Address `json:"return_address,omitzero"`

	// MaxCostCents is the most the label may cost, in minor units of the account's currency;
	// nil means any price.
	MaxCostCents *int64 `json:"max_cost_cents,omitzero"`

	// Exact holds the measures that are not whole grams or millimetres; WeightG and Dimensions are
	// then rounded up. Read it through [Shipment.Measures].
	Exact Measures `json:"exact,omitzero"`

	// References are printed on the label where the carrier has room. Unused entries are empty.
	References [2]string `json:"references,omitzero"`

	// ShipDate is the day of hand-over as YYYY-MM-DD, in TimeZone (an IANA name; empty for UTC).
	ShipDate string `json:"ship_date,omitzero"`
	TimeZone string `json:"time_zone,omitzero"`

	Options

	// Pieces is nil unless the shipment has two or more parcels. WeightG and Exact then hold their total weight,
	// and Dimensions and InsuredValue are nil. Read it through [Shipment.Parcels].
	Pieces *Pieces `json:"pieces,omitzero"`

	// PayOnUse is set on acceptance for a return label that is billed only when it is scanned.
	PayOnUse bool `json:"pay_on_use,omitzero"`

	// Revision is set to [CurrentRevision] on acceptance. An adapter that may repeat a call under its key reads it, so that
	// a stored order keeps its bytes. A worker refuses an order whose revision it does not know.
	Revision int `json:"revision,omitzero"`

	// QuoteOnly marks a shipment that is priced but never bought. If the carrier has [Limits.QuotesByPostalCode], its
	// addresses need only a country and a postal code.
	QuoteOnly bool `json:"-"`

	// ReportPartialQuote asks [Rater.Rates] to return an error beside the rates if some of a quote's requests fail.
	ReportPartialQuote bool `json:"-"`

	// LookupOnly marks an order that a database restore may have lost, and that is looked up but never bought.
	// Validation skips the rules that an earlier release did not have, because that release may have bought the label.
	LookupOnly bool `json:"-"`

	// CutCompany makes normalisation shorten a long company, instead of continuing it in an empty name.
	CutCompany bool `json:"-"`
}

// The revisions of a shipment that change a request. Stored orders also have the revisions 0, 1 and 3.
const (
	// Revision2 spells country names in ASCII on USPS's ZPL labels.
	Revision2 = 2

	// Revision4 leaves the recipient's ZIP+4 code to USPS, and waives USPS's check of the sender's address.
	Revision4 = 4

	// Revision5 sends USPS product ids wherever the EU's rules apply, and never without the kind of sale.
	Revision5 = 5

	// CurrentRevision is the newest revision that the adapters can send.
	CurrentRevision = Revision5
)

// BilledOnUse reports whether the label may legitimately never appear on the account's invoices:
// it is a return label that is billed when scanned, or another party pays for it.
func (s Shipment) BilledOnUse() bool { return s.PayOnUse || s.Billing != nil }

// PrintedReferences returns the references that are not empty.
func (s Shipment) PrintedReferences() []string {
	return slices.DeleteFunc(s.References[:], func(r string) bool { return r == "" })
}

// Measures are a parcel's weight in nanograms and its sides in nanometres. Ounces and inches are
// whole numbers of those.
type Measures struct {
	Weight int64 `json:"weight_ng,omitzero"`
	Length int64 `json:"length_nm,omitzero"`
	Width  int64 `json:"width_nm,omitzero"`
	Height int64 `json:"height_nm,omitzero"`
}

// Units of weight, in nanograms.
const (
	Gram     int64 = 1_000_000_000
	Kilogram       = 1000 * Gram
	Ounce    int64 = 28_349_523_125
	Pound          = 16 * Ounce
)

// Units of length, in nanometres.
const (
	Millimetre int64 = 1_000_000
	Centimetre       = 10 * Millimetre
	Inch       int64 = 25_400_000
)

// Measures returns the exact measures. The sides are 0 if the shipment has no dimensions.
func (s Shipment) Measures() Measures {
	// Far beyond any parcel, and small enough not to overflow.
	scale := func(v, unit int64) int64 { return min(max(v, 0), 1_000_000_000) * unit }
	m := Measures{Weight: cmp.Or(s.Exact.Weight, scale(s.WeightG, Gram))}
	if d := s.Dimensions; d != nil {
		m.Length = cmp.Or(s.Exact.Length, scale(d.Length, Millimetre))
		m.Width = cmp.Or(s.Exact.Width, scale(d.Width, Millimetre))
		m.Height = cmp.Or(s.Exact.Height, scale(d.Height, Millimetre))
	}
	return m
}

// Dimensions are a parcel's outer measures in millimetres.
type Dimensions struct {
	Length int64 `json:"length"`
	Width  int64 `json:"width"`
	Height int64 `json:"height"`
}

// Address is a postal address. It is personal data: it goes to the carrier and into the intent's
// own row, and nowhere else.
type Address struct {
	Name       string `json:"name,omitzero"`
	Company    string `json:"company,omitzero"`
	Street1    string `json:"street1,omitzero"`
	Street2    string `json:"street2,omitzero"`
	City       string `json:"city,omitzero"`
	State      string `json:"state,omitzero"`
	PostalCode string `json:"postal_code,omitzero"`

	// Country is an ISO 3166-1 alpha-2 code.
	Country string `json:"country,omitzero"`
	Phone   string `json:"phone,omitzero"`
	Email   string `json:"email,omitzero"`

	// PhoneExtension is sent to the carriers that have a field for it.
	PhoneExtension string `json:"phone_extension,omitzero"`

	// Residential is nil if it is not known whether the address is a home.
	Residential *bool `json:"residential,omitzero"`
}

// IsResidential reports whether the address is known to be a home.
func (a Address) IsResidential() bool { return a.Residential != nil && *a.Residential }

// Streets returns the street lines that are not empty. It breaks Street2 between words into lines of at
// most width characters. A longer word keeps a line to itself.
func (a Address) Streets(width int) []string {
	var lines []string
	for word := range strings.FieldsSeq(a.Street2) {
		if n := len(lines) - 1; n >= 0 && utf8.RuneCountInString(lines[n])+1+utf8.RuneCountInString(word) <= width {
			lines[n] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	if a.Street1 == "" {
		return lines
	}
	return slices.Insert(lines, 0, a.Street1)
}

// String keeps an address out of logs and error texts when it is printed by mistake.
func (Address) String() string { return "(address)" }

// Format does the same for every verb: without it %d shows the fields of a pointer.
func (a Address) Format(s fmt.State, _ rune) { _, _ = io.WriteString(s, a.String()) }

// FieldError says what is wrong with one member of a request, and what to do.
type FieldError struct {
	// Pointer is an RFC 6901 JSON pointer into the request, e.g. "/ship_to/street1".
	Pointer string `json:"pointer"`
	Detail  string `json:"detail"`

	// Rule is set by the checks of Waybill's own adapters, and is not part of a response.
	Rule Rule `json:"-"`
}

// Rule classifies the rule behind a [FieldError]. Its values are internal, and may change between releases.
type Rule uint8
