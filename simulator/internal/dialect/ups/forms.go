package ups

import (
	"slices"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/wire"
)

const formsPath = "ShipmentServiceOptions.InternationalForms"

func (s shipment) hasForm(code string) bool {
	return slices.ContainsFunc(s.Get(formsPath+".FormType").Array(), func(form gjson.Result) bool { return form.Str == code })
}

// anyProduct reports whether a line of the declaration meets the condition.
func (s shipment) anyProduct(condition func(gjson.Result) bool) bool {
	return slices.ContainsFunc(s.Get(formsPath+".Product").Array(), condition)
}

func lacks(paths string) func(gjson.Result) bool {
	return func(value gjson.Result) bool { return !hasAll(value, paths) }
}

// formRules covers the customs declaration of a purchase.
func (s shipment) formRules() []rule {
	forms := s.Get(formsPath)
	if !forms.Exists() {
		return nil
	}
	invoice, intoEU := s.hasForm("01"), wire.OneOf(s.to, euMembers) && !wire.OneOf(s.from, euMembers)
	// UPS's guidance on product identifiers is "UPS Ship API EU PID Requirements", as niolson/polybag quotes it.
	soldToEUConsumer := intoEU && forms.Get("ReasonForExport").Str == "SALE" && s.text("ConsigneeType") == "02"
	unidentified := func(product gjson.Result) bool {
		exempt := product.Get("ProductIdentifierExemptIndicator")
		needsIDs := !exempt.Bool() && (exempt.Exists() || soldToEUConsumer)
		return needsIDs && !hasAll(product, `ProductIdentifier.#(ProductIDTypeCode=="0100") ProductIdentifier.#(ProductIDTypeCode=="0200")`)
	}
	wrongIDType := func(id gjson.Result) bool { return !wire.OneOf(id.Str, "1002 1005 0005") }
	consigneeIDs := s.Get(`GlobalTaxInformation.AgentTaxIdentificationNumber.#(AgentRole=="30")#.TaxIdentificationNumber.#.IDNumberTypeCode|@flatten`)
	ids := s.Get("GlobalTaxInformation.AgentTaxIdentificationNumber.#.TaxIdentificationNumber|@flatten")
	rules := []rule{
		{s.isReturn && (invoice || s.hasForm("11")) || !s.isReturn && s.hasForm("05"), "128001", "A return takes the partial invoice, and no other shipment does."},
		{!s.has("ShipFrom.Phone.Number"), "120309", "International forms need the sender's phone number."},
		{!forms.Get("Product.0").Exists() || forms.Get("Product.1000").Exists(), "128222", "The number of products must be from 1 to 1000."},
		{invoice && !hasAll(forms, "InvoiceNumber InvoiceDate ReasonForExport CurrencyCode"), "128066", "The invoice needs a number, date, reason and currency."},
		{invoice && s.anyProduct(lacks("Description.0 Unit.Number Unit.Value PartNumber OriginCountryCode")), "128047", "A product lacks a field of the invoice."},
		{invoice && !hasAll(forms, "Contacts.SoldTo.AttentionName"), "10002", "The invoice needs SoldTo."},
		{intoEU && !s.has("ShipperType ConsigneeType "+formsPath+".ReasonForExport"), "10002", "A field for imports into the EU is missing."},
		{s.anyProduct(unidentified), "10002", "A product that is not exempt needs the merchant's and the manufacturer's id."},
		{slices.ContainsFunc(consigneeIDs.Array(), wrongIDType), "10002", "The type of the consignee's tax id is not valid."},
		{slices.ContainsFunc(ids.Array(), lacks("IDNumberRequestingCntryCd")), "10002", "A tax id needs the requesting country."},
	}
	if invoice {
		rules = append(rules, rulesOfParty(forms.Get("Contacts.SoldTo"), "1202", "SoldTo")...)
	}
	if s.hasForm("11") {
		rules = append(rules, s.filingRules(forms)...)
	}
	return rules
}

// filingRules covers the EEI form. Without that form, UPS ignores the export filing.
func (s shipment) filingRules(forms gjson.Result) []rule {
	const formFields = `EEIFilingOption.Code ExportDate InBondCode PointOfOrigin PointOfOriginType ModeOfTransport PartiesToTransaction
		Contacts.UltimateConsignee.CompanyName Contacts.UltimateConsignee.Address Contacts.UltimateConsignee.UltimateConsigneeType.Code`
	filed := forms.Get("EEIFilingOption.ShipperFiled")
	return []rule{
		{!hasAll(forms, formFields) || !s.has("ShipFrom.TaxIdentificationNumber ShipFrom.TaxIDType.Code"), "128261", "A field of the EEI form is missing."},
		{filed.Get("Code").Str == "A" && !hasAll(filed, "PreDepartureITNNumber"), "128261", "The ITN is missing."},
		{s.anyProduct(func(p gjson.Result) bool { return len(p.Get("ScheduleB.Number").Str) != 10 }), "128059", "The Schedule B number must have 10 characters."},
		{s.anyProduct(lacks("ScheduleB.UnitOfMeasurement.0.Code ProductWeight.Weight ExportType SEDTotalValue EEIInformation")), "128063", "A product lacks a field of the EEI form."},
	}
}
