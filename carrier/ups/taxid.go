package ups

import "waybill/carrier"

// UPS's types of tax ids.
const (
	exporterTaxID = "0001"
	eoriNumber    = "0002"
	personalTaxID = "0005"
	companyTaxID  = "1002"
)

// taxRoles holds UPS's codes for the holder of a tax id.
var taxRoles = map[string]struct{ agent, customer string }{
	carrier.Sender:    {"20", "37"},
	carrier.Recipient: {"30", "18"},
}

func (r request) addTaxIDs(s carrier.Shipment) {
	var agents []object
	for _, party := range []struct{ name, country string }{{carrier.Sender, routeOf(s).from}, {carrier.Recipient, routeOf(s).to}} {
		var ids []object
		for _, id := range s.Customs.TaxIDs {
			switch {
			case id.Party != party.name:
			case id.Type == "ioss":
				r.from["VendorInfo"] = vendorInfo(id)
			default:
				wire := newTaxID(id, taxIDType(s, id))
				wire["IDNumberRequestingCntryCd"], wire["IncludeIDNumberOnShippingBrokerageDocs"] = party.country, "01"
				ids = append(ids, wire)
			}
		}
		if len(ids) > 0 {
			agents = append(agents, object{"AgentRole": taxRoles[party.name].agent, "TaxIdentificationNumber": ids})
		}
	}
	r.shipment["GlobalTaxInformation"] = object{"AgentTaxIdentificationNumber": agents}
}

func vendorInfo(ioss carrier.TaxID) object {
	return object{"VendorCollectIDTypeCode": "0356", "VendorCollectIDNumber": ioss.Number}
}

func newTaxID(id carrier.TaxID, idType string) object {
	purpose := "01"
	if id.Type == "eori" {
		purpose = "02"
	}
	return object{
		"IdentificationNumber": id.Number, "IDNumberIssuingCntryCd": id.Country, "IDNumberEncryptionIndicator": "0",
		"IDNumberCustomerRole": taxRoles[id.Party].customer, "IDNumberTypeCode": idType, "IDNumberPurposeCode": purpose,
	}
}

// taxIDType chooses the type of a tax id. A recipient's must be marked as personal or as a company's.
func taxIDType(s carrier.Shipment, id carrier.TaxID) string {
	switch {
	case id.Party == carrier.Sender && id.Type == "eori":
		return eoriNumber
	case id.Party == carrier.Sender:
		return exporterTaxID
	case isPersonal(s, id):
		return personalTaxID
	}
	return companyTaxID
}

// isPersonal reports whether a recipient's tax id is that of a private person.
func isPersonal(s carrier.Shipment, id carrier.TaxID) bool {
	const cpfDigits = 11 // a Brazilian company's CNPJ has 14
	switch {
	case id.Type == "eori":
		return false
	case id.Country == "BR":
		return len(notAlphanumeric.ReplaceAllString(id.Number, "")) == cpfDigits
	case consigneeKind(s) != "":
		return consigneeKind(s) == "consumer"
	}
	return id.Type == "other" && s.ShipTo.Company == ""
}
