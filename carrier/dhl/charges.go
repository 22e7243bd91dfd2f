package dhl

import (
	"cmp"
	"strings"

	"waybill/reconcile/invoice"
)

var extraCodes = map[string]invoice.Kind{
	"FF": invoice.Fuel, "XX": invoice.Duty, "XB": invoice.Tax, "CA": invoice.Accessorial, "YK": invoice.Accessorial,
}

var extraNames = invoice.NewChargeTable(map[invoice.Kind]string{
	invoice.Fuel:              "Fuel, Fuel Surcharge, Brandstoftoeslag, Treibstoffzuschlag",
	invoice.AddressCorrection: "Address Correction",
	invoice.Residential:       "Residential Address, Residential Delivery, Residential Surcharge",
	invoice.Area:              "Remote Area, Remote Area Delivery, Remote Area Pickup, Remote Area Surcharge",
	invoice.Duty:              "Import Export Duties, Duties, Regulatory Charges",
	invoice.Tax:               "Import Export Taxes, VAT, Import VAT",
	invoice.Brokerage: `Duty Tax Paid, Duties and Taxes Paid, Duty Tax Processing, Duty Tax Importer, Duty Tax Receiver,
		Clearance Processing, Clearance Authorization, Disbursement, Multiline Entry, Bonded Storage, Bonded Transit`,
	invoice.Return: "Return, Return to Seller, Return to Origin",
	invoice.Accessorial: `GoGreen, GoGreen Plus, GoGreen Plus - Carbon Reduced, GoGreen Climate Neutral, Demand Surcharge,
		Emergency Situation, Elevated Risk, Restricted Destination, Exporter Validation, Oversize Piece, Overweight Piece,
		Non-Conveyable Piece, Non-Conveyable Piece - Weight, Non-Conveyable Piece - Irregular, Non-Stackable Pallet,
		Saturday Delivery, Saturday Pickup, Direct Signature, Adult Signature, Signature Service, Shipment Insurance,
		Shipment Value Protection, Paperless Trade, Dedicated Pickup, Premium, Dry Ice, Dangerous Goods`,
})

// extraKind classifies an extra charge by its code, or else by its name.
func extraKind(code, name string) invoice.Kind {
	return cmp.Or(extraCodes[strings.ToUpper(code)], extraNames.Kind(name))
}
