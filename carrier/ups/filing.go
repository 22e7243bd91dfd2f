package ups

import (
	"encoding/json/jsontext"
	"regexp"
	"strconv"

	"waybill/carrier"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/units"
)

// UPS takes the ITN of a US export filing only as part of its EEI form, and ignores it otherwise. An
// exemption needs no form, and is printed as a comment on the invoice.

const scheduleBDigits = 10

var einPattern = regexp.MustCompile(`^[0-9]{9}$`)

// exporterEIN returns the sender's employer identification number, or "".
func exporterEIN(c carrier.Customs) string {
	for _, id := range c.TaxIDs {
		if number := compact(id.Number); id.Party == carrier.Sender && id.Country == "US" && einPattern.MatchString(number) {
			return number
		}
	}
	return ""
}

// checkFiling refuses an ITN if the order lacks something that the EEI form needs.
func checkFiling(p *limits.Problems, c carrier.Customs) {
	p.Unless(limits.Specified, exporterEIN(c) != "", "/customs/tax_ids",
		"must include the sender's nine-digit EIN (party sender, type other, country US): UPS needs it with an itn")
	p.Unless(limits.Specified, c.Currency == "USD", "/customs/currency", "must be USD: UPS needs values in dollars with an itn")
	for i, item := range c.Items {
		p.Unless(limits.Specified, len(item.HSCode) == scheduleBDigits, "/customs/items/"+strconv.Itoa(i)+"/hs_code",
			"must be the ten-digit Schedule B number of the filing: UPS needs it with an itn")
	}
}

func filingOption(itn string) object {
	return object{"Code": "1", "ShipperFiled": object{"Code": "A", "PreDepartureITNNumber": itn}}
}

// addFiling adds the EEI form of an export that the shipper has filed.
func (r request) addFiling(s carrier.Shipment, forms object, products []object) {
	c := *s.Customs
	mode, consignee := "Air", "O" // other or unknown
	if s.Service == standard {
		mode = "Truck"
	}
	if c.Buyer == "consumer" {
		consignee = "D"
	}
	forms["FormType"], forms["EEIFilingOption"] = []string{formInvoice, formEEI}, filingOption(c.ExportFiling.ITN)
	forms["ExportDate"], forms["ModeOfTransport"] = shipDay(s), mode
	forms["PointOfOrigin"], forms["PointOfOriginType"] = s.ShipFrom.State, "S"
	forms["InBondCode"], forms["PartiesToTransaction"] = "70", "N" // not in bond, and not related
	recipient := newParty(s.ShipTo)
	forms["Contacts"].(object)["UltimateConsignee"] = object{
		"CompanyName": recipient["Name"], "Address": recipient["Address"], "UltimateConsigneeType": coded(consignee),
	}
	// UPS has deprecated this field for GlobalTaxInformation, which has the EIN too, but still requires it with this form.
	r.from["TaxIdentificationNumber"], r.from["TaxIDType"] = exporterEIN(c), coded("EIN")
	for i, item := range c.Items {
		product, exportType := products[i], "F" // foreign goods
		if item.Origin == "US" || item.Origin == "PR" {
			exportType = "D"
		}
		product["ScheduleB"] = object{
			"Number": item.HSCode, "Quantity": []string{strconv.FormatInt(item.Quantity, 10)}, "UnitOfMeasurement": []object{coded("PCS")},
		}
		product["ProductWeight"] = object{"UnitOfMeasurement": coded("LBS"), "Weight": units.Pound.Format(s.ItemWeight(item), 1)}
		product["ExportType"], product["SEDTotalValue"] = exportType, c.LineValue(item).Decimal()
		product["EEIInformation"] = jsontext.Value("{}") // required, but its fields apply only to licensed goods
	}
}
