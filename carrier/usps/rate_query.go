package usps

import (
	"strconv"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
	"waybill/carrier/internal/units"
)

// rateQuery describes the same parcel as the purchase would.
func (a *Adapter) rateQuery(s carrier.Shipment) carrierhttp.Object {
	m := s.Measures()
	origin, _ := splitZIP(s.ShipFrom.PostalCode)
	parcel := carrierhttp.Object{
		"weight": pounds(m.Weight), "length": inches(m.Length), "width": inches(m.Width), "height": inches(m.Height),
		"mailClass": quotedClass(s), "extraServices": extraServices(s), "packageValue": insuredValue(s),
		"mailingDate": a.mailingDate(s),
	}
	query := carrierhttp.Object{"originZIPCode": origin, "packageDescription": parcel, "pricingOptions": []carrierhttp.Object{a.pricing(s)}}
	if !abroad(s) {
		query["destinationZIPCode"], _ = splitZIP(s.ShipTo.PostalCode)
		return query
	}
	query["destinationCountryCode"], query["foreignPostalCode"] = s.ShipTo.Country, s.ShipTo.PostalCode
	if prepaysDuties(s) {
		parcel["extraServices"] = append(extraServices(s), dutiesFee)
		query["requestDutiesTaxesFees"], query["items"] = true, quotedItems(s)
		query["destinationCity"], query["destinationState"] = s.ShipTo.City, provinceCode(s.ShipTo)
	}
	return query
}

func quotedClass(s carrier.Shipment) string {
	switch {
	case s.Service != "":
		return mailClass(s)
	case abroad(s):
		return "ALL"
	case s.Return:
		return "ALL_RETURNS"
	}
	return "ALL_OUTBOUND"
}

// pricing names the holder of a contract: the payment account, or the mailer id for a return.
func (a *Adapter) pricing(s carrier.Shipment) carrierhttp.Object {
	option := carrierhttp.Object{"priceType": a.cfg.priceType()}
	switch {
	case a.cfg.priceType() != "CONTRACT":
	case s.Return:
		option["paymentAccount"] = carrierhttp.Object{"accountType": "MID", "accountNumber": a.cfg.MID}
	default:
		option["paymentAccount"] = carrierhttp.Object{"accountType": "EPS", "accountNumber": a.cfg.Account}
	}
	return option
}

// quotedItems lists the customs items with the value and weight of one unit.
func quotedItems(s carrier.Shipment) []carrierhttp.Object {
	var items []carrierhttp.Object
	for i, item := range s.Customs.Items {
		// The weight is rounded up to 0.001 pounds, the least that USPS accepts.
		unitWeight := units.Pound.Number(s.ItemWeight(item)/max(item.Quantity, 1), 3)
		items = append(items, carrierhttp.Object{
			"itemId": strconv.Itoa(i + 1), "itemQuantity": item.Quantity, "itemValue": carrierhttp.Number(s.Customs.UnitValue(item)),
			"itemWeight": unitWeight, "countryOfOrigin": item.Origin, "HSTariffNumber": item.HSCode,
		})
	}
	return items
}
