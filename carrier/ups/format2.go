package ups

import (
	"slices"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/limits"
)

// format2Order is the frozen encoding of orders up to [carrier.RequestFormat2], faults included.
func (a *Adapter) format2Order(p carrier.Purchase) (shipment, label object) {
	s := p.Shipment
	r := request{from: format2Party(s.ShipFrom), to: format2Party(s.ShipTo), shipper: format2Party(accountHolder(s)), parcels: newParcels(s, s.ShipFrom)}
	a.assemble(&r, s, s.ShipFrom.Country == s.ShipTo.Country && slices.Contains(limits.NorthAmerica, s.ShipTo.Country))
	r.addOrder(p, s.ShipFrom.Country == "US" && !routeOf(s).crossesBorder())
	r.shipment["PaymentInformation"] = a.payers(s, true)
	if s.Customs != nil {
		r.addFormat2Customs(p)
	}
	label = labelSpecification(s.Format)
	delete(label, "HTTPUserAgent")
	return r.shipment, label
}

func format2Party(a carrier.Address) object {
	a = carrierhttp.Trimmed(a)
	party, phone := newParty(a), compact(limits.PlainPhone(a.Phone))
	if phone == "" || len(a.PhoneExtension) > min(maxExtension, maxPhone-len(phone)) {
		a.PhoneExtension = ""
	}
	party["Phone"] = object{"Number": phone, "Extension": a.PhoneExtension}
	address := party["Address"].(object)
	address["AddressLine"] = slices.DeleteFunc([]string{a.Street1, a.Street2}, func(line string) bool { return line == "" })
	address["StateProvinceCode"] = a.State
	return party
}

func (r request) addFormat2Customs(p carrier.Purchase) {
	s, c := p.Shipment, *p.Shipment.Customs
	var products []object
	for _, item := range c.Items {
		products = append(products, newProduct(c, item, false))
	}
	forms := r.addInvoice(p, products)
	forms["FormType"], forms["InvoiceDate"] = []string{formInvoice}, compact(s.ShipDate)
	forms["Contacts"] = object{"SoldTo": format2Party(s.ShipTo)}
	if f := c.ExportFiling; f.ITN != "" {
		forms["EEIFilingOption"] = filingOption(f.ITN)
	} else if f.Exemption != "" {
		forms["EEIFilingOption"] = object{"Code": "1", "ShipperFiled": object{"Code": "B", "ExemptionLegend": f.Exemption}}
	}
	r.shipment["DocumentsOnlyIndicator"] = indicator(c.Contents == "documents")
	var agents []object
	for _, id := range c.TaxIDs {
		if id.Type == "ioss" {
			r.from["VendorInfo"] = vendorInfo(id)
			continue
		}
		idType := map[string]string{carrier.Sender: exporterTaxID, carrier.Recipient: companyTaxID}[id.Party]
		agents = append(agents, object{"AgentRole": taxRoles[id.Party].agent, "TaxIdentificationNumber": []object{newTaxID(id, idType)}})
	}
	r.shipment["GlobalTaxInformation"] = object{"AgentTaxIdentificationNumber": agents}
}
