package shipengine

import (
	"github.com/tidwall/gjson"

	"waybill/simulator/internal/invoice"
	"waybill/simulator/internal/ledger"
)

// Invoices is neutral, because ShipEngine's only known report lists adjustments and no postage.
var Invoices = invoice.Wallet(name, func(charge ledger.Record) bool {
	return gjson.GetBytes(charge.Request, "Shipment.advanced_options.bill_to_party").Str == ""
})
