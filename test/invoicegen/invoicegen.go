// Package invoicegen generates test data for reconciliation: labels, invoice files with planted errors, and the findings
// that those errors must cause. The same options give the same bytes.
//
// The expected findings follow only from what was planted. The package shares no code with the invoice readers or the
// rules, so that it can check both.
package invoicegen

import (
	"math/rand/v2"
	"time"

	"waybill/carrier"
)

// Dialect is an invoice format.
type Dialect string

// The formats, as `reconcile run --format` calls them.
const (
	Neutral   Dialect = "neutral"
	UPS       Dialect = "ups"
	FedEx     Dialect = "fedex"
	FedExIntl Dialect = "fedex-intl"
	DHL       Dialect = "dhl-express"
	USPS      Dialect = "usps-eps"
	// EasyPostInvoice is EasyPost's report of adjustments, and EasyPostLog its report of payments.
	EasyPostInvoice Dialect = "easypost-invoice"
	EasyPostLog     Dialect = "easypost-payments"
)

// Dialects are all formats.
func Dialects() []Dialect {
	return []Dialect{Neutral, UPS, FedEx, FedExIntl, DHL, USPS, EasyPostInvoice, EasyPostLog}
}

// Carrier returns the carrier name on the format's labels and invoice lines.
func (d Dialect) Carrier() string {
	switch d {
	case UPS:
		return "ups"
	case FedEx, FedExIntl:
		return "fedex"
	case DHL:
		return "dhl"
	case USPS:
		return "usps"
	case EasyPostInvoice, EasyPostLog:
		return "easypost"
	default:
		return "sim"
	}
}

// Options configure a [World].
type Options struct {
	// Seed determines all random choices.
	Seed uint64

	// Slot, from 0 to 9999, gives worlds that share a database different accounts, orders and tracking numbers.
	Slot int

	Dialect Dialect

	// Workbooks lets some worlds be written as XLSX, where the carrier offers that.
	Workbooks bool

	// Labels is the number of scenarios to generate. The default is 12.
	Labels int

	// Plants lists the scenarios to choose from. Each is used at least once if Labels allows. The default is all that the
	// dialect supports.
	Plants []Plant
}

// Label is a generated label.
type Label struct {
	Carrier        string
	Account        string
	TrackingNo     string
	Reference      string
	CarrierLabelID string
	OrderID        int64
	ParcelNo       int32
	Version        int32
	IdempotencyKey string
	Cost           carrier.Money
	BoughtAt       time.Time

	// VoidedAt is zero for a label that is not void.
	VoidedAt time.Time

	// InDoubt is true for a purchase with an unknown outcome, which has an intent but no label.
	InDoubt bool
}

// Finding is an expected finding. Findings of the same kind and subject are added up for comparison, so three lines may be
// reported separately or as their sum.
type Finding struct {
	Kind       string
	Account    string
	InvoiceNo  string
	TrackingNo string

	// Difference is positive for an overcharge, and negative for an undercharge.
	Difference carrier.Money

	// File and Rows give the file name and the row count of a finding about unreadable rows.
	File string
	Rows int

	// Plant is the scenario that causes the finding.
	Plant Plant
}

// File is a generated invoice file.
type File struct {
	Name    string
	Content []byte
}

// World is a set of labels, their invoice files and the expected findings.
type World struct {
	Options Options

	// AsOf is the as-of day with which to reconcile.
	AsOf time.Time

	Labels   []Label
	Invoices []Invoice
	Files    []File
	Findings []Finding

	// Planted lists the chosen scenarios, in order.
	Planted []Plant

	// Canaries are the made-up names and streets in the files. No output of reconciliation may contain them.
	Canaries []string
}

// AsOf is the day as of which every world is judged; the labels were bought months before it.
var asOf = time.Date(2015, 2, 27, 0, 0, 0, 0, time.UTC)

// monday is the day of the first weekly invoice.
var monday = time.Date(2014, 9, 1, 0, 0, 0, 0, time.UTC)

// defaultLabels is how many labels a world has: enough for several fates to meet on one invoice.
const defaultLabels = 12

// seedStream tells this generator's numbers apart from another's of the same seed.
const seedStream = 0x77617962696c6c

// New generates a world.
func New(o Options) World {
	if o.Labels == 0 {
		o.Labels = defaultLabels
	}
	b := &builder{
		World:    World{Options: o, AsOf: asOf},
		chance:   rand.New(rand.NewPCG(o.Seed, seedStream)), //nolint:gosec // G404: it must be seen again.
		invoices: make(map[invoiceKey]*Invoice),
	}
	b.style = b.drawStyle()
	b.accounts = b.drawAccounts()
	for _, p := range b.fates() {
		b.Planted = append(b.Planted, p)
		b.plant = p
		plants[p].sow(b)
	}
	b.close()
	b.Files = b.write()
	return b.World
}
