package easyship

import (
	"waybill/simulator/internal/invoice"
	"waybill/simulator/internal/ledger"
)

// Invoices is neutral, because the layout of Easyship's export is not known. An order cannot bill another party.
var Invoices = invoice.Wallet(name, func(ledger.Record) bool { return true })
