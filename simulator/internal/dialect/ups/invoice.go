package ups

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/invoice"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// Invoices is UPS's Billing Data file, version 2.1. It has no header, and one row of 250 columns for each charge.
var Invoices = invoice.Layout{Format: name, Dialect: name, Payer: payer, Row: billingRow}

func payer(charge ledger.Record) (account string, own bool) {
	shipper := gjson.GetBytes(charge.Request, `PaymentInformation.ShipmentCharge.#(Type=="01").BillShipper`)
	return shipper.Get("AccountNumber").Str, shipper.Exists()
}

// billedServices has the names of the services on an invoice. The simulator prices all others as Ground.
var billedServices = map[string]string{"01": "Next Day Air Commercial", "02": "2nd Day Air Commercial"}

// billedAs returns a line's category, detail, classification and description codes, and its description. The detail code of
// a return label is assumed.
func billedAs(l invoice.Line) (codes [4]string, description string) {
	sh := newShipment(gjson.ParseBytes(l.Charge.Request))
	code := cmp.Or(sh.text("Service.Code"), "03")
	service, code := cmp.Or(billedServices[code], "Ground Commercial"), zeroPadded(code, 3)
	switch {
	case l.Kind == invoice.VoidCredit:
		return [4]string{"ADJ", "ADJ", "FRT", code}, "Void " + service
	case l.Kind == invoice.Adjustment:
		return [4]string{"ADJ", "SCC", "FRT", code}, "Shipping Charge Correction " + service
	case l.Kind == invoice.Tax:
		return [4]string{"MIS", "SVCH", "TAX", "01"}, "Tax"
	case l.Kind == invoice.InvoiceLevel:
		return [4]string{"MIS", "SVCH", "MSC", "SVC"}, "Service Charge"
	case sh.isReturn:
		return [4]string{"RTN", "RS", "FRT", code}, "Returns " + service
	}
	return [4]string{"SHP", "ISS", "FRT", code}, service
}

func billingRow(i invoice.Invoice, index int, total int64) []string {
	l, account := i.Lines[index], zeroPadded(i.Account, 10)
	codes, description := billedAs(l)
	row := make([]string, 250)
	// The columns are numbered from 1, as in UPS's dictionary.
	for column, value := range map[int]string{
		1: "2.1", 2: account, 3: account, 4: "US", 5: wire.Date(i.Date), 6: zeroPadded(fmt.Sprintf("%s%03d", i.Account, i.Serial), 15),
		7: "E", 10: i.Currency, 11: wire.Decimal(total), 12: wire.Date(l.At), 14: cmp.Or(l.Charge.TrackingNo, l.TrackingNo),
		18: "P/P", 21: l.TrackingNo, 22: l.Reference, 35: codes[0], 36: codes[1], 44: codes[2], 45: codes[3], 46: description,
		51: i.Currency, 52: "0.00", 53: wire.Decimal(l.Cents),
	} {
		row[column-1] = value
	}
	return row
}

func zeroPadded(s string, length int) string { return strings.Repeat("0", max(0, length-len(s))) + s }
