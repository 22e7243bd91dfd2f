package dhl

import (
	"cmp"
	"strings"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

var extraCodes = map[string]invoice.Kind{
	"FF": invoice.Fuel, "XX": invoice.Duty, "XB": invoice.Duty, "CA": invoice.Accessorial, "YK": invoice.Accessorial,
}

var extraNames = invoice.NewChargeTable(map[invoice.Kind]string{
	invoice.Fuel:              "Fuel, Fuel Surcharge, Brandstoftoeslag, Treibstoffzuschlag",
	invoice.AddressCorrection: "Address Correction",
	invoice.Residential:       "Residential Address, Residential Delivery, Residential Surcharge",
	invoice.Area:              "Remote Area, Remote Area Delivery, Remote Area Pickup, Remote Area Surcharge",
	invoice.Duty:              "Regulatory Charges",
	invoice.Brokerage: `Duty Tax Paid, Duties and Taxes Paid, Duty Tax Importer, Duty Tax Receiver,
		Multiline Entry, Bonded Storage, Bonded Transit`,
	invoice.Return: "Return, Return to Seller, Return to Origin",
	invoice.Accessorial: `GoGreen, GoGreen Plus, GoGreen Plus - Carbon Reduced, GoGreen Climate Neutral, Demand Surcharge,
		Emergency Situation, Elevated Risk, Restricted Destination, Exporter Validation, Oversize Piece, Overweight Piece,
		Non-Conveyable Piece, Non-Conveyable Piece - Weight, Non-Conveyable Piece - Irregular, Non-Stackable Pallet,
		Saturday Delivery, Saturday Pickup, Direct Signature, Adult Signature, Signature Service, Shipment Insurance,
		Shipment Value Protection, Paperless Trade, Dedicated Pickup, Premium, Dry Ice, Dangerous Goods`,
})

// extraKind classifies an extra charge by its code, or else by its name.
func extraKind(code, name string) invoice.Kind {
	return cmp.Or(extraCodes[strings.ToUpper(code)], extraNames.Classify(name))
}

// extraName reads the name of an extra charge. The names in extraNames are ASCII, so only that of a tax or duty needs decoding.
func extraName(r *sheet.Row, code string, c sheet.Col) string {
	return r.ChargeName(c, func(name string) invoice.Kind {
		return invoice.Line{Kind: extraKind(code, name), Text: name}.CostKind()
	})
}
