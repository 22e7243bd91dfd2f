package books

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"waybill/carrier"
	"waybill/test/testdb"
)

// order is an export if the parcel has duty. Its value makes any duty within the limit plausible.
func (b *balance) order() order {
	o := order{from: map[string]string{"USD": "US", "EUR": "FR"}[b.account.currency]}
	if slices.ContainsFunc(b.lines, func(l *line) bool { return isDuty(l.kind) }) {
		o.to, o.declared = "CH", dutyLimit
	}
	return o
}

// insertLabel stores a label and its intent as a purchase leaves them.
func (w *waybill) insertLabel(b *balance) {
	w.t.Helper()
	l := b.label
	testdb.Exec(w.t, w.pool, `
		WITH i AS (
			INSERT INTO label_intents (
				intent_id, label_id, caller_id, idem_key, request_hash, request_id, order_text, shop, parcel_no,
				label_version, carrier, reference, request, state, created_at, finished_at
			) VALUES ($1, $2, 'shop', $3, sha256(''), 'r', $3, $4, 1, 1, $5, $3, $11, 'purchased', $6, $6)
			RETURNING *
		)
		`+testdb.InsertLabels(`i`, testdb.Columns{"account": "$7", "tracking_no": "$8", "cost_cents": "$9", "currency": "$10"}),
		fmt.Sprintf("0195b000-0000-7000-8000-%012d", l.n), fmt.Sprintf("0195a000-0000-7000-8000-%012d", l.n),
		fmt.Sprint("SO", l.n), l.shop, b.account.carrier, l.bought.at(l.hour, w.zone),
		b.account.number, b.tracking, l.cost, b.account.currency, b.order().request())
	for piece := range l.pieces {
		testdb.Exec(w.t, w.pool, `
			WITH label AS (UPDATE labels SET pieces = $2 WHERE tracking_no = $1 RETURNING label_id)
			INSERT INTO label_pieces SELECT label_id, $3, $4, '' FROM label`, b.tracking, l.pieces, piece+1, b.pieceNumber(piece))
	}
}

// purchase is a label, by default in US dollars and without a stored order.
type purchase struct {
	entry, account, tracking string
	cost                     int64
	bought                   day
	voided                   bool     // three hours after the purchase
	pieces                   []string // the tracking numbers after the first
	currency                 string
	order                    order
}

// order is what a stored request says about tax and customs. It is unknown without a sender.
type order struct {
	from, to string
	declared int64 // in US cents, or 0 without a declaration
	isReturn bool
	// dutiesPaidBy is empty if the order does not say.
	dutiesPaidBy string
	revision     int // 0 for the current one
}

func (o order) request() map[string]any {
	if o.from == "" {
		return map[string]any{}
	}
	request := map[string]any{
		"ship_from": map[string]any{"country": o.from}, "ship_to": map[string]any{"country": cmp.Or(o.to, o.from)},
		"return": o.isReturn, "revision": cmp.Or(o.revision, carrier.CurrentRevision),
	}
	if o.declared > 0 {
		request["customs"] = carrier.Customs{
			Currency: "USD", DutiesPaidBy: o.dutiesPaidBy, Items: []carrier.CustomsItem{{Quantity: 2, UnitValueCents: o.declared / 2}},
		}
	}
	return request
}

// insertPurchases stores many labels and their intents at once.
func (w *waybill) insertPurchases(purchases []purchase) {
	w.t.Helper()
	rows := make([]map[string]any, len(purchases))
	for i, p := range purchases {
		rows[i] = map[string]any{
			"entry": p.entry, "account": p.account, "tracking": p.tracking, "cost": p.cost, "bought": p.bought.at(12, time.UTC), "voided": p.voided,
			"numbers": append([]string{p.tracking}, p.pieces...), "currency": cmp.Or(p.currency, "USD"), "request": p.order.request(),
		}
	}
	testdb.Exec(w.t, w.pool, `
		WITH purchases AS (
			SELECT *, md5(tracking)::uuid AS id, 'SO' || tracking AS name
			FROM jsonb_to_recordset($1) AS p (entry text, account text, tracking text, cost bigint, bought timestamptz, voided boolean, currency text, request json)
		), i AS (
			INSERT INTO label_intents (
				intent_id, label_id, caller_id, idem_key, request_hash, request_id, order_text, parcel_no,
				label_version, carrier, reference, request, state, created_at, finished_at
			)
			SELECT id, id, 'shop', name, sha256(''), 'r', name, 1, 1, entry, name, request, 'purchased', bought, bought FROM purchases
			RETURNING *
		)
		`+testdb.InsertLabels(`i JOIN purchases AS p ON p.id = i.intent_id`, testdb.Columns{
		"account": "p.account", "tracking_no": "p.tracking", "cost_cents": "p.cost", "currency": "p.currency",
	}), rows)
	testdb.Exec(w.t, w.pool, `
		UPDATE labels SET void_state = 'voided', voided_at = bought_at + interval '3 hours'
		FROM jsonb_to_recordset($1) AS p (tracking text, voided boolean) WHERE voided AND label_id = md5(p.tracking)::uuid`, rows)
	testdb.Exec(w.t, w.pool, `
		WITH shipments AS (
			UPDATE labels SET pieces = cardinality(numbers) FROM jsonb_to_recordset($1) AS p (numbers text[])
			WHERE cardinality(numbers) > 1 AND label_id = md5(numbers[1])::uuid
			RETURNING label_id, numbers
		)
		INSERT INTO label_pieces SELECT label_id, n, number, '' FROM shipments, unnest(numbers) WITH ORDINALITY AS u (number, n)`, rows)
}

func (w *waybill) voidLabel(b *balance) {
	w.t.Helper()
	var code string
	if b.label.nothingToRefund {
		code = "nothing_to_refund"
	}
	testdb.Exec(w.t, w.pool, `UPDATE labels SET void_state = 'voided', voided_at = $2, void_code = $3 WHERE tracking_no = $1`,
		b.tracking, b.label.voided.at(b.label.hour+1, w.zone), code)
}

// invoiceCSV prints an invoice in the neutral format.
func invoiceCSV(b *bill) string {
	rows := []string{"invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,amount,invoice_total"}
	add := func(kind, tracking string, cents int64) {
		if cents != 0 {
			rows = append(rows, fmt.Sprintf("%s,%s,%s,%s,%s,%d,%s,%s,%s,%s", b.number(), b.date, b.account.carrier,
				b.account.number, b.account.currency, len(rows), kind, tracking, decimal(cents), decimal(b.total())))
		}
	}
	var invoiceTax int64
	for _, l := range b.lines {
		add(l.kind, l.tracking(), l.net)
		if b.account.tax == taxPerShipment {
			add("tax", l.tracking(), l.tax)
		} else {
			invoiceTax += l.tax
		}
	}
	add("tax", "", invoiceTax)
	return strings.Join(rows, "\n") + "\n"
}

// lineNumber returns the number that invoiceCSV gives a line.
func lineNumber(l *line) string {
	n := 1
	for _, earlier := range l.invoice.lines[:slices.Index(l.invoice.lines, l)] {
		if n++; earlier.tax != 0 && l.invoice.account.tax == taxPerShipment {
			n++
		}
	}
	return strconv.Itoa(n)
}

const feedHeader = "ID,Date,Type,Tracking,Amount\n"

// feedRows prints a day's transactions under the given date.
func feedRows(b *bill, date day) string {
	var out strings.Builder
	for _, l := range b.lines {
		fmt.Fprintf(&out, "%d,%s,%s,%s,%s\n", l.id, date, l.kind, l.balance.tracking, decimal(l.net))
	}
	return out.String()
}

// paymentsCSV prints payments as a payments file.
func paymentsCSV(payments []*payment) string {
	var out strings.Builder
	out.WriteString("invoice_no,amount,date,reference\n")
	for _, p := range payments {
		fmt.Fprintf(&out, "%s,%s,%s,%s\n", p.invoice.number(), decimal(p.cents), p.date, p.reference)
	}
	return out.String()
}
