package fedex

import (
	"fmt"
	"slices"
	"strings"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/invoice"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// Invoices is the CSV download of FedEx Billing Online in the United States, without the columns for addresses and weights.
var Invoices = invoice.Layout{Format: name, Dialect: name, Payer: payer, Header: billingHeader, Row: billingRow}

var billingHeader = slices.Concat(strings.Split("Bill to Account Number,Invoice Date,Invoice Number,Store ID,Original Amount Due,"+
	"Current Balance,Payor,Ground Tracking ID Prefix,Express or Ground Tracking ID,Transportation Charge Amount,Net Charge Amount,"+
	"Service Type,Ground Service,Shipment Date,TDMasterTrackingID,Original Customer Reference,Original Ref#2,Original Ref#3/PO Number,"+
	"Currency Code", ","), slices.Repeat([]string{chargeDescription, chargeAmount}, 25))

const chargeDescription, chargeAmount = "Tracking ID Charge Description", "Tracking ID Charge Amount"

func payer(charge ledger.Record) (account string, own bool) {
	request := gjson.ParseBytes(charge.Request)
	return request.Get("accountNumber.value").Str, request.Get("requestedShipment.shippingChargesPayment.paymentType").Str == "SENDER"
}

// chargeNames has the descriptions of the lines that are not transportation charges.
var chargeNames = map[invoice.Kind]string{
	invoice.VoidCredit: "Void Credit", invoice.Adjustment: "Weight Correction", invoice.Tax: "Tax", invoice.InvoiceLevel: "Weekly Service Chg",
}

func billingRow(i invoice.Invoice, index int, total int64) []string {
	const day = "20060102"
	l := i.Lines[index]
	values := map[string]string{
		"Bill to Account Number": i.Account, "Invoice Date": i.Date.Format(day), "Invoice Number": fmt.Sprintf("8%08d", i.Serial),
		"Original Amount Due": wire.Decimal(total), "Current Balance": wire.Decimal(total), "Payor": "Shipper", "Currency Code": i.Currency,
		"Express or Ground Tracking ID": l.TrackingNo, "Net Charge Amount": wire.Decimal(l.Cents), "Original Customer Reference": l.Reference,
		"Service Type": gjson.GetBytes(l.Charge.Request, "requestedShipment.serviceType").Str,
	}
	if !l.At.IsZero() {
		values["Shipment Date"] = l.At.Format(day)
	}
	if l.Charge.OtherPieces != "" {
		values["TDMasterTrackingID"] = l.Charge.TrackingNo
	}
	if l.Kind == invoice.Freight {
		values["Transportation Charge Amount"] = wire.Decimal(l.Cents)
	} else {
		values[chargeDescription], values[chargeAmount] = chargeNames[l.Kind], wire.Decimal(l.Cents)
	}
	return invoice.Named(billingHeader, values)
}
