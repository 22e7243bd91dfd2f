package usps

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/units"
)

var (
	contentTypes   = map[string]string{"documents": "DOCUMENT", "sample": "COMMERCIAL_SAMPLE", "return": "RETURNED_GOODS"}
	referenceTypes = map[string]string{"vat": "VAT_NUMBER", "ioss": "VAT_NUMBER", "eori": "IMPORTER_CODE", "other": "TAX_CODE"}
	referenceField = map[string]string{carrier.Sender: "exportersReference", carrier.Recipient: "importersReference"}
)

// customsForm is printed as part of the label.
func customsForm(s carrier.Shipment) carrierhttp.Object {
	c := s.Customs
	var contents []carrierhttp.Object
	for _, item := range c.Items {
		weight := units.Pound.NumberDown(s.ItemWeight(item), poundDecimals)
		contents = append(contents, carrierhttp.Object{
			"itemDescription": item.Description, "itemQuantity": item.Quantity,
			"itemTotalValue": carrierhttp.Number(c.LineValue(item)), "weightUOM": "lb", "itemTotalWeight": weight,
			"HSTariffNumber": item.HSCode, "countryofOrigin": item.Origin,
		})
	}
	form := carrierhttp.Object{
		"customsContentType": cmp.Or(contentTypes[c.Contents], strings.ToUpper(c.Contents)),
		"contentComments":    c.Explanation,
		"AESITN":             c.ExportFiling.Statement("", "NO EEI "),
		"invoiceNumber":      c.InvoiceNo,
		"contents":           contents,
	}
	for _, id := range c.TaxIDs {
		var reference any = id.Number
		if abroad(s) {
			reference = carrierhttp.Object{"referenceType": referenceTypes[id.Type], "reference": id.Number}
		}
		form[referenceField[id.Party]] = reference
	}
	return form
}

// The longest email addresses on the international and the domestic customs form.
const (
	maxEmail   = 50
	maxContact = 30
)

var (
	emailPattern    = regexp.MustCompile(`^[\w+&*-]+(\.[\w+&*-]+)*@([a-zA-Z0-9-]+\.)+[a-zA-Z]{2,}$`)
	twoLetters      = regexp.MustCompile(`^[A-Z]{2}$`)
	notAlphanumeric = regexp.MustCompile(`[^A-Za-z0-9]`)
)

// addCustomsDetails adds all that request format 3 sends beyond format 2.
func (o *order) addCustomsDetails(s carrier.Shipment) {
	// A customs form leaves room for one of the caller's references.
	if both := strings.Join(s.PrintedReferences(), " "); both != "" && limits.Fits(both, limits.MaxReference) {
		o.Package.References[1].Number = both
	}
	to, foreign := o.To.(carrierhttp.Object)
	if !foreign {
		o.Customs["importersContact"] = usableEmail(s.ShipTo, maxContact)
		return
	}
	o.Package.Shape = "RECTANGLE" // error 160285
	if prepaysDuties(s) {
		to["provinceISOAlpha2Code"] = provinceCode(s.ShipTo)
	}
	importer, ok := o.Customs["importersReference"].(carrierhttp.Object)
	if !ok {
		importer = carrierhttp.Object{}
	}
	importer["contact"] = carrierhttp.Object{"email": usableEmail(s.ShipTo, maxEmail)}
	o.Customs["importersReference"], o.Customs["incoterm"] = importer, commerceType(s)
	if !sendsProductIDs(s) {
		return
	}
	contents, _ := o.Customs["contents"].([]carrierhttp.Object)
	for i, item := range s.Customs.Items {
		contents[i]["europeanUnionProductID"] = carrierhttp.Object{
			"merchantProductIdentifier":                    productID(item.ProductIDs.Merchant),
			"nonstandardizedManufacturerProductIdentifier": productID(item.ProductIDs.Manufacturer),
			"standardizedManufacturerProductIdentifier":    item.ProductIDs.GTIN,
		}
	}
}

// usableEmail returns "" for an address that USPS would refuse. The field is optional.
func usableEmail(a carrier.Address, longest int) string {
	if len(a.Email) > longest || !emailPattern.MatchString(a.Email) {
		return ""
	}
	return a.Email
}

// provinceCode returns the state's ISO 3166-2 code if it has two letters. Some countries need it to compute duties.
func provinceCode(a carrier.Address) string {
	if code := geo.State(a.Country, a.State); geo.IsState(a.Country, code) && twoLetters.MatchString(code) {
		return code
	}
	return ""
}

// productID removes the characters that USPS does not accept in an identifier.
func productID(id string) string { return notAlphanumeric.ReplaceAllString(id, "") }

func hasProductIDs(s carrier.Shipment) bool {
	return s.Customs != nil && slices.ContainsFunc(s.Customs.Items, func(item carrier.CustomsItem) bool { return item.ProductIDs != carrier.ProductIDs{} })
}

// sendsProductIDs reports whether the request has the items' product ids. USPS refuses them without a [commerceType]
// (error 160439), and only a sale to the EU has one.
func sendsProductIDs(s carrier.Shipment) bool {
	if s.Revision < carrier.Revision5 {
		return geo.InEU(s.ShipTo.Country)
	}
	return commerceType(s) != ""
}

// commerceType returns the value of USPS's field "incoterm", which says whether goods for the EU are sold
// to a consumer (1) or a business (2). USPS refuses 1 without product identifiers, so it is then omitted.
func commerceType(s carrier.Shipment) string {
	inEU := geo.InPostalEU
	if s.Revision < carrier.Revision5 {
		inEU = geo.InEU
	}
	switch c := s.Customs; {
	case !inEU(s.ShipTo.Country) || c.Contents != "merchandise" && c.Contents != "sample":
		return ""
	case c.Buyer == "business":
		return "2"
	case hasProductIDs(s):
		return "1"
	}
	return ""
}
