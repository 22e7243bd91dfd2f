package ups

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
)

var (
	exportReasons = map[string]string{"merchandise": "SALE"}
	partyTypes    = map[string]string{"business": "01", "consumer": "02"}
)

// addCustoms asks UPS for a commercial invoice.
func (r request) addCustoms(p carrier.Purchase) {
	s, c := p.Shipment, *p.Shipment.Customs
	var products []object
	for _, item := range c.Items {
		products = append(products, newProduct(c, item))
	}
	r.services["InternationalForms"] = object{
		"FormType": []string{"01"}, "Product": products, "CurrencyCode": c.Currency,
		"InvoiceNumber": cmp.Or(c.InvoiceNo, p.Reference), "InvoiceDate": compact(s.ShipDate),
		"ReasonForExport": cmp.Or(exportReasons[c.Contents], strings.ToUpper(c.Contents)), "TermsOfShipment": c.Incoterm(),
		"Contacts": object{"SoldTo": newParty(s.ShipTo)}, "EEIFilingOption": filingOption(c.ExportFiling),
		"Comments": strings.TrimSpace(c.Explanation + " " + c.ExportFiling.Statement("AES ", "NO EEI ")),
	}
	if len(c.Items) > 0 && c.Items[0].Description != "" {
		r.shipment["Description"] = descriptionLines(c.Items[0].Description)[0]
	}
	r.shipment["DocumentsOnlyIndicator"] = indicator(c.Contents == "documents")
	if to := geo.CourierCountry(s.ShipTo); !s.Return && geo.CourierCountry(s.ShipFrom) == "US" && (to == "CA" || to == "PR") {
		r.shipment["InvoiceLineTotal"] = invoiceTotal(c)
	}
	if c.Buyer != "" {
		r.shipment["ShipperType"], r.shipment["ConsigneeType"] = partyTypes["business"], partyTypes[c.Buyer]
	}
	r.addTaxIDs(c.TaxIDs)
}

// invoiceTotal rounds up, because UPS takes only a whole number here (error 120539).
func invoiceTotal(c carrier.Customs) object {
	unit := int64(math.Pow10(carrier.Decimals(c.Currency)))
	return object{"CurrencyCode": c.Currency, "MonetaryValue": strconv.FormatInt((c.Total().Cents+unit-1)/unit, 10)}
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
	if len(ids) > 0 && item.ProductIDs.GTIN == "" {
		product["CommodityFieldSpecialConditionCode"] = "01" // the product has no GTIN
	}
	return product
}

func filingOption(f carrier.ExportFiling) object {
	switch {
	case f.ITN != "":
		return object{"Code": "1", "ShipperFiled": object{"Code": "A", "PreDepartureITNNumber": f.ITN}}
	case f.Exemption != "":
		return object{"Code": "1", "ShipperFiled": object{"Code": "B", "ExemptionLegend": f.Exemption}}
	}
	return nil
}

// taxRoles holds UPS's codes for the holder of a tax id.
var taxRoles = map[string]struct{ agent, customer, idType string }{
	carrier.Sender:    {"20", "37", "0001"},
	carrier.Recipient: {"30", "18", "1002"},
}

func (r request) addTaxIDs(ids []carrier.TaxID) {
	var agents []object
	for _, id := range ids {
		role, purpose := taxRoles[id.Party], "01"
		switch id.Type {
		case "ioss":
			r.from["VendorInfo"] = object{"VendorCollectIDTypeCode": "0356", "VendorCollectIDNumber": id.Number}
			continue
		case "eori":
			purpose = "02"
		}
		agents = append(agents, object{"AgentRole": role.agent, "TaxIdentificationNumber": []object{{
			"IdentificationNumber": id.Number, "IDNumberIssuingCntryCd": id.Country, "IDNumberEncryptionIndicator": "0",
			"IDNumberCustomerRole": role.customer, "IDNumberTypeCode": role.idType, "IDNumberPurposeCode": purpose,
		}}})
	}
	r.shipment["GlobalTaxInformation"] = object{"AgentTaxIdentificationNumber": agents}
}
