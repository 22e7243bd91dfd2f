package stack

import (
	"fmt"
	"testing"

	"github.com/tidwall/gjson"
	"github.com/tidwall/sjson"

	"waybill/test/testfile"
)

// Order is a request body with its idempotency key.
type Order struct{ Key, Body string }

// With returns the order with one field set to a JSON value.
func (o Order) With(name, value string) Order {
	body, err := sjson.SetRaw(o.Body, name, value)
	if err != nil {
		panic(err)
	}
	return Order{o.Key, body}
}

// Without returns the order with one field removed.
func (o Order) Without(name string) Order {
	body, err := sjson.Delete(o.Body, name)
	if err != nil {
		panic(err)
	}
	return Order{o.Key, body}
}

// Or returns the order with one failover alternative.
func (o Order) Or(strategy, account, service string) Order {
	return o.With("failover", fmt.Sprintf(`{"strategy": %q, "alternatives": [{"carrier": %q, "service": %q}]}`, strategy, account, service))
}

// Reprint returns a later version of an order.
func Reprint(o Order, version int) Order {
	next := o.With("label_version", fmt.Sprint(version))
	next.Key = fmt.Sprint(o.Key, ":", version)
	return next
}

// Customs is a valid customs declaration.
const Customs = `{"contents": "merchandise", "currency": "USD", "export_filing": {"exemption": "30.37(a)"}, "items": [
	{"description": "Cotton jumper", "quantity": 2, "unit_value_cents": 4000, "net_weight_g": 400, "hs_code": "6110.20", "origin": "PT"}]}`

// ExportOrder returns an order to Canada with a customs declaration.
func ExportOrder(id int) Order {
	return SimKind.Order(id).With("customs", Customs).
		With("ship_to.country", `"CA"`).With("ship_to.state", `"ON"`).With("ship_to.postal_code", `"K1A 0B1"`)
}

// InvoiceHeader is the first line of an invoice in Waybill's own format.
const InvoiceHeader = "invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,amount,invoice_total\n"

// InvoiceFor writes an invoice that bills a label's price plus 10.00, which exceeds the default allowance.
func InvoiceFor(t *testing.T, date string, label Response) string {
	t.Helper()
	const number = "I1"
	amount := float64(gjson.Get(label.Body, "cost_cents").Int()+10_00) / 100
	return testfile.Temp(t, number+".csv", fmt.Sprintf(
		InvoiceHeader+"%s,%s,sim,SIM-1,USD,1,freight,%s,%.2[4]f,%.2[4]f\n",
		number, date, label.Field("tracking_no"), amount))
}
