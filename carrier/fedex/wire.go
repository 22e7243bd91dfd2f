package fedex

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/units"
)

// order is the body of POST /ship/v1/shipments.
type order struct {
	Account  value    `json:"accountNumber"`
	Response string   `json:"labelResponseOptions"`
	Shipment shipment `json:"requestedShipment"`
}

type value struct {
	Value string `json:"value"`
}

type shipment struct {
	Shipper     party          `json:"shipper"`
	Recipients  []party        `json:"recipients"`
	Service     string         `json:"serviceType"`
	Packaging   string         `json:"packagingType"`
	Pickup      string         `json:"pickupType"`
	TotalWeight jsontext.Value `json:"totalWeight"`
	Payment     payment        `json:"shippingChargesPayment"`
	Label       labelSpec      `json:"labelSpecification"`
	Packages    []lineItem     `json:"requestedPackageLineItems"`

	Count     int    `json:"totalPackageCount,omitzero"`
	Date      string `json:"shipDatestamp,omitzero"`
	Services  object `json:"shipmentSpecialServices,omitzero"`
	Customs   object `json:"customsClearanceDetail,omitzero"`
	Documents object `json:"shippingDocumentSpecification,omitzero"`
	Economy   object `json:"smartPostInfoDetail,omitzero"`
	Origin    *party `json:"origin,omitzero"`
}

type party struct {
	Contact contact  `json:"contact"`
	Address address  `json:"address"`
	TaxIDs  []object `json:"tins,omitzero"`
}

type contact struct {
	Name      string `json:"personName"`
	Phone     string `json:"phoneNumber"`
	Company   string `json:"companyName,omitzero"`
	Extension string `json:"phoneExtension,omitzero"`
	Email     string `json:"emailAddress,omitzero"`
}

type address struct {
	Lines       []string `json:"streetLines,omitzero"`
	City        string   `json:"city"`
	State       string   `json:"stateOrProvinceCode,omitzero"`
	PostalCode  string   `json:"postalCode,omitzero"`
	Country     string   `json:"countryCode"`
	Residential bool     `json:"residential,omitzero"`
}

type payment struct {
	Type  string `json:"paymentType"`
	Payor object `json:"payor,omitzero"`
}

type labelSpec struct {
	ImageType  string `json:"imageType"`
	Stock      string `json:"labelStockType"`
	Resolution int64  `json:"resolution,omitzero"`
}

type lineItem struct {
	Weight     weight      `json:"weight"`
	Dimensions *dimensions `json:"dimensions,omitzero"`
	References []reference `json:"customerReferences,omitzero"`
	Value      object      `json:"declaredValue,omitzero"`
	Services   object      `json:"packageSpecialServices,omitzero"`

	SubPackaging string `json:"subPackagingType,omitzero"`
	Description  string `json:"itemDescriptionForClearance,omitzero"`

	// Count is the number of identical pieces that the item stands for, or 0 for one.
	Count int `json:"groupPackageCount,omitzero"`
}

type weight struct {
	Units string         `json:"units"`
	Value jsontext.Value `json:"value"`
}

type dimensions struct {
	Length jsontext.Value `json:"length"`
	Width  jsontext.Value `json:"width"`
	Height jsontext.Value `json:"height"`
	Units  string         `json:"units"`
}

type reference struct {
	Type  string `json:"customerReferenceType"`
	Value string `json:"value"`
}

// labelSpecs are the formats as FedEx calls them, and the paper they go on.
var labelSpecs = map[carrier.Format]labelSpec{
	carrier.PDF: {ImageType: "PDF", Stock: "PAPER_4X6"},
	carrier.PNG: {ImageType: "PNG", Stock: "PAPER_4X6"},
	carrier.ZPL: {ImageType: "ZPLII", Stock: "STOCK_4X6"},
}

// The steps in which weights and lengths go out. The total has one decimal, and lengths have none.
const (
	poundDecimals    = 2
	kilogramDecimals = 3
	totalDecimals    = 1
	inchDecimals     = 0
)

const maxExtension = 6

// encodeOrder gives the same bytes for the same purchase. It fails only on text that is not UTF-8.
func (a *Adapter) encodeOrder(p carrier.Purchase) ([]byte, error) {
	// LABEL asks for the document in the response, not for a link that expires.
	body, err := json.Marshal(order{Account: value{a.cfg.Account}, Response: "LABEL", Shipment: a.newShipment(p)})
	if err != nil {
		return nil, fmt.Errorf("encoding order %s: %w", p.Reference, err)
	}
	return body, nil
}

func (a *Adapter) newShipment(p carrier.Purchase) shipment {
	s, m := p.Shipment, p.Shipment.Measures()
	recipient := newParty(s.ShipTo)
	recipient.Address.Residential = s.Service == homeDelivery || s.ShipTo.IsResidential()
	w := shipment{
		Shipper:     newParty(s.ShipFrom),
		Recipients:  []party{recipient},
		Service:     s.Service,
		Packaging:   cmp.Or(strings.TrimSuffix(s.Packaging, oneRateSuffix), "YOUR_PACKAGING"),
		Pickup:      a.cfg.PickupType,
		TotalWeight: units.Pound.Number(m.Weight, totalDecimals),
		Payment:     payment{Type: "SENDER"},
		Label:       labelSpecs[s.Format],
		Economy:     a.economyDetail(s),
	}
	for _, parcel := range s.Parcels() {
		w.Packages = append(w.Packages, newLineItem(parcel, p.Reference))
	}
	w.addOptions(s)
	w.addRouteDetails(s)
	if s.Customs != nil {
		w.addCustoms(s, a.cfg.Account)
	}
	if s.ReturnAddress != nil {
		w.Origin, w.Shipper = new(w.Shipper), newParty(*s.ReturnAddress)
		w.Shipper.complete(*s.ReturnAddress)
		w.Shipper.Address.Country = w.Origin.Address.Country
	}
	if s.Pieces != nil {
		w.Count, w.Packages = s.PieceCount(), groupLineItems(w.Packages, s)
	}
	return w
}

func newLineItem(parcel carrier.Shipment, ours string) lineItem {
	m := parcel.Measures()
	item := lineItem{Weight: pounds(m.Weight), References: []reference{{"CUSTOMER_REFERENCE", ours}}}
	if parcel.Dimensions != nil {
		item.Dimensions = &dimensions{Length: inches(m.Length), Width: inches(m.Width), Height: inches(m.Height), Units: "IN"}
	}
	return item
}

func pounds(ng int64) weight { return weight{"LB", units.Pound.Number(ng, poundDecimals)} }

func inches(nm int64) jsontext.Value { return units.Inch.Number(nm, inchDecimals) }

func centimetres(nm int64) jsontext.Value { return units.Centimetre.Number(nm, 0) }

func newParty(a carrier.Address) party {
	a = carrierhttp.Trimmed(a)
	lines := []string{a.Street1}
	if needsThirdLine(a) {
		lines = a.Streets(addressLimits.Street)
	} else if a.Street2 != "" {
		lines = append(lines, a.Street2) // an empty line is refused
	}
	if len(a.PhoneExtension) > maxExtension {
		a.PhoneExtension = ""
	}
	return party{
		Contact: contact{
			Name:      a.Name,
			Phone:     limits.PlainPhone(a.Phone),
			Company:   a.Company,
			Extension: a.PhoneExtension,
		},
		Address: address{
			Lines:      lines,
			City:       a.City,
			State:      a.State,
			PostalCode: a.PostalCode,
			Country:    a.Country,
		},
	}
}
