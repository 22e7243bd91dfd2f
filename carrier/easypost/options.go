package easypost

import (
	"cmp"
	"maps"
	"strings"

	"waybill/carrier"
	"waybill/carrier/internal/calendar"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
	"waybill/carrier/internal/units"
)

type object = carrierhttp.Object

var (
	signatures = map[string]string{
		carrier.SignatureNone: "NO_SIGNATURE", carrier.SignatureStandard: "SIGNATURE", carrier.SignatureAdult: "ADULT_SIGNATURE",
	}
	parties       = map[string]string{carrier.Sender: "SENDER", carrier.Recipient: "RECEIVER", carrier.ThirdParty: "THIRD_PARTY"}
	labelSizes    = map[string]string{"4x6": "4x6", "letter": "8.5x11"}
	commerceTypes = map[string]string{"consumer": "B2C", "business": "B2B"}
	taxIDTypes    = map[string]string{"ioss": "IOSS", "eori": "EORI", "vat": "VAT", "other": "TIN"}

	// specialRates lists the services that EasyPost rates only on request.
	specialRates = map[string]string{"MediaMail": "USPS.MEDIAMAIL", "LibraryMail": "USPS.LIBRARYMAIL"}
)

// canSkipAddressCheck reports whether address_validation_level would apply to the recipient. EasyPost documents the option
// only for USPS. It checks to_address, which is the sender of a return.
func (a *Adapter) canSkipAddressCheck(s carrier.Shipment) bool {
	return a.company() == "usps" && !s.Return
}

// carrierOptions returns the options that only the account's carrier reads. UPS may hold a parcel that enters the EU without
// the types of its parties, and EasyPost does not derive them from commerce_type. The names of all of EasyPost's UPS carriers,
// such as UPSDAP, start with UPS.
func (a *Adapter) carrierOptions(s carrier.Shipment) object {
	entersEU := geo.InPostalEU(s.ShipTo.Country) && !geo.InEU(s.ShipFrom.Country)
	if !strings.HasPrefix(a.company(), "ups") || s.Customs == nil || s.Customs.Buyer == "" && !entersEU {
		return nil
	}
	consignee := cmp.Or(s.Customs.Buyer, "not_applicable")
	if s.Return { // A return goes to the account's holder.
		consignee = "business"
	}
	return object{"ups": object{"shipper_type": "business", "consignee_type": consignee}}
}

func (w *orderedShipment) addOptions(s carrier.Shipment) {
	maps.Copy(w.Options, object{
		"print_custom_1": s.References[0], "print_custom_2": s.References[1], "label_size": labelSizes[s.LabelSize],
		"delivery_confirmation": signatures[s.Signature], "saturday_delivery": s.SaturdayDelivery,
		"special_rates_eligibility": specialRates[s.Service], "content_description": limits.ParcelDescription(s),
	})
	if date := calendar.Upcoming(s); date != "" {
		w.Options["label_date"] = date + "T12:00:00Z" // the same date in nearly every time zone
	}
	if b := s.Billing; b != nil {
		w.Options["payment"] = object{"type": parties[b.Payer], "account": b.Account, "postal_code": b.PostalCode, "country": b.Country}
	}
	if s.Return { // EasyPost takes the outbound addresses and swaps them itself
		w.IsReturn, w.ToAddress, w.FromAddress = true, w.FromAddress, w.ToAddress
	}
	if s.Customs != nil {
		w.addCustoms(s)
	}
}

func (w *orderedShipment) addCustoms(s carrier.Shipment) {
	c := *s.Customs
	var items []object
	for _, item := range c.Items {
		// Value and weight are those of the whole line [documented].
		items = append(items, object{
			"description": item.Description, "quantity": item.Quantity, "origin_country": item.Origin,
			"value": carrierhttp.Number(c.LineValue(item)), "currency": c.Currency, "hs_tariff_number": item.HSCode,
			"weight": units.Ounce.NumberDown(s.ItemWeight(item), 2), "code": item.ProductIDs.Merchant,
			"manufacturer_product_id": item.ProductIDs.Manufacturer, "standardized_product_id": item.ProductIDs.GTIN,
		})
	}
	if c.Contents == "return" {
		c.Contents = "returned_goods"
	}
	c.Explanation = cmp.Or(c.Explanation, limits.ParcelDescription(s))
	w.Customs = object{
		"contents_type": c.Contents, "contents_explanation": c.Explanation, "customs_items": items,
		"customs_certify": true, "customs_signer": cmp.Or(c.Signer, s.ShipFrom.Name), "restriction_type": "none",
		"eel_pfc": c.ExportFiling.Statement("AES ", "NOEEI "), "non_delivery_option": cmp.Or(c.Undeliverable, "return"),
	}
	maps.Copy(w.Options, object{"incoterm": c.Incoterm(), "invoice_number": c.InvoiceNo, "commerce_type": commerceTypes[c.Buyer]})
	for _, id := range c.TaxIDs {
		w.TaxIDs = append(w.TaxIDs, object{
			"entity": parties[id.Party], "tax_id_type": taxIDTypes[id.Type], "tax_id": id.Number, "issuing_country": id.Country,
		})
	}
}
