// Package invoice bills the ledger's entries, with optional planted discrepancies. Each dialect supplies its carrier's [Layout].
package invoice

import (
	"bytes"
	"encoding/csv"
	"slices"
	"time"

	"waybill/simulator/internal/ledger"
)

// Invoice bills one account. Wallets and prepaid accounts print only its lines.
type Invoice struct {
	Account, Currency string
	// Serial counts the dialect's entries on this and all earlier invoices, so no two of them share it.
	Serial int
	// Date is the time of the last entry.
	Date  time.Time
	Lines []Line

	// misstatedCents is added to the total that the invoice states.
	misstatedCents int64
}

// Total returns the total that the invoice states.
func (i *Invoice) Total() int64 {
	total := i.misstatedCents
	for _, l := range i.Lines {
		total += l.Cents
	}
	return total
}

// Line is one line of an invoice. Credits are negative.
type Line struct {
	// ID is unique in the ledger, and the same in every download.
	ID                                 int64
	Kind                               Kind
	TrackingNo, Reference, Description string
	At                                 time.Time
	Cents                              int64

	// Charge is the purchase that the line bills or credits, and Piece counts its parcels from 0. A planted line may have none.
	Charge ledger.Record
	Piece  int
}

// Kind is the type of a line, as the neutral format names it.
type Kind string

// The kinds of lines. Only plants add the last three.
const (
	Freight      Kind = "freight"
	VoidCredit   Kind = "void_credit"
	Adjustment   Kind = "adjustment"
	Tax          Kind = "tax"
	InvoiceLevel Kind = "invoice_level"
)

// idsPerEntry leaves room for the 99 pieces of a shipment, and for planted lines.
const idsPerEntry = 1000

// add appends the lines of a charge or its void. As at UPS and FedEx, each piece of a shipment has a line with its share of the price.
func (i *Invoice) add(e ledger.Entry, charge ledger.Record) {
	line, total := Line{Kind: Freight, Reference: e.Reference, At: e.At, Description: "Shipping charge", Charge: charge}, e.AmountCents
	if e.Kind == ledger.Void {
		line.Kind, line.Description, total = VoidCredit, "Credit for void label", -total
	}
	numbers := e.TrackingNos()
	for piece, no := range numbers {
		line.ID, line.Piece, line.TrackingNo, line.Cents = e.Seq*idsPerEntry+int64(piece), piece, no, total/int64(len(numbers))
		if piece == 0 {
			line.Cents += total % int64(len(numbers))
		}
		i.Lines = append(i.Lines, line)
	}
	i.Date = e.At
}

// Layout describes how one dialect's sales are billed.
type Layout struct {
	// Format names the layout in requests and file names. Dialect is the name that is stored with its charges.
	Format, Dialect string

	// Payer returns the account that pays for a charge, or false if the order bills another party. If it is nil or returns
	// no account, the simulator's own account pays.
	Payer func(ledger.Record) (account string, own bool)

	// Header is the first row of a file, if it has one. Row prints the line at an index.
	Header []string
	Row    func(i Invoice, index int, total int64) []string

	// Feed is true for a list of transactions, which has no total and no tax.
	Feed bool
}

// Named returns a row that has each value under the first heading with its name.
func Named(header []string, values map[string]string) []string {
	row := make([]string, len(header))
	for name, value := range values {
		row[slices.Index(header, name)] = value
	}
	return row
}

func (l Layout) file(invoices []Invoice) File {
	var out bytes.Buffer
	w := csv.NewWriter(&out)
	if l.Header != nil {
		_ = w.Write(l.Header) // Writing to a buffer cannot fail.
	}
	for _, i := range invoices {
		total := i.Total()
		for index := range i.Lines {
			_ = w.Write(l.Row(i, index, total))
		}
	}
	w.Flush()
	return File{Name: l.Format + ".csv", Content: out.Bytes()}
}
