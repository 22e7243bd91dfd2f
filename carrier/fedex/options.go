package fedex

import (
	"cmp"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/units"
)

type object = carrierhttp.Object

var (
	signatures = map[string]string{
		carrier.SignatureNone: "NO_SIGNATURE_REQUIRED", carrier.SignatureStandard: "DIRECT", carrier.SignatureAdult: "ADULT",
	}
	referenceTypes = [...]string{"P_O_NUMBER", "DEPARTMENT_NUMBER"}
	purposes       = map[string]string{"merchandise": "SOLD", "gift": "GIFT", "sample": "SAMPLE"}

	// tinTypes is inferred: the specification does not say which type an IOSS or EORI number has.
	tinTypes = map[string]string{"ioss": "BUSINESS_UNION", "eori": "BUSINESS_UNION", "vat": "BUSINESS_NATIONAL", "other": "FEDERAL"}
)

func (w *shipment) addOptions(s carrier.Shipment) {
	parcel := &w.Packages[0]
	w.Date = s.ShipDate // FedEx replaces a past date with today's
	if from, to := geo.CourierCountry(s.ShipFrom), geo.CourierCountry(s.ShipTo); from == to || s.Customs != nil {
		w.Shipper.Address.Country, w.Recipients[0].Address.Country = from, to
	}
	for i, text := range s.PrintedReferences() {
		parcel.References = append(parcel.References, reference{referenceTypes[i], text})
	}
	if s.Signature != "" {
		parcel.Services = object{"specialServiceTypes": []string{"SIGNATURE_OPTION"}, "signatureOptionType": signatures[s.Signature]}
	}
	if v := s.InsuredValue; v != nil {
		parcel.Value = newMoney(carrier.Money(*v))
	}
	if b := s.Billing; b != nil {
		w.Payment = payment{Type: strings.ToUpper(b.Payer), Payor: object{"responsibleParty": object{"accountNumber": value{b.Account}}}}
	}
	w.Label.Resolution = s.LabelDPI
	if s.LabelSize == "letter" {
		w.Label.Stock = "PAPER_85X11_TOP_HALF_LABEL"
	}
	w.Services = specialServices(s)
	if s.Customs != nil {
		w.addCustoms(s)
	}
}

func specialServices(s carrier.Shipment) object {
	var types []string
	var detail object
	if s.SaturdayDelivery {
		types = append(types, "SATURDAY_DELIVERY")
	}
	if s.Return {
		types, detail = append(types, "RETURN_SHIPMENT"), object{"returnType": "PRINT_RETURN_LABEL"}
	}
	return object{"specialServiceTypes": types, "returnShipmentDetail": detail}
}

func (w *shipment) addCustoms(s carrier.Shipment) {
	c := *s.Customs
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
