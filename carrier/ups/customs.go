package ups

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"waybill/carrier"
)

const (
	formInvoice        = "01"
	formPartialInvoice = "05" // the only invoice that a return may have
	formEEI            = "11"

	maxPartNumber = 35
)

var (
	exportReasons = map[string]string{"merchandise": "SALE"}
	partyTypes    = map[string]string{"business": "01", "consumer": "02"}
)

// addCustoms asks UPS for the customs forms.
func (r request) addCustoms(p carrier.Purchase) {
	s, c := p.Shipment, *p.Shipment.Customs
	var products []object
	for i, item := range c.Items {
		product := newProduct(c, item)
		// An invoice needs a part number. The line number stands in for a missing one.
		if product["PartNumber"] = strconv.Itoa(i + 1); item.ProductIDs.Merchant != "" && len(item.ProductIDs.Merchant) <= maxPartNumber {
			product["PartNumber"] = item.ProductIDs.Merchant
		}
		products = append(products, product)
	}
	forms := r.addInvoice(p, products)
	if s.Return {
		forms["FormType"] = []string{formPartialInvoice}
	} else {
		forms["FormType"], forms["InvoiceDate"] = []string{formInvoice}, shipDay(s)
		forms["Contacts"] = object{"SoldTo": addContact(newParty(s.ShipTo), s.ShipTo)}
		if c.ExportFiling.ITN != "" {
			r.addFiling(s, forms, products)
		}
	}
	entersEU := routeOf(s).entersEU()
	if entersEU || c.Buyer != "" {
		r.shipment["ShipperType"], r.shipment["ConsigneeType"] = partyTypes["business"], cmp.Or(partyTypes[consigneeKind(s)], "NA")
	}
	r.shipment["EuDeMinimisIndicator"] = indicator(entersEU && isLowValue(c))
	r.addTaxIDs(s)
}

// addInvoice adds the fields that all invoices have, and returns the object that holds the forms.
func (r request) addInvoice(p carrier.Purchase, products []object) object {
	s, c := p.Shipment, *p.Shipment.Customs
	forms := object{
		"Product": products, "CurrencyCode": c.Currency, "InvoiceNumber": cmp.Or(c.InvoiceNo, p.Reference),
		"ReasonForExport": cmp.Or(exportReasons[c.Contents], strings.ToUpper(c.Contents)), "TermsOfShipment": c.Incoterm(),
		"Comments": strings.TrimSpace(c.Explanation + " " + c.ExportFiling.Statement("AES ", "NO EEI ")),
	}
	r.services["InternationalForms"] = forms
	if len(c.Items) > 0 && c.Items[0].Description != "" {
		r.shipment["Description"] = descriptionLines(c.Items[0].Description)[0]
	}
	if !s.Return && routeOf(s).needsInvoiceTotal() {
		r.shipment["InvoiceLineTotal"] = invoiceTotal(c)
	}
	return forms
}

// consigneeKind returns business or consumer, or "" if the order does not say. A return goes to the account's holder.
func consigneeKind(s carrier.Shipment) string {
	if s.Return {
		return "business"
	}
	return s.Customs.Buyer
}

// wholeUnits returns the value of the goods rounded up, because UPS takes only a whole number as the
// total (error 120539).
func wholeUnits(c carrier.Customs) int64 {
	unit := int64(math.Pow10(carrier.Decimals(c.Currency)))
	return (c.Total().Cents + unit - 1) / unit
}

func invoiceTotal(c carrier.Customs) object {
	return object{"CurrencyCode": c.Currency, "MonetaryValue": strconv.FormatInt(wholeUnits(c), 10)}
}

// euLowValue approximates 150 euros in other currencies.
var euLowValue = map[string]int64{
	"EUR": 150, "USD": 170, "GBP": 130, "CAD": 235, "CHF": 140, "AUD": 255, "NZD": 285, "NOK": 1700, "SEK": 1600, "DKK": 1120,
	"PLN": 630, "CZK": 3600, "JPY": 26_000, "CNY": 1200, "HKD": 1320, "SGD": 220, "KRW": 240_000, "INR": 15_000, "MXN": 3100,
	"BRL": 900, "AED": 620,
}

// isLowValue reports whether the goods are worth at most 150 euros. In an unlisted currency, only an
// IOSS number shows that, because it is valid for no other goods.
func isLowValue(c carrier.Customs) bool {
	ioss := slices.ContainsFunc(c.TaxIDs, func(id carrier.TaxID) bool { return id.Type == "ioss" })
	limit, listed := euLowValue[c.Currency]
	return wholeUnits(c) <= limit || ioss && !listed
}

func descriptionLines(text string) []string {
	var lines []string
	for line := range slices.Chunk([]rune(text), maxLine) {
		lines = append(lines, string(line))
	}
	return lines
}

func newProduct(c carrier.Customs, item carrier.CustomsItem) object {
	var ids []object
	for _, id := range [][2]string{{"0100", item.ProductIDs.Merchant}, {"0200", item.ProductIDs.Manufacturer}, {"0300", item.ProductIDs.GTIN}} {
		if id[1] != "" {
			ids = append(ids, object{"ProductIDTypeCode": id[0], "ProductID": id[1]})
		}
	}
	product := object{
		"Description": descriptionLines(item.Description), "CommodityCode": item.HSCode, "OriginCountryCode": item.Origin,
		"Unit":              object{"Number": strconv.FormatInt(item.Quantity, 10), "Value": c.UnitValue(item).Decimal(), "UnitOfMeasurement": coded("PCS")},
		"ProductIdentifier": ids,
	}
	// UPS requires both ids of a product that is declared as not exempt. Waybill never claims an exemption.
	if item.ProductIDs.Merchant != "" && item.ProductIDs.Manufacturer != "" {
		product["ProductIdentifierExemptIndicator"] = new(false) // An object omits a plain false.
	}
	return product
}
