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
	entersEU := routeOf(s).entersEU()
	var products []object
	for i, item := range c.Items {
		product := newProduct(c, item, entersEU)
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
	if entersEU {
		r.shipment["ShipperType"], r.shipment["ConsigneeType"] = partyTypes["business"], cmp.Or(partyTypes[c.Buyer], "NA")
		r.services["EUDeMinimisIndicator"] = deMinimis(c)
	}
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
	if c.Buyer != "" {
		r.shipment["ShipperType"], r.shipment["ConsigneeType"] = partyTypes["business"], partyTypes[c.Buyer]
	}
	return forms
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

// deMinimis states whether the goods are worth at most 150 euros. In an unlisted currency, only an
// IOSS number shows that, because it is valid for no other goods.
func deMinimis(c carrier.Customs) string {
	ioss := slices.ContainsFunc(c.TaxIDs, func(id carrier.TaxID) bool { return id.Type == "ioss" })
	if limit, listed := euLowValue[c.Currency]; wholeUnits(c) <= limit || ioss && !listed {
		return "Y"
	}
	return "N"
}

func descriptionLines(text string) []string {
	var lines []string
	for line := range slices.Chunk([]rune(text), maxLine) {
		lines = append(lines, string(line))
	}
	return lines
}

func newProduct(c carrier.Customs, item carrier.CustomsItem, entersEU bool) object {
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
	if (entersEU || len(ids) > 0) && item.ProductIDs.GTIN == "" {
		product["CommodityFieldSpecialConditionCode"] = "01" // the product has no GTIN
	}
	return product
}
