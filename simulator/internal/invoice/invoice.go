// Package invoice prints ledger entries as a neutral CSV invoice, with optional planted discrepancies.
package invoice

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"strconv"
	"time"

	"waybill/simulator/internal/ledger"
	"waybill/simulator/internal/wire"
)

// Account identifies the account that an invoice bills.
type Account struct{ Carrier, Number, Currency string }

// lineItem is one line of an invoice. Credits are negative.
type lineItem struct {
	kind        string
	trackingNo  string
	reference   string
	shipDate    time.Time
	description string
	amountCents int64
}

// The kinds of lines in the neutral format.
const (
	freight      = "freight"
	adjustment   = "adjustment"
	voidCredit   = "void_credit"
	tax          = "tax"
	invoiceLevel = "invoice_level"
)

// Print returns the invoice for the entries. The same arguments give the same bytes.
func Print(account Account, entries []ledger.Entry, planted ...string) ([]byte, error) {
	if len(entries) == 0 && len(planted) > 0 {
		return nil, errors.New("the ledger is empty: there is no invoice to plant anything on")
	}
	d := draft{lines: bill(entries), taken: map[string]bool{}}
	if len(entries) > 0 {
		d.closed = entries[len(entries)-1].At
	}
	for _, name := range planted {
		plant, ok := plants[name]
		if !ok {
			return nil, fmt.Errorf("plant %q is not known", name)
		}
		if err := plant(&d); err != nil {
			return nil, fmt.Errorf("planting %s: %w", name, err)
		}
	}
	return writeNeutral(account, d, len(entries)), nil
}

// bill returns a line for every charge and a credit for every void. As at UPS and FedEx, each piece of a
// shipment has a line with its share of the price.
func bill(entries []ledger.Entry) []lineItem {
	lines := make([]lineItem, 0, len(entries))
	for _, e := range entries {
		line := lineItem{
			kind:        freight,
			trackingNo:  e.TrackingNo,
			reference:   e.Reference,
			shipDate:    e.At,
			description: "Shipping charge",
			amountCents: e.AmountCents,
		}
		if e.Kind == ledger.Void {
			line.kind, line.description, line.amountCents = voidCredit, "Credit for void label", -e.AmountCents
		}
		numbers, total := e.TrackingNos(), line.amountCents
		for i, no := range numbers {
			line.trackingNo, line.amountCents = no, total/int64(len(numbers))
			if i == 0 {
				line.amountCents += total % int64(len(numbers))
			}
			lines = append(lines, line)
		}
	}
	return lines
}

var neutralColumns = []string{
	"invoice_no", "invoice_date", "carrier", "account", "currency", "line_no", "kind", "tracking_no",
	"reference", "ship_date", "description", "amount", "invoice_total",
}

func writeNeutral(account Account, d draft, count int) []byte {
	// The invoice closes with the last entry, so the ledger alone decides its number and date.
	number, date := fmt.Sprintf("%s-%06d", account.Number, count), wire.Date(d.closed)
	total := d.misstated
	for _, l := range d.lines {
		total += l.amountCents
	}
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	_ = w.Write(neutralColumns) // Writing to a buffer cannot fail.
	for i, l := range d.lines {
		_ = w.Write([]string{
			number, date, account.Carrier, account.Number, account.Currency, strconv.Itoa(i + 1), l.kind,
			l.trackingNo, l.reference, wire.Date(l.shipDate), l.description,
			wire.Decimal(l.amountCents), wire.Decimal(total),
		})
	}
	w.Flush()
	return out.Bytes()
}
