package console

import (
	"cmp"

	"waybill/carrier/invoice"
)

// columnRoles are the neutral format's columns that the mapping form offers, as "name=Label".
var columnRoles = []string{
	"invoice_no=Invoice number", "invoice_date=Invoice or transaction date", "tracking_no=Tracking number", "amount=Amount",
	"kind=Type of charge", "currency=Currency", "account=Account number", "invoice_total=Invoice total", "due_date=Due date",
	"ship_date=Ship date", "reference=Waybill's reference", "description=Description of the charge", "line_no=Line number",
	"transaction_id=Transaction id of a prepaid account", "carrier_label_id=Carrier's label id",
}

// A further amount column's role is furtherAmount and its kind. A discount is a surcharge that is always subtracted.
const (
	furtherAmount = "amounts."
	discount      = furtherAmount + "discount"
)

// furtherKinds are the kinds that the form offers for further amount columns.
var furtherKinds = []invoice.Kind{
	invoice.Tax, invoice.Fuel, invoice.Residential, invoice.Area, invoice.Accessorial, invoice.Duty, invoice.ImportTax,
	invoice.Brokerage, invoice.Return, invoice.Weight, invoice.AddressCorrection, invoice.Adjustment, invoice.InvoiceLevel,
}

// kindLabels name the kinds whose code does not explain itself.
var kindLabels = map[invoice.Kind]string{
	invoice.Tax: "VAT or sales tax", invoice.ImportTax: "Import VAT", invoice.Residential: "Residential surcharge",
	invoice.Area: "Area surcharge", invoice.Accessorial: "Other surcharge or discount", invoice.Weight: "Weight correction",
	invoice.VoidCredit: "Refund of a void label", invoice.InvoiceLevel: "Account fee", invoice.Transfer: "Top-up or withdrawal",
}

func kindPairs(prefix string, kinds []invoice.Kind) (pairs []string) {
	for _, kind := range kinds {
		pairs = append(pairs, prefix+string(kind)+"="+cmp.Or(kindLabels[kind], words(kind)))
	}
	return pairs
}

// missingAdvice says how to supply each required column.
var missingAdvice = map[string]string{
	"invoice_no":   "Choose the column with the invoice number or the transaction id, or enter the invoice number.",
	"invoice_date": "Choose the column with the date, or enter the invoice date.",
	"carrier":      "Choose the account that this file bills.",
	"account":      "Choose the column with the account number, or enter it.",
	"currency":     "Choose the column with the currency, or enter it.",
	"kind":         "Choose the column with the type of charge, or say what every row is.",
	"tracking_no":  "Choose the column with the tracking number or the carrier's label id.",
	"amount":       "Choose the column with the amount.",
}
