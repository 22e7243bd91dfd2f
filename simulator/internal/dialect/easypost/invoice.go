package easypost

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"waybill/simulator/internal/invoice"
	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// Invoices is the report payment_log with its shipment columns. Amounts have five decimals and no sign. The simulator's wallet
// pays for the labels of every carrier, and has no balance.
var Invoices = invoice.Layout{Format: name, Dialect: name, Feed: true, Payer: payer, Header: paymentHeader, Row: paymentRow}

var paymentHeader = strings.Split("created_at,id,status,source_type,target_type,charge_type,amount,balance,description,other,"+
	"shipment_id,tracking_code,amount_postage_fee,amount_label_fee", ",")

func payer(charge ledger.Record) (account string, own bool) {
	party := gjson.GetBytes(charge.Request, "options.payment.type").Str
	return name, party == "" || party == "SENDER"
}

func paymentRow(i invoice.Invoice, index int, _ int64) []string {
	dollars := func(cents int64) string { return "$" + wire.Decimal(max(cents, -cents)) + "000" }
	l := i.Lines[index]
	values := map[string]string{
		"created_at": cmp.Or(l.At, i.Date).Format(time.RFC3339), "id": fmt.Sprintf("paylog_%032d", l.ID), "status": "complete",
		"source_type": "user", "target_type": "easypost_bank", "charge_type": "service_fee", "amount": dollars(l.Cents),
		"description": l.Description, "shipment_id": l.Charge.RemoteID, "tracking_code": l.TrackingNo,
		"amount_postage_fee": dollars(0), "amount_label_fee": dollars(0),
	}
	if strings.HasPrefix(l.Charge.RemoteID, orderPrefix) {
		values["shipment_id"] = gjson.GetBytes(l.Charge.Request, fmt.Sprintf("shipments.%d.id", l.Piece)).Str
	}
	switch l.Kind {
	case invoice.Freight:
		values["amount_postage_fee"] = dollars(l.Cents)
	case invoice.VoidCredit:
		values["source_type"], values["target_type"], values["charge_type"] = "refund", "user", "refund"
	case invoice.Adjustment:
		values["other"] = "delta"
	default:
		values["charge_type"] = "subscription"
	}
	return invoice.Named(paymentHeader, values)
}
