package dhl

import (
	"cmp"
	"strings"

	"waybill/carrier/invoice"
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
