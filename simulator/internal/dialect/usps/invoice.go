package usps

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"waybill/simulator/internal/invoice"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// Invoices is the transaction export of the Enterprise Payment System. As in the published sample, a refund has no sign.
var Invoices = invoice.Layout{
	Format: name, Dialect: name, Feed: true, Header: transactionHeader, Row: transactionRow,
	Payer: func(charge ledger.Record) (string, bool) { return charge.Payer, true },
}

var transactionHeader = strings.Split("ACH Withdrawal ID,ACH Withdrawal Amount,EPS Account #,EPS Transaction ID,Transaction Amount,"+
	"Transaction Date/Time,Transaction Type,EFN,Package Identification Code (PIC),Mail Class,Postage,CRID,Master MID,Permit Number,"+
	"Permit Type,Permit Finance Number,Reason,Details,Cust Ref Num1,Cust Ref Num2,Dispute ID", ",")

var transactionTypes = map[invoice.Kind]string{
	invoice.Freight: "Label Purchase", invoice.VoidCredit: "Label Refund", invoice.Adjustment: "Postage Adjustment", invoice.InvoiceLevel: "Account Fee",
}

func transactionRow(i invoice.Invoice, index int, _ int64) []string {
	l := i.Lines[index]
	amount := "$" + wire.Decimal(max(l.Cents, -l.Cents))
	values := map[string]string{
		"EPS Account #": i.Account, "EPS Transaction ID": strconv.FormatInt(l.ID, 10), "Transaction Amount": amount,
		"Transaction Date/Time": cmp.Or(l.At, i.Date).Format(time.DateTime), "Transaction Type": transactionTypes[l.Kind],
		"Package Identification Code (PIC)": l.TrackingNo, "Cust Ref Num1": l.Reference,
	}
	if l.Charge.Order != nil {
		values["Mail Class"], values["Postage"] = l.Charge.Order.Service, amount
	}
	return invoice.Named(transactionHeader, values)
}
