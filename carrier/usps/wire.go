package usps

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/units"
)

// order is the body of POST /label.
type order struct {
	Image   image              `json:"imageInfo"`
	To      any                `json:"toAddress"`
	From    address            `json:"fromAddress"`
	Return  address            `json:"returnAddress,omitzero"`
	Package parcel             `json:"packageDescription"`
	Customs carrierhttp.Object `json:"customsForm,omitzero"`
}

type image struct {
	Type    string `json:"imageType"`
	Label   string `json:"labelType"`
	Receipt string `json:"receiptOption,omitzero"`
}

type address struct {
	FirstName string `json:"firstName,omitzero"`
	LastName  string `json:"lastName,omitzero"`
	Firm      string `json:"firm,omitzero"`
	Street    string `json:"streetAddress"`
	Secondary string `json:"secondaryAddress,omitzero"`
	City      string `json:"city"`
	State     string `json:"state"`
	ZIP       string `json:"ZIPCode"`
	Plus4     string `json:"ZIPPlus4,omitzero"`
	Phone     string `json:"phone,omitzero"`
	Unchecked bool   `json:"ignoreBadAddress,omitzero"`
}

type parcel struct {
	MailClass   string          `json:"mailClass"`
	Rate        string          `json:"rateIndicator,omitzero"`
	WeightUOM   string          `json:"weightUOM"`
	Weight      jsontext.Value  `json:"weight"`
	LengthUOM   string          `json:"dimensionsUOM"`
	Length      jsontext.Value  `json:"length"`
	Height      jsontext.Value  `json:"height"`
	Width       jsontext.Value  `json:"width"`
	Category    string          `json:"processingCategory"`
	MailingDate string          `json:"mailingDate,omitzero"`
	Extras      []int           `json:"extraServices"`
	Entry       string          `json:"destinationEntryFacilityType,omitzero"`
	References  []customerValue `json:"customerReference"`

	Packaging         string             `json:"packagingType,omitzero"`
	Shape             string             `json:"shape,omitzero"`
	Options           carrierhttp.Object `json:"packageOptions,omitzero"`
	PhysicalSignature *bool              `json:"physicalSignatureRequired,omitzero"`
	PrepayDuties      bool               `json:"prepayDutiesTaxesFees,omitzero"`
}

type customerValue struct {
	Number string `json:"referenceNumber"`
	Print  bool   `json:"printReferenceNumber,omitzero"`
}

// imageTypes are the formats as USPS calls them.
var imageTypes = map[carrier.Format]string{
	carrier.PDF: "PDF",
	carrier.PNG: "PNG",
	carrier.ZPL: "ZPL203DPI",
}

const label4x6 = "4X6LABEL"

// The steps in which weights and lengths go out. Four decimals of a pound, because prices change at
// ounces: rounded up to hundredths, 28 g would be paid as two.
const (
	poundDecimals = 4
	inchDecimals  = 2
)

// encodeOrder gives the same bytes for the same purchase, on every attempt and in every process. It
// fails only on text that is not UTF-8.
func encodeOrder(p carrier.Purchase) ([]byte, error) {
	s := p.Shipment
	m := s.Measures()
	o := order{
		Image: image{Type: imageTypes[s.Format], Label: label4x6, Receipt: "NONE"},
		To:    newAddress(s.ShipTo),
		From:  newAddress(s.ShipFrom),
		Package: parcel{
			MailClass:   s.Service,
			WeightUOM:   "lb",
			Weight:      pounds(m.Weight),
			LengthUOM:   "in",
			Length:      inches(m.Length),
			Height:      inches(m.Height),
			Width:       inches(m.Width),
			Category:    category(m),
			MailingDate: p.RemoteID,
			Extras:      []int{},
			Entry:       "NONE",
			References:  []customerValue{{Number: p.Reference, Print: true}},
		},
	}
	if p.RequestFormat == carrier.RequestFormat1 {
		o.Package.Rate = rateIndicator(s.Service, *cmp.Or(s.Dimensions, &carrier.Dimensions{}))
	} else {
		o.addOptions(s)
	}
	if s.Customs != nil && !p.RequestFormat.AtMost(carrier.RequestFormat2) {
		o.addCustomsDetails(s)
	}
	body, err := json.Marshal(o)
	if err != nil {
		return nil, fmt.Errorf("encoding order %s: %w", p.Reference, err)
	}
	return body, nil
}

func inches(nm int64) jsontext.Value { return units.Inch.Number(nm, inchDecimals) }

func pounds(ng int64) jsontext.Value { return units.Pound.Number(ng, poundDecimals) }

// newAddress divides what we have in one piece. USPS wants a first and a last name, or a firm: a name of
// one word without a company goes out as the firm.
func newAddress(a carrier.Address) address {
	a = carrierhttp.Trimmed(a)
	first, last := splitName(a.Name)
	firm := a.Company
	if last == "" && firm == "" {
		first, firm = "", first
	}
	zip, plus4 := splitZIP(a.PostalCode)
	return address{
		FirstName: first,
		LastName:  last,
		Firm:      firm,
		Street:    a.Street1,
		Secondary: a.Street2,
		City:      a.City,
		State:     a.State,
		ZIP:       zip,
		Plus4:     plus4,
	}
}

// splitName takes the last word for the last name.
func splitName(name string) (first, last string) {
	words := strings.Fields(name)
	if len(words) < 2 {
		return strings.Join(words, ""), ""
	}
	return strings.Join(words[:len(words)-1], " "), words[len(words)-1]
}

// splitZIP divides a code that passed Check, with or without its hyphen.
func splitZIP(code string) (zip, plus4 string) {
	code = strings.ReplaceAll(strings.TrimSpace(code), "-", "")
	if len(code) < 5 {
		return code, ""
	}
	return code[:5], code[5:]
}

// cubicFoot is the volume in mm³ from which parcels are priced by their size (Domestic Mail Manual;
// inferred for this API).
const cubicFoot = 28_316_847

// rateIndicator is sent in [carrier.RequestFormat1] only. It is wrong for large parcels, so later
// formats let USPS choose.
func rateIndicator(service string, d carrier.Dimensions) string {
	switch {
	case service == "PRIORITY_MAIL_EXPRESS":
		return "PA"
	case service != "MEDIA_MAIL" && service != "LIBRARY_MAIL" && d.Length*d.Width*d.Height > cubicFoot:
		return "DR"
	default:
		return "SP"
	}
}

// category tells whether the parcel can be sorted by machine: between 6 × 3 × ¼ and 22 × 18 × 15 inches
// and at most 25 pounds (Domestic Mail Manual 201.7.5).
func category(m carrier.Measures) string {
	const inch = carrier.Inch
	sides := []int64{m.Length, m.Width, m.Height}
	slices.Sort(sides)
	if m.Weight <= 25*carrier.Pound &&
		sides[2] >= 6*inch && sides[1] >= 3*inch && sides[0] >= inch/4 &&
		sides[2] <= 22*inch && sides[1] <= 18*inch && sides[0] <= 15*inch {
		return "MACHINABLE"
	}
	return "NONSTANDARD"
}
