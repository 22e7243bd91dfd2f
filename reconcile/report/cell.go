package report

import (
	"strconv"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/internal/spreadsheet"
)

// cell is a value on its way into a table. A CSV has it as text; a workbook keeps its type, so that
// amounts can be added up there and identifiers keep their zeros.
type cell interface {
	// csv is the value as text; empty if it is not known.
	csv() string
}

type (
	// textCell is text, identifiers included: never a number, never a formula.
	textCell string
	// countCell is a number of ours that is never 0 if it is known.
	countCell int64
	// wholeCell is a number that may be 0.
	wholeCell int64
	// moneyCell is an amount in its currency's decimals; unknown without a currency.
	moneyCell carrier.Money
	// minorCell is an amount in minor units; unknown without a currency.
	minorCell carrier.Money
	// dateCell is a day.
	dateCell invoice.Date
	// noCell is a value that is not known.
	noCell struct{}
)

func (c textCell) csv() string { return spreadsheet.Text(string(c)) }

func (c countCell) csv() string {
	if c == 0 {
		return ""
	}
	return strconv.FormatInt(int64(c), 10)
}

func (c wholeCell) csv() string { return strconv.FormatInt(int64(c), 10) }

func (c moneyCell) csv() string {
	if c.Currency == "" {
		return ""
	}
	return carrier.Money(c).Decimal()
}

func (c minorCell) csv() string {
	if c.Currency == "" {
		return ""
	}
	return strconv.FormatInt(c.Cents, 10)
}

func (c dateCell) csv() string { return invoice.Date(c).String() }

func (noCell) csv() string { return "" }

func clean(s string) string { return spreadsheet.Printable(s) }

// row is the text of cells.
func row(cells []cell) []string {
	out := make([]string, len(cells))
	for i, c := range cells {
		out[i] = c.csv()
	}
	return out
}
