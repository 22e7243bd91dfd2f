package fedex

import (
	"cmp"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/units"
)

var (
	purposes = map[string]string{"merchandise": "SOLD", "gift": "GIFT", "sample": "SAMPLE"}

	// tinTypes is inferred: the specification does not say which type an IOSS or EORI number has.
	tinTypes = map[string]string{"ioss": "BUSINESS_UNION", "eori": "BUSINESS_UNION", "vat": "BUSINESS_NATIONAL", "other": "FEDERAL"}

	// brazilianIDs identifies a CPF and a CNPJ by their lengths.
	brazilianIDs = map[int]struct{ tinType, holder string }{11: {"PERSONAL_NATIONAL", "INDIVIDUAL"}, 14: {"BUSINESS_NATIONAL", "COMPANY"}}

	idSeparators = strings.NewReplacer(".", "", "-", "", "/", "", " ", "")
)

func (w *shipment) addCustoms(s carrier.Shipment, account string) {
	c, r := *s.Customs, routeOf(s)
	var commodities []object
	for _, item := range c.Items {
		commodities = append(commodities, newCommodity(s, item))
	}
	invoice := object{
		"shipmentPurpose": cmp.Or(purposes[c.Contents], "NOT_SOLD"), "termsOfSale": c.Incoterm(),
		"originatorName": c.Signer, "specialInstructions": c.Explanation,
	}
	if c.InvoiceNo != "" {
		invoice["customerReferences"] = []reference{{"INVOICE_NUMBER", c.InvoiceNo}}
	}
	duties := payment{Type: "RECIPIENT"}
	if c.DutiesPaidBy == carrier.Sender {
		duties = newPayment(carrier.Sender, account)
	}
	w.Customs = object{
		"commodities": commodities, "commercialInvoice": invoice, "isDocumentOnly": isDocumentOnly(s),
		"totalCustomsValue": optionalMoney(c.Total()), "dutiesPayment": duties, "exportDetail": exportDetail(s),
	}
	if s.Return {
		// The order does not say why the goods come back, and the other inbound reasons each state one.
		w.Customs["customsOption"] = object{"type": "OTHER", "description": cmp.Or(c.Explanation, "Returned goods")}
	}
	if r.within("IN") {
		w.Customs["freightOnValue"] = map[bool]string{false: "OWN_RISK", true: "CARRIER_RISK"}[totalInsured(s) != nil]
	}
	if r.within("AE") && len(c.Items) > 0 {
		for i := range w.Packages {
			w.Packages[i].Description = c.Items[0].Description
		}
	}
	w.Documents = object{
		"shippingDocumentTypes":   []string{"COMMERCIAL_INVOICE"},
		"commercialInvoiceDetail": object{"documentFormat": object{"docType": "PDF", "stockType": "PAPER_LETTER"}},
	}
	for _, id := range c.TaxIDs {
		w.addTaxID(s, id)
	}
}

// isDocumentOnly applies only to international Express shipments.
func isDocumentOnly(s carrier.Shipment) bool {
	r := routeOf(s)
	return s.Customs.Contents == "documents" && r.from != r.to && !isGround(s.Service)
}

func newCommodity(s carrier.Shipment, item carrier.CustomsItem) object {
	c := s.Customs
	return object{
		"description": item.Description, "quantity": item.Quantity, "quantityUnits": "PCS",
		"unitPrice": optionalMoney(c.UnitValue(item)), "customsValue": newMoney(c.LineValue(item)),
		"weight": weight{"KG", units.Kilogram.NumberDown(s.ItemWeight(item), kilogramDecimals)}, "countryOfManufacture": item.Origin,
		"harmonizedCode": item.HSCode, "partNumber": item.ProductIDs.Merchant, "purpose": strings.ToUpper(c.Buyer),
		"regulatoryDetails": regulatoryDetails(item.ProductIDs),
	}
}

// regulatoryDetails holds the EU's product identifiers. A merchant's id alone is only a part number.
func regulatoryDetails(ids carrier.ProductIDs) []object {
	if ids.Manufacturer == "" && ids.GTIN == "" {
		return nil
	}
	id, idType := cmp.Or(ids.Merchant, ids.Manufacturer), "SKU"
	if id == "" {
		id, idType = ids.GTIN, "GTIN"
	}
	return []object{{
		"regulationCode": "EU_DE_MINIMIS", "productId": id, "productIdType": idType,
		"details": object{
			"merchantProductId": ids.Merchant, "nonStandardManufacturerProductId": ids.Manufacturer,
			"standardManufacturerProductId": cmp.Or(ids.GTIN, "NA"),
		},
	}}
}

func (w *shipment) addTaxID(s carrier.Shipment, id carrier.TaxID) {
	// A return is sent by the buyer.
	holder, address, isBuyer := &w.Shipper, s.ShipFrom, s.Return
	if id.Party == carrier.Recipient {
		holder, address, isBuyer = &w.Recipients[0], s.ShipTo, !s.Return
	}
	tinType, number := tinTypes[id.Type], idSeparators.Replace(id.Number)
	consumer := s.Customs.Buyer == "consumer" || s.Customs.Buyer == "" && address.Company == ""
	switch kind, known := brazilianIDs[len(number)]; {
	case known && id.Country == "BR" && slices.Contains([]string{"vat", "other"}, id.Type):
		tinType = kind.tinType
		if id.Party == carrier.Recipient {
			w.Customs["recipientCustomsId"] = object{"type": kind.holder, "value": number}
		}
	case id.Type == "other" && isBuyer && consumer:
		tinType = "PERSONAL_NATIONAL"
	}
	holder.TaxIDs = append(holder.TaxIDs, object{"number": id.Number, "tinType": tinType})
}
