package conformance

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"waybill/carrier"
)

// value is a part of a vendor's JSON. A missing part reads as empty.
type value struct{ v any }

// at follows a dotted path of keys.
func (v value) at(path string) value {
	for key := range strings.SplitSeq(path, ".") {
		n, _ := v.v.(node)
		v = value{n[key]}
	}
	return v
}

func (v value) has(path string) bool { return v.at(path).v != nil }

func (v value) text(path string) string { return v.at(path).String() }

func (v value) String() string {
	if v.v == nil {
		return ""
	}
	return strings.TrimSpace(fmt.Sprint(v.v))
}

func (v value) number(path string) float64 {
	n, _ := strconv.ParseFloat(v.text(path), 64)
	return n
}

func (v value) cents(path string) int64 { return int64(math.Round(100 * v.number(path))) }

// list also takes a single entry without brackets, as UPS does.
func (v value) list(path string) (list []value) {
	entries, ok := v.at(path).v.([]any)
	if !ok && v.has(path) {
		return []value{v.at(path)}
	}
	for _, entry := range entries {
		list = append(list, value{entry})
	}
	return list
}

func (v value) texts(path string) (texts []string) {
	for _, entry := range v.list(path) {
		texts = append(texts, entry.String())
	}
	return texts
}

// translation is a vendor's request as a Waybill order. The translators rename fields and codes, and correct nothing.
// They leave out ship dates, which have passed.
type translation struct {
	carrier.Options

	OrderID       string           `json:"order_id"`
	ParcelNo      int              `json:"parcel_no"`
	Service       string           `json:"service"`
	ShipFrom      carrier.Address  `json:"ship_from,omitzero"`
	ShipTo        carrier.Address  `json:"ship_to"`
	ReturnAddress *carrier.Address `json:"return_address,omitzero"`
	Pieces        []node           `json:"pieces"`
	References    []string         `json:"references,omitempty"`
	Format        string           `json:"label_format,omitzero"`
	DryIceWeight  node             `json:"dry_ice,omitzero"`

	// kind and company select the account, and currency is the account's.
	kind, company, currency string

	// omitted names the parts of the request for which an order has no field.
	omitted []string
}

// unitNames maps the vendors' units to Waybill's.
var unitNames = map[string]string{
	"lb": "lb", "lbs": "lb", "pound": "lb", "oz": "oz", "ozs": "oz", "ounce": "oz", "kg": "kg", "kgs": "kg", "kilogram": "kg", "gram": "g",
	"in": "in", "inch": "in", "cm": "cm", "centimeter": "cm",
}

func unitName(name string) string { return cmp.Or(unitNames[strings.ToLower(name)], name) }

func inGrams(weight float64, unit string) int64 {
	size := map[string]int64{"lb": carrier.Pound, "oz": carrier.Ounce, "kg": carrier.Kilogram, "g": carrier.Gram}[unitName(unit)]
	return int64(math.Round(weight * float64(size) / float64(carrier.Gram)))
}

// addPiece adds a parcel. The sides are an object with the fields length, width and height, in either case.
func (o *translation) addPiece(weight float64, weightUnit string, sides value, sidesUnit string, insured carrier.Amount) {
	piece := node{"weight": node{"value": weight, "unit": unitName(weightUnit)}}
	size := node{"unit": unitName(sidesUnit)}
	for _, side := range []string{"Length", "Width", "Height"} {
		if n := cmp.Or(sides.number(side), sides.number(strings.ToLower(side))); n != 0 {
			size[strings.ToLower(side)], piece["dimensions"] = n, size
		}
	}
	if insured.Cents != 0 {
		piece["insured_value"], o.currency = insured, insured.Currency
	}
	o.Pieces = append(o.Pieces, piece)
}

func (o *translation) addReference(text string) {
	switch {
	case text == "" || slices.Contains(o.References, text):
	case len(o.References) == len(carrier.Shipment{}.References):
		o.omit("third reference")
	default:
		o.References = append(o.References, text)
	}
}

func (o *translation) omit(name string) {
	if !slices.Contains(o.omitted, name) {
		o.omitted = append(o.omitted, name)
	}
}

// omitAny records which of the paths a request has.
func (o *translation) omitAny(v value, paths ...string) {
	for _, path := range paths {
		if v.has(path) {
			o.omit(path)
		}
	}
}

// setPackaging keeps any code but the vendor's code for the shipper's own box.
func (o *translation) setPackaging(code, own string) {
	if code != own {
		o.Packaging = code
	}
}

func (o *translation) setReturnAddress(a carrier.Address) {
	if !o.Return && a.Street1 != "" && a.Street1 != o.ShipFrom.Street1 {
		o.ReturnAddress = &a
	}
}

// withStreets puts the second and third line into street2.
func withStreets(a carrier.Address, residential bool, lines ...string) carrier.Address {
	if len(lines) > 0 {
		a.Street1, a.Street2 = lines[0], strings.TrimSpace(strings.Join(lines[1:], " "))
	}
	if residential {
		a.Residential = &residential
	}
	return a
}

// contentsOf maps the vendors' reasons for an export to Waybill's. The default is merchandise.
func contentsOf(reason string) string {
	reason = strings.ToLower(reason)
	return cmp.Or(map[string]string{"sale": "merchandise", "sold": "merchandise"}[reason], reason, "merchandise")
}

func exportFiling(statement string) carrier.ExportFiling {
	if strings.Contains(statement, "X") {
		return carrier.ExportFiling{ITN: statement}
	}
	return carrier.ExportFiling{Exemption: statement}
}

func upsParty(p value) carrier.Address {
	a := p.at("Address")
	return withStreets(carrier.Address{
		Name: p.text("AttentionName"), Company: p.text("Name"), Email: p.text("EMailAddress"),
		Phone: cmp.Or(p.text("Phone.Number"), p.text("PhoneNumber")), PhoneExtension: p.text("Phone.Extension"),
		City: a.text("City"), State: a.text("StateProvinceCode"), PostalCode: a.text("PostalCode"), Country: a.text("CountryCode"),
	}, a.has("ResidentialAddressIndicator"), append(a.texts("AddressLine"), a.texts("AddressLine1")...)...)
}

func translateUPS(request value) translation {
	if request.has("ShipmentRequest") {
		request = request.at("ShipmentRequest")
	}
	s := request.at("Shipment")
	options := s.at("ShipmentServiceOptions")
	o := translation{kind: "ups", Service: s.text("Service.Code"), ShipFrom: upsParty(s.at("Shipper")), ShipTo: upsParty(s.at("ShipTo"))}
	o.Return, o.SaturdayDelivery = s.has("ReturnService"), options.has("SaturdayDeliveryIndicator")
	o.Format = strings.Replace(strings.ToLower(request.text("LabelSpecification.LabelImageFormat.Code")), "gif", "png", 1)
	if s.has("ShipFrom") {
		o.ShipFrom = upsParty(s.at("ShipFrom"))
		o.setReturnAddress(upsParty(s.at("Shipper")))
	}
	for _, p := range s.list("Package") {
		extra := p.at("PackageServiceOptions")
		o.addPiece(p.number("PackageWeight.Weight"), p.text("PackageWeight.UnitOfMeasurement.Code"), p.at("Dimensions"), p.text("Dimensions.UnitOfMeasurement.Code"),
			carrier.Amount{Cents: extra.cents("DeclaredValue.MonetaryValue"), Currency: extra.text("DeclaredValue.CurrencyCode")})
		o.setPackaging(p.text("Packaging.Code"), "02")
		for _, reference := range slices.Concat(s.list("ReferenceNumber"), p.list("ReferenceNumber")) {
			o.addReference(reference.text("Value"))
		}
		if ice := extra.at("DryIce.DryIceWeight"); ice.v != nil {
			o.DryIceWeight = node{"value": ice.number("Weight"), "unit": map[string]string{"00": "kg", "01": "lb"}[ice.text("UnitOfMeasurement.Code")]}
		}
		o.omitAny(extra, "HazMat", "ProactiveIndicator")
	}
	if form := options.at("InternationalForms"); slices.Contains(form.texts("FormType"), "01") { // an invoice
		o.Customs = upsDeclaration(form)
		o.Customs.Buyer = map[string]string{"01": "business", "02": "consumer"}[s.text("ShipFrom.VendorInfo.ConsigneeType")]
	} else {
		o.omitAny(options, "InternationalForms")
	}
	for _, charge := range s.list("PaymentInformation.ShipmentCharge") {
		switch payer := charge.at("BillThirdParty"); {
		case charge.text("Type") == "02" && charge.has("BillShipper") && o.Customs != nil:
			o.Customs.DutiesPaidBy = carrier.Sender
		case payer.v != nil:
			o.Billing = &carrier.Billing{
				Payer: carrier.ThirdParty, Account: payer.text("AccountNumber"), PostalCode: payer.text("Address.PostalCode"), Country: payer.text("Address.CountryCode"),
			}
		}
	}
	o.omitAny(s, "AlternateDeliveryAddress", "TradeDirect", "WorldEase")
	o.omitAny(options, "Notification", "UPScarbonneutralIndicator")
	return o
}

func upsDeclaration(form value) *carrier.Customs {
	filed := form.at("EEIFilingOption.ShipperFiled")
	c := &carrier.Customs{
		Contents: contentsOf(form.text("ReasonForExport")), Currency: form.text("CurrencyCode"), InvoiceNo: form.text("InvoiceNumber"),
		ExportFiling: exportFiling(cmp.Or(filed.text("PreDepartureITNNumber"), filed.text("ExemptionLegend"))),
	}
	for _, p := range form.list("Product") {
		c.Items = append(c.Items, carrier.CustomsItem{
			Description: strings.Join(p.texts("Description"), " "), Quantity: int64(p.number("Unit.Number")), UnitValueCents: p.cents("Unit.Value"),
			NetWeightG: inGrams(p.number("ProductWeight.Weight"), p.text("ProductWeight.UnitOfMeasurement.Code")),
			HSCode:     p.text("CommodityCode"), Origin: p.text("OriginCountryCode"),
		})
	}
	return c
}

func fedexParty(p value) carrier.Address {
	c, a := p.at("contact"), p.at("address")
	return withStreets(carrier.Address{
		Name: c.text("personName"), Company: c.text("companyName"), Phone: c.text("phoneNumber"), Email: c.text("emailAddress"),
		City: a.text("city"), State: a.text("stateOrProvinceCode"), PostalCode: a.text("postalCode"), Country: a.text("countryCode"),
	}, a.text("residential") == "true", a.texts("streetLines")...)
}

// fedexCurrency returns the ISO code for FedEx's own code of the Mexican peso.
func fedexCurrency(code string) string { return strings.Replace(code, "NMP", "MXN", 1) }

func translateFedEx(s value) translation {
	o := translation{kind: "fedex", Service: s.text("serviceType"), ShipFrom: fedexParty(s.at("shipper"))}
	for _, recipient := range s.list("recipients") {
		o.ShipTo = fedexParty(recipient)
	}
	o.setPackaging(s.text("packagingType"), "YOUR_PACKAGING")
	o.Format = strings.TrimSuffix(strings.ToLower(s.text("labelSpecification.imageType")), "ii")
	if strings.Contains(s.text("labelSpecification.labelStockType"), "85X11") {
		o.LabelSize = "letter"
	}
	for _, service := range s.texts("shipmentSpecialServices.specialServiceTypes") {
		switch service {
		case "SATURDAY_DELIVERY":
			o.SaturdayDelivery = true
		case "RETURN_SHIPMENT":
			o.Return = true
		default:
			o.omit(service)
		}
	}
	if payer := strings.ToLower(s.text("shippingChargesPayment.paymentType")); payer != "" && payer != carrier.Sender {
		party := s.at("shippingChargesPayment.payor.responsibleParty")
		o.Billing = &carrier.Billing{
			Payer: payer, Account: party.text("accountNumber.value"), PostalCode: party.text("address.postalCode"), Country: party.text("address.countryCode"),
		}
	}
	for _, p := range s.list("requestedPackageLineItems") {
		for range max(1, int(p.number("groupPackageCount"))) {
			o.addPiece(p.number("weight.value"), p.text("weight.units"), p.at("dimensions"), p.text("dimensions.units"),
				carrier.Amount{Cents: p.cents("declaredValue.amount"), Currency: fedexCurrency(p.text("declaredValue.currency"))})
		}
		for _, reference := range p.list("customerReferences") {
			o.addReference(reference.text("value"))
		}
		o.Alcohol = carrier.Alcohol(strings.ToLower(p.text("packageSpecialServices.alcoholDetail.alcoholRecipientType")))
		o.Signature = strings.Replace(strings.ToLower(p.text("packageSpecialServices.signatureOptionType")), "direct", carrier.SignatureStandard, 1)
	}
	if detail := s.at("customsClearanceDetail"); detail.v != nil {
		o.Customs = fedexDeclaration(detail)
		if detail.text("dutiesPayment.paymentType") == "THIRD_PARTY" {
			o.omit("duties paid by a third party")
		}
		o.omitAny(detail, "importerOfRecord", "recipientCustomsId")
	}
	o.omitAny(s, "shipper.tins")
	return o
}

func fedexDeclaration(detail value) *carrier.Customs {
	c := &carrier.Customs{
		Contents:     contentsOf(detail.text("commercialInvoice.shipmentPurpose")),
		ExportFiling: exportFiling(detail.text("exportDetail.exportComplianceStatement")),
	}
	c.ExportFiling.B13A = strings.ToLower(detail.text("exportDetail.b13AFilingOption"))
	if detail.text("isDocumentOnly") == "true" {
		c.Contents = "documents"
	}
	if detail.text("dutiesPayment.paymentType") == "SENDER" {
		c.DutiesPaidBy = carrier.Sender
	}
	for _, item := range detail.list("commodities") {
		c.Currency = fedexCurrency(item.text("unitPrice.currency"))
		c.Items = append(c.Items, carrier.CustomsItem{
			Description: item.text("description"), Quantity: int64(item.number("quantity")), UnitValueCents: item.cents("unitPrice.amount"),
			NetWeightG: inGrams(item.number("weight.value"), item.text("weight.units")), HSCode: item.text("harmonizedCode"), Origin: item.text("countryOfManufacture"),
		})
	}
	return c
}

func uspsParty(a value) carrier.Address {
	return carrier.Address{
		Name: a.text("firstName") + " " + a.text("lastName"), Company: a.text("firm"), Street1: a.text("streetAddress"), Street2: a.text("secondaryAddress"),
		City: a.text("city"), State: a.text("state"), PostalCode: a.text("ZIPCode") + a.text("ZIPPlus4"), Country: "US", Phone: a.text("phone"), Email: a.text("email"),
	}
}

func translateUSPS(request value) translation {
	p := request.at("packageDescription")
	o := translation{kind: "usps", ShipFrom: uspsParty(request.at("fromAddress")), ShipTo: uspsParty(request.at("toAddress"))}
	o.Service, o.Return = strings.CutSuffix(p.text("mailClass"), "_RETURN_SERVICE")
	o.setReturnAddress(uspsParty(request.at("returnAddress")))
	o.addPiece(p.number("weight"), cmp.Or(p.text("weightUOM"), "lb"), p, cmp.Or(p.text("dimensionsUOM"), "in"), carrier.Amount{})
	if p.text("rateIndicator") == "P5" {
		o.Packaging = "CUBIC_SOFT_PACK"
	}
	for _, reference := range p.list("customerReference") {
		o.addReference(reference.text("referenceNumber"))
	}
	if form := request.at("customsForm"); form.v != nil {
		o.Customs = &carrier.Customs{
			Contents: contentsOf(form.text("customsContentType")), Currency: "USD", InvoiceNo: form.text("invoiceNumber"), ExportFiling: exportFiling(form.text("AESITN")),
		}
		for _, item := range form.list("contents") {
			quantity := int64(item.number("itemQuantity"))
			o.Customs.Items = append(o.Customs.Items, carrier.CustomsItem{
				Description: item.text("itemDescription"), Quantity: quantity, UnitValueCents: item.cents("itemTotalValue") / max(1, quantity),
				NetWeightG: inGrams(item.number("itemTotalWeight"), item.text("weightUOM")), HSCode: item.text("HSTariffNumber"), Origin: item.text("countryofOrigin"),
			})
		}
	}
	o.omitAny(request, "toAddress.holdForPickup", "toAddress.parcelLockerDelivery", "toAddress.ignoreBadAddress")
	o.omitAny(p, "packageOptions.contentType")
	for _, code := range p.texts("extraServices") {
		o.omit("extra service " + code)
	}
	return o
}

func easypostParty(a value) carrier.Address {
	return withStreets(carrier.Address{
		Name: a.text("name"), Company: a.text("company"), Phone: a.text("phone"), Email: a.text("email"),
		City: a.text("city"), State: a.text("state"), PostalCode: a.text("zip"), Country: a.text("country"),
	}, a.text("residential") == "true", a.text("street1"), a.text("street2"))
}

// translateEasyPost takes a shipment or an order as it was created, and the response that bought it.
func translateEasyPost(s, bought value) translation {
	o := translation{kind: "easypost", ShipFrom: easypostParty(s.at("from_address")), ShipTo: easypostParty(s.at("to_address"))}
	o.Return, o.Format = s.text("is_return") == "true", strings.ToLower(s.text("options.label_format"))
	parcels := []value{s}
	if s.has("shipments") {
		parcels, bought = s.list("shipments"), bought.list("shipments")[0]
	}
	o.company, o.Service = bought.text("selected_rate.carrier"), bought.text("selected_rate.service")
	for _, p := range parcels {
		o.addPiece(p.number("parcel.weight"), "oz", p.at("parcel"), "in", carrier.Amount{Cents: bought.cents("insurance"), Currency: "USD"})
		o.Packaging = p.text("parcel.predefined_package")
	}
	o.addReference(s.text("options.print_custom_1"))
	o.addReference(s.text("options.print_custom_2"))
	if info := s.at("customs_info"); info.v != nil {
		o.Customs = &carrier.Customs{
			Contents: contentsOf(info.text("contents_type")), Currency: "USD", Signer: info.text("customs_signer"), InvoiceNo: s.text("options.invoice_number"),
			Undeliverable: info.text("non_delivery_option"), ExportFiling: exportFiling(info.text("eel_pfc")),
		}
		for _, item := range info.list("customs_items") {
			quantity := int64(item.number("quantity"))
			o.Customs.Items = append(o.Customs.Items, carrier.CustomsItem{
				Description: item.text("description"), Quantity: quantity, UnitValueCents: item.cents("value") / max(1, quantity),
				NetWeightG: inGrams(item.number("weight"), "oz"), HSCode: item.text("hs_tariff_number"), Origin: item.text("origin_country"),
			})
		}
	}
	return o
}

func shipengineParty(a value) carrier.Address {
	return withStreets(carrier.Address{
		Name: a.text("name"), Company: a.text("company_name"), Phone: a.text("phone"), Email: a.text("email"),
		City: a.text("city_locality"), State: a.text("state_province"), PostalCode: a.text("postal_code"), Country: a.text("country_code"),
	}, strings.EqualFold(a.text("address_residential_indicator"), "yes"), a.text("address_line1"), a.text("address_line2"), a.text("address_line3"))
}

func translateShipEngine(s value, format string) translation {
	o := translation{
		kind: "shipengine", Service: s.text("service_code"), Format: format, ShipFrom: shipengineParty(s.at("ship_from")), ShipTo: shipengineParty(s.at("ship_to")),
	}
	for _, p := range s.list("packages") {
		o.addPiece(p.number("weight.value"), p.text("weight.unit"), p.at("dimensions"), p.text("dimensions.unit"),
			carrier.Amount{Cents: p.cents("insured_value.amount"), Currency: strings.ToUpper(p.text("insured_value.currency"))})
		o.setPackaging(p.text("package_code"), "package")
		for _, field := range []string{"reference1", "reference2", "reference3"} {
			o.addReference(p.text("label_messages." + field))
		}
	}
	return o
}

func easyshipParty(a value, residential bool) carrier.Address {
	return withStreets(carrier.Address{
		Name: a.text("contact_name"), Company: a.text("company_name"), Phone: a.text("contact_phone"), Email: a.text("contact_email"),
		City: a.text("city"), State: a.text("state"), PostalCode: a.text("postal_code"), Country: a.text("country_alpha2"),
	}, residential, a.text("line_1"), a.text("line_2"))
}

// translateEasyship leaves out the courier and the items, because Waybill takes both from the account.
func translateEasyship(s value) translation {
	o := translation{
		kind: "easyship", Service: "ground",
		ShipFrom: easyshipParty(s.at("origin_address"), false), ShipTo: easyshipParty(s.at("destination_address"), s.text("set_as_residential") == "true"),
	}
	for _, p := range s.list("parcels") {
		o.addPiece(p.number("total_actual_weight"), "kg", p.at("box.outer_dimensions"), "cm", carrier.Amount{})
	}
	o.omitAny(s, "return_address")
	return o
}
