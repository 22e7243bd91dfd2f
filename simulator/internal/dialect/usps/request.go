package usps

import (
	"encoding/json/jsontext"
	"regexp"
	"strings"
	"time"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// orderRequest is the body of POST /label.
type orderRequest struct {
	ImageInfo   imageInfo           `json:"imageInfo"`
	ToAddress   *address            `json:"toAddress"`
	FromAddress *address            `json:"fromAddress"`
	Sender      *address            `json:"senderAddress"`
	Return      *address            `json:"returnAddress"`
	Package     *packageDescription `json:"packageDescription"`

	Customs jsontext.Value `json:"customsForm,omitzero"`
}

type imageInfo struct {
	ImageType        string `json:"imageType"`
	LabelType        string `json:"labelType"`
	ReceiptOption    string `json:"receiptOption"`
	SuppressPostage  bool   `json:"suppressPostage"`
	SuppressMailDate bool   `json:"suppressMailDate"`
	ReturnLabel      bool   `json:"returnLabel"`
}

type address struct {
	FirstName        string `json:"firstName,omitzero"`
	LastName         string `json:"lastName,omitzero"`
	Firm             string `json:"firm,omitzero"`
	StreetAddress    string `json:"streetAddress"`
	SecondaryAddress string `json:"secondaryAddress,omitzero"`
	City             string `json:"city"`
	State            string `json:"state"`
	ZIPCode          string `json:"ZIPCode"`
	ZIPPlus4         string `json:"ZIPPlus4,omitzero"`
	Phone            string `json:"phone,omitzero"`
	Email            string `json:"email,omitzero"`
	IgnoreBadAddress bool   `json:"ignoreBadAddress,omitzero"`

	Province    jsontext.Value `json:"province,omitzero"`
	PostalCode  jsontext.Value `json:"postalCode,omitzero"`
	Country     jsontext.Value `json:"country,omitzero"`
	CountryCode string         `json:"countryISOAlpha2Code,omitzero"`

	ProvinceCode string `json:"provinceISOAlpha2Code,omitzero"`
}

type packageDescription struct {
	MailClass             string      `json:"mailClass"`
	RateIndicator         string      `json:"rateIndicator"`
	WeightUOM             string      `json:"weightUOM"`
	Weight                float64     `json:"weight"`
	DimensionsUOM         string      `json:"dimensionsUOM"`
	Length                float64     `json:"length"`
	Height                float64     `json:"height"`
	Width                 float64     `json:"width"`
	Girth                 float64     `json:"girth"`
	ProcessingCategory    string      `json:"processingCategory"`
	MailingDate           string      `json:"mailingDate"`
	ExtraServices         []int       `json:"extraServices"`
	DestinationEntry      string      `json:"destinationEntryFacilityType"`
	CustomerReference     []reference `json:"customerReference"`
	NonstandardCharacters bool        `json:"hasNonstandardCharacteristics"`

	PackagingType string         `json:"packagingType,omitzero"`
	Shape         jsontext.Value `json:"shape,omitzero"`
	Options       jsontext.Value `json:"packageOptions,omitzero"`
	Signature     jsontext.Value `json:"physicalSignatureRequired,omitzero"`
	Prepay        jsontext.Value `json:"prepayDutiesTaxesFees,omitzero"`
}

type reference struct {
	ReferenceNumber      string `json:"referenceNumber"`
	PrintReferenceNumber bool   `json:"printReferenceNumber"`
}

var formats = map[string]ledger.Format{"": "pdf", "PDF": "pdf", "PNG": "png", "ZPL203DPI": "zpl", "ZPL300DPI": "zpl"}

// classes maps each mail class to the route that sells it.
var classes = map[string]string{
	"USPS_GROUND_ADVANTAGE": "label", "PRIORITY_MAIL": "label", "PRIORITY_MAIL_EXPRESS": "label",
	"MEDIA_MAIL": "label", "LIBRARY_MAIL": "label", "BOUND_PRINTED_MATTER": "label",
	"USPS_GROUND_ADVANTAGE_RETURN_SERVICE": returnRoute, "PRIORITY_MAIL_RETURN_SERVICE": returnRoute,
	"PRIORITY_MAIL_EXPRESS_RETURN_SERVICE": returnRoute, "FIRST-CLASS_PACKAGE_INTERNATIONAL_SERVICE": internationalRoute,
	"PRIORITY_MAIL_INTERNATIONAL": internationalRoute, "PRIORITY_MAIL_EXPRESS_INTERNATIONAL": internationalRoute,
}

const (
	returnRoute        = "return-label"
	internationalRoute = "international-label"
)

const (
	maxPounds      = 70
	maxGirthInches = 130

	// A date begins in Guam 10 hours before it does in UTC, and ends in American Samoa 35 hours after midnight UTC.
	maxAdvance = (7*24 + 10) * time.Hour
	endOfDate  = 35 * time.Hour
)

// validate returns the first invalid field and the reason, or empty strings.
func (o orderRequest) validate(now time.Time, route string) (parameter, detail string) {
	p := o.Package
	if p == nil {
		return "packageDescription", "It is required."
	}
	if parameter := o.ToAddress.invalidField(); parameter != "" {
		return "toAddress." + parameter, "It is missing, too long or of another form."
	}
	if parameter := o.FromAddress.invalidField(); parameter != "" {
		return "fromAddress." + parameter, "It is missing, too long or of another form."
	}
	day, err := time.Parse(time.DateOnly, p.MailingDate)
	switch {
	case formats[o.ImageInfo.ImageType] == "":
		return "imageInfo.imageType", "The simulator prints PDF, PNG, ZPL203DPI and ZPL300DPI."
	case classes[p.MailClass] != route:
		return "packageDescription.mailClass", "It is not one that is offered."
	case (p.RateIndicator == "") == (p.PackagingType == ""):
		return "packageDescription.rateIndicator", "Either it or packagingType is required."
	case p.WeightUOM != "" && p.WeightUOM != "lb":
		return "packageDescription.weightUOM", "It must be lb."
	case p.Weight <= 0 || p.Weight > maxPounds:
		return "packageDescription.weight", "It must be above 0 and at most 70 pounds."
	case p.DimensionsUOM != "" && p.DimensionsUOM != "in":
		return "packageDescription.dimensionsUOM", "It must be in."
	case min(p.Length, p.Height, p.Width) <= 0 || p.girth() > maxGirthInches:
		return "packageDescription.length", "The sides are required, and length and girth may be 130 inches together."
	case p.ProcessingCategory != "MACHINABLE" && p.ProcessingCategory != "NONSTANDARD" && !strings.HasSuffix(p.PackagingType, "ENVELOPE"):
		return "packageDescription.processingCategory", "It must be MACHINABLE or NONSTANDARD for a parcel."
	case p.DestinationEntry == "":
		return "packageDescription.destinationEntryFacilityType", "It is required."
	case err != nil || !now.Before(day.Add(endOfDate)) || day.After(now.Add(maxAdvance)):
		return "packageDescription.mailingDate", "It must be a date from today to seven days from now."
	case len(p.CustomerReference) > 4:
		return "packageDescription.customerReference", "There can be four."
	}
	for _, r := range p.CustomerReference {
		if r.ReferenceNumber == "" || len(r.ReferenceNumber) > 30 {
			return "packageDescription.customerReference.referenceNumber", "It must have 1 to 30 characters."
		}
	}
	return "", ""
}

// girth returns length plus girth, taking the longest side as the length.
func (p *packageDescription) girth() float64 {
	longest := max(p.Length, p.Height, p.Width)
	return longest + 2*(p.Length+p.Height+p.Width-longest)
}

var (
	statePattern = regexp.MustCompile(`^[A-Z]{2}$`)
	zipPattern   = regexp.MustCompile(`^\d{5}$`)
	phonePattern = regexp.MustCompile(`^$|^\+?[1-9][0-9]{7,14}$|^[0-9]{6,15}$`)
	plus4Pattern = regexp.MustCompile(`^(\d{4})?$`)
)

// invalidField returns the name of the first missing or invalid field, or "".
func (a *address) invalidField() string {
	if a == nil {
		return "streetAddress"
	}
	switch {
	case a.Firm == "" && (a.FirstName == "" || a.LastName == ""), wire.TooLong(a.FirstName, 50), wire.TooLong(a.LastName, 50):
		return "firstName"
	case wire.TooLong(a.Firm, 50):
		return "firm"
	case a.StreetAddress == "", wire.TooLong(a.StreetAddress, 50):
		return "streetAddress"
	case wire.TooLong(a.SecondaryAddress, 50):
		return "secondaryAddress"
	case a.City == "", wire.TooLong(a.City, 28):
		return "city"
	case !phonePattern.MatchString(a.Phone):
		return "phone"
	case a.CountryCode != "": // an international address has no state or ZIP code
	case !statePattern.MatchString(a.State):
		return "state"
	case !zipPattern.MatchString(a.ZIPCode):
		return "ZIPCode"
	case !plus4Pattern.MatchString(a.ZIPPlus4):
		return "ZIPPlus4"
	case wire.TooLong(a.Email, 50):
		return "email"
	}
	return ""
}
