package fedex

import (
	"cmp"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/units"
)

// addFormat2Customs writes the declaration of [carrier.RequestFormat2]. Its output must never change.
func (w *shipment) addFormat2Customs(s carrier.Shipment) {
	c := *s.Customs
	purposes := map[string]string{"merchandise": "SOLD", "gift": "GIFT", "sample": "SAMPLE"}
	tinTypes := map[string]string{"ioss": "BUSINESS_UNION", "eori": "BUSINESS_UNION", "vat": "BUSINESS_NATIONAL", "other": "FEDERAL"}
	var commodities []object
	for _, item := range c.Items {
		commodities = append(commodities, object{
			"description": item.Description, "quantity": item.Quantity, "quantityUnits": "PCS",
			"unitPrice": newMoney(c.UnitValue(item)), "customsValue": newMoney(c.LineValue(item)),
			"weight": weight{"KG", units.Kilogram.NumberDown(s.ItemWeight(item), 3)}, "countryOfManufacture": item.Origin,
			"harmonizedCode": item.HSCode, "partNumber": item.ProductIDs.Merchant, "purpose": strings.ToUpper(c.Buyer),
		})
	}
	invoice := object{
		"shipmentPurpose": cmp.Or(purposes[c.Contents], "NOT_SOLD"), "termsOfSale": c.Incoterm(),
		"originatorName": c.Signer, "specialInstructions": c.Explanation,
	}
	if c.InvoiceNo != "" {
		invoice["customerReferences"] = []reference{{"INVOICE_NUMBER", c.InvoiceNo}}
	}
	w.Customs = object{
		"commodities":       commodities,
		"commercialInvoice": invoice,
		"isDocumentOnly":    c.Contents == "documents",
		"totalCustomsValue": newMoney(c.Total()),
		"dutiesPayment":     payment{Type: strings.ToUpper(cmp.Or(c.DutiesPaidBy, carrier.Recipient))},
		"exportDetail":      object{"exportComplianceStatement": c.ExportFiling.Statement("AES", "NO EEI ")},
	}
	if s.Return {
		w.Customs["customsOption"] = object{"type": "COURTESY_RETURN_LABEL"}
	}
	w.Documents = object{
		"shippingDocumentTypes":   []string{"COMMERCIAL_INVOICE"},
		"commercialInvoiceDetail": object{"documentFormat": object{"docType": "PDF", "stockType": "PAPER_LETTER"}},
	}
	for _, id := range c.TaxIDs {
		holder := &w.Shipper
		if id.Party == carrier.Recipient {
			holder = &w.Recipients[0]
		}
		holder.TaxIDs = append(holder.TaxIDs, object{"number": id.Number, "tinType": tinTypes[id.Type]})
	}
}
