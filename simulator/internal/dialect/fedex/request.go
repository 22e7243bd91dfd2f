package fedex

import (
	"encoding/json/jsontext"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// orderRequest is the body of POST /shipments.
type orderRequest struct {
	AccountNumber        account            `json:"accountNumber"`
	LabelResponseOptions string             `json:"labelResponseOptions"`
	MergeLabelDocOption  string             `json:"mergeLabelDocOption,omitzero"`
	ShipAction           string             `json:"shipAction,omitzero"`
	ProcessingOptionType string             `json:"processingOptionType,omitzero"`
	OneLabelAtATime      bool               `json:"oneLabelAtATime,omitzero"`
	RequestedShipment    *requestedShipment `json:"requestedShipment"`
}

type account struct {
	Value string `json:"value"`
}

type requestedShipment struct {
	ShipDatestamp              string         `json:"shipDatestamp,omitzero"`
	Shipper                    party          `json:"shipper"`
	Recipients                 []party        `json:"recipients"`
	ServiceType                string         `json:"serviceType"`
	PackagingType              string         `json:"packagingType"`
	PickupType                 string         `json:"pickupType"`
	TotalWeight                float64        `json:"totalWeight"`
	TotalPackageCount          int64          `json:"totalPackageCount,omitzero"`
	PreferredCurrency          string         `json:"preferredCurrency,omitzero"`
	RateRequestType            []string       `json:"rateRequestType,omitzero"`
	BlockInsightVisibility     bool           `json:"blockInsightVisibility,omitzero"`
	ShippingChargesPayment     payment        `json:"shippingChargesPayment"`
	LabelSpecification         labelSpec      `json:"labelSpecification"`
	RequestedPackageLineItems  []lineItem     `json:"requestedPackageLineItems"`
	ShipmentSpecialServicesRaw jsontext.Value `json:"shipmentSpecialServices,omitzero"`

	Origin    *party         `json:"origin,omitzero"`
	Economy   jsontext.Value `json:"smartPostInfoDetail,omitzero"`
	Customs   jsontext.Value `json:"customsClearanceDetail,omitzero"`
	Documents jsontext.Value `json:"shippingDocumentSpecification,omitzero"`
}

type party struct {
	Contact struct {
		PersonName     string `json:"personName,omitzero"`
		CompanyName    string `json:"companyName,omitzero"`
		PhoneNumber    string `json:"phoneNumber"`
		PhoneExtension string `json:"phoneExtension,omitzero"`
		EmailAddress   string `json:"emailAddress,omitzero"`
	} `json:"contact"`
	Address struct {
		StreetLines         []string `json:"streetLines"`
		City                string   `json:"city"`
		StateOrProvinceCode string   `json:"stateOrProvinceCode,omitzero"`
		PostalCode          string   `json:"postalCode"`
		CountryCode         string   `json:"countryCode"`
		Residential         bool     `json:"residential,omitzero"`
	} `json:"address"`

	TINs jsontext.Value `json:"tins,omitzero"`
}

type payment struct {
	PaymentType string         `json:"paymentType"`
	Payor       jsontext.Value `json:"payor,omitzero"`
}

type labelSpec struct {
	ImageType                string `json:"imageType"`
	LabelStockType           string `json:"labelStockType"`
	LabelFormatType          string `json:"labelFormatType,omitzero"`
	LabelPrintingOrientation string `json:"labelPrintingOrientation,omitzero"`

	Resolution jsontext.Value `json:"resolution,omitzero"`
}

type lineItem struct {
	SequenceNumber    int64       `json:"sequenceNumber,omitzero"`
	GroupPackageCount int64       `json:"groupPackageCount,omitzero"`
	Weight            weight      `json:"weight"`
	Dimensions        *dimensions `json:"dimensions,omitzero"`
	References        []reference `json:"customerReferences"`

	SubPackaging string `json:"subPackagingType,omitzero"`
	Description  string `json:"itemDescriptionForClearance,omitzero"`

	Value    jsontext.Value `json:"declaredValue,omitzero"`
	Services jsontext.Value `json:"packageSpecialServices,omitzero"`
}

type weight struct {
	Units string  `json:"units"`
	Value float64 `json:"value"`
}

// dimensions must be whole numbers.
type dimensions struct {
	Length int64  `json:"length"`
	Width  int64  `json:"width"`
	Height int64  `json:"height"`
	Units  string `json:"units"`
}

type reference struct {
	Type  string `json:"customerReferenceType"`
	Value string `json:"value"`
}

const maxLineItems, maxPieces = 30, 40

var formats = map[string]ledger.Format{"PDF": "pdf", "PNG": "png", "ZPLII": "zpl"}

// validate returns the first invalid field and the reason, or empty strings.
func (o orderRequest) validate() (field, message string) {
	shipment := o.RequestedShipment
	switch {
	case o.AccountNumber.Value == "":
		return "accountNumber.value", "It is required."
	case o.LabelResponseOptions != "LABEL":
		return "labelResponseOptions", "The simulator answers LABEL only."
	case shipment == nil:
		return "requestedShipment", "It is required."
	case len(shipment.Recipients) != 1:
		return "requestedShipment.recipients", "There must be one."
	case len(shipment.RequestedPackageLineItems) == 0 || len(shipment.RequestedPackageLineItems) > maxLineItems:
		return "requestedShipment.requestedPackageLineItems", "There must be 1 to 30."
	case len(weights(shipment.RequestedPackageLineItems)) > maxPieces:
		return "processingOptionType", "More than 40 packages need ALLOW_ASYNCHRONOUS."
	case shipment.TotalPackageCount != 0 && shipment.TotalPackageCount != int64(len(weights(shipment.RequestedPackageLineItems))):
		return "requestedShipment.totalPackageCount", "It is not the number of packages."
	}
	if field := shipment.Shipper.invalidField(); field != "" {
		return "shipper." + field, "It is missing or too long."
	}
	if field := shipment.Recipients[0].invalidField(); field != "" {
		return "recipients." + field, "It is missing or too long."
	}
	if field, message := shipment.validate(); field != "" {
		return "requestedShipment." + field, message
	}
	for _, item := range shipment.RequestedPackageLineItems {
		if field, message := item.validate(); field != "" {
			return field, message
		}
	}
	return "", ""
}

func (f requestedShipment) validate() (field, message string) {
	switch {
	case f.ServiceType == "":
		return "serviceType", "It is required."
	case f.PackagingType == "":
		return "packagingType", "It is required."
	case f.PickupType == "":
		return "pickupType", "It is required."
	case f.TotalWeight <= 0:
		return "totalWeight", "It is required."
	case f.ShippingChargesPayment.PaymentType == "":
		return "shippingChargesPayment.paymentType", "It is required."
	case formats[f.LabelSpecification.ImageType] == "":
		return "labelSpecification.imageType", "It must be PDF, PNG or ZPLII."
	case f.LabelSpecification.LabelStockType == "":
		return "labelSpecification.labelStockType", "It is required."
	}
	return "", ""
}

func (p lineItem) validate() (field, message string) {
	switch d := p.Dimensions; {
	case p.Weight.Units != "LB" && p.Weight.Units != "KG":
		return "weight.units", "They must be LB or KG."
	case p.Weight.Value <= 0:
		return "weight.value", "It must be above 0."
	case d != nil && d.Units != "IN" && d.Units != "CM":
		return "dimensions.units", "They must be IN or CM."
	case d != nil && min(d.Length, d.Width, d.Height) < 1:
		return "dimensions", "They must be at least 1."
	}
	for _, r := range p.References {
		if r.Type == "" || r.Value == "" || len(r.Value) > 40 {
			return "customerReferences", "They have a type and a value of at most 40 characters."
		}
	}
	return "", ""
}

func (p lineItem) weightG() int64 {
	if p.Weight.Units == "KG" {
		return wire.Grams(p.Weight.Value, 1000)
	}
	return wire.Grams(p.Weight.Value, wire.Pound)
}

// weights returns the weight of each package. An item may stand for several.
func weights(items []lineItem) (grams []int64) {
	for _, item := range items {
		for range min(max(item.GroupPackageCount, 1), maxPieces+1) {
			grams = append(grams, item.weightG())
		}
	}
	return grams
}

// invalidField returns the name of the first missing or invalid field, or "".
func (p party) invalidField() string {
	contact, address := p.Contact, p.Address
	switch {
	case contact.PersonName == "" && contact.CompanyName == "", wire.TooLong(contact.PersonName, 70):
		return "contact.personName"
	case wire.TooLong(contact.CompanyName, 35):
		return "contact.companyName"
	case contact.PhoneNumber == "", wire.TooLong(contact.PhoneNumber, 15):
		return "contact.phoneNumber"
	case len(address.StreetLines) == 0:
		return "address.streetLines"
	case address.City == "", wire.TooLong(address.City, 35):
		return "address.city"
	case wire.TooLong(address.PostalCode, 10):
		return "address.postalCode"
	case len(address.CountryCode) != 2:
		return "address.countryCode"
	}
	for _, line := range address.StreetLines {
		if line == "" || wire.TooLong(line, 35) {
			return "address.streetLines"
		}
	}
	return ""
}
