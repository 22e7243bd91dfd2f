package books

import (
	"fmt"
	"time"
)

// day counts days in the company's time zone. Day 1 is 1 January 2015, and 0 means never. The year is long past,
// because Waybill keeps no result for a day that the machine's clock has not reached.
type day int

func (d day) String() string { return d.at(0, time.UTC).Format(time.DateOnly) }

func (d day) at(hour int, zone *time.Location) time.Time {
	return time.Date(2015, 1, int(d), hour, 30, 0, 0, zone)
}

// by reports whether the day is set, and is not after asOf.
func (d day) by(asOf day) bool { return d != 0 && d <= asOf }

type month struct {
	name string
	end  day
}

var months = []month{{"2015-01", 31}, {"2015-02", 59}, {"2015-03", 90}}

// lastDay leaves time to close March.
const lastDay day = 98

// taxForm is how an account's invoices show tax.
type taxForm int

const (
	untaxed taxForm = iota
	taxPerShipment
	taxPerInvoice
)

// account is a carrier account in one currency.
type account struct {
	carrier, number, currency string
	tax                       taxForm
	prepaid                   bool
}

var accounts = []account{
	{carrier: "acme", number: "A1", currency: "USD"},
	{carrier: "acme", number: "A1", currency: "EUR", tax: taxPerShipment},
	{carrier: "acme", number: "A2", currency: "EUR", tax: taxPerInvoice},
	{carrier: "post", number: "P1", currency: "USD", prepaid: true},
}

var (
	carriers = []string{"acme", "post"}
	shops    = []string{"", "outlet", "north shop"}
)

// world is everything that the shops, the carriers and the clerk do.
type world struct {
	balances []*balance
	invoices []*bill
	payments []*payment

	allocations []*allocation // the clerk's, and the automatic ones that are fixed, oldest first
	deductions  []*deduction  // the fixed ones, oldest first
}

// balance holds the lines of one tracking number, or an account's fees if the number is empty.
type balance struct {
	account  account
	tracking string
	label    *label // nil for fees and for other companies' parcels
	lines    []*line
}

func (b *balance) shop() string {
	if b.label == nil {
		return ""
	}
	return b.label.shop
}

type label struct {
	n               int
	shop            string
	cost            int64
	pieces          int // 0 for a single parcel
	bought, voided  day
	hour            int  // of the purchase; a void is an hour later
	nothingToRefund bool // the carrier bills the label only after a scan
	writtenOff      day
	writtenOffCents int64 // unbilled at the time
}

// line is a charge or a credit. Its amounts are in cents, and negative for a credit.
type line struct {
	id       int
	balance  *balance
	invoice  *bill
	piece    int // counted from 0
	kind     string
	net, tax int64
	lost     bool                 // the rules approve the charge, but the clerk has a reason to dispute it
	disputed int64                // the approved amount that the clerk disputes, before tax
	refunds  *line                // the charge that the carrier issued this credit for
	decided  map[string]*decision // by kind of finding
}

func (l *line) tracking() string { return l.balance.pieceNumber(l.piece) }

// pieceSuffix separates a shipment's tracking number from the number of a further piece.
const pieceSuffix = "P"

func (b *balance) pieceNumber(piece int) string {
	if piece == 0 {
		return b.tracking
	}
	return fmt.Sprint(b.tracking, pieceSuffix, piece+1)
}

// decision is the clerk's action on a held charge.
type decision struct {
	action  string
	on      day
	amount  int64 // held at the time, with tax
	cleared bool  // the finding has cleared since
}

// bill is an invoice or a credit note, each in its own file, or one day of a prepaid feed.
type bill struct {
	account   account
	date      day // unique per account
	arrives   day
	lines     []*line
	wrong     bool // imported by mistake
	imported  bool
	withdrawn bool

	// differences stands for the small overcharges on all of its parcels, or is nil. It is not printed.
	differences *line

	misstated    int64 // the stated total less the sum of the lines
	acknowledged bool  // the clerk has accepted the misstated total
}

func (b *bill) number() string {
	return fmt.Sprintf("%s-%s-%d", b.account.number, b.account.currency, b.date)
}

func (b *bill) fileName() string { return b.number() + ".csv" }

func (b *bill) key() string {
	return fmt.Sprint(b.account.carrier, " ", b.account.number, " ", b.account.currency, " ", b.date)
}

func (b *bill) counts(asOf day) bool { return b.imported && !b.withdrawn && b.date <= asOf }

func (b *bill) total() (cents int64) {
	for _, l := range b.lines {
		cents += l.net + l.tax
	}
	return cents + b.misstated
}

func (b *bill) heldAsWhole() bool { return b.misstated != 0 && !b.acknowledged }

type payment struct {
	reference  string
	invoice    *bill
	cents      int64
	date       day
	difference bool // no money moved
	reversed   bool
}
