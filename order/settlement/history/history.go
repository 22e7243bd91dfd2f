// Package history reads a carrier's shipping history from CSV. It keeps only the rows that carry a reference of
// Waybill's, and only their identifiers, price and service. Addresses are never read.
package history

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
)

// The limits of a file.
const (
	MaxBytes = 16 << 20
	MaxRows  = 50_000
)

// ErrTooLarge is the error for a file of more than MaxBytes.
var ErrTooLarge = invoice.Unreadable("the file is larger than %d MiB: export fewer days or fewer columns", MaxBytes>>20)

// File is a shipping history.
type File struct {
	// ID is the start of the content's SHA-256 hash.
	ID string

	// Rows have a reference. Unreferenced has the numbers of all other rows.
	Rows         []Row
	Unreferenced []int

	// Columns says which heading each value was read from.
	Columns []Column
}

// Column is a value, such as "cost", and its heading in the file. Heading is empty if the file lacks the column.
type Column struct{ Value, Heading string }

// Row is a label, a piece of a label, or a transaction about one.
type Row struct {
	// No is the row's line number.
	No int

	// References has more than one entry only if the row contradicts itself.
	References []string

	// MainNo is the number of the shipment that a piece belongs to. It may be empty, as may the other texts.
	TrackingNo, MainNo string
	LabelID, Service   string

	// Cost is the zero value if the row states none.
	Cost carrier.Money

	// Voided is true if the label was voided, cancelled or refunded, or has failed.
	Voided bool
}

// Read reads a file whose amounts are in the given currency, unless a column says otherwise. One unreadable row
// makes the whole file unreadable, because the row may show a second label or a void for any order. Every error
// is an [invoice.FileError], and its text is written for the user.
func Read(content []byte, currency string) (*File, error) {
	if len(content) > MaxBytes {
		return nil, ErrTooLarge
	}
	f, err := read(content, currency)
	if _, explained := errors.AsType[*invoice.FileError](err); err != nil && !explained {
		return nil, invoice.Unreadable("the file is not CSV: %v", err)
	}
	return f, err
}

func read(content []byte, currency string) (*File, error) {
	if bytes.HasPrefix(content, []byte("PK\x03\x04")) {
		return nil, invoice.Unreadable("the file is a workbook or a ZIP archive: download the history as CSV")
	}
	table := &sheet.Table{SectionReader: io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content)))}
	headings, err := findHeader(table)
	if err != nil {
		return nil, err
	}
	rows, _, err := sheet.OpenNamed(table)
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(content)
	r := reader{file: &File{ID: fmt.Sprintf("%x", sum[:6])}, currency: currency}
	if r.layout, r.file.Columns, err = newLayout(headings); err != nil {
		return nil, err
	}
	rows.LearnMoney(r.cost)
	return r.file, rows.Each(&r, r.read)
}

// findHeader skips the table's title lines, and returns the first row that names a column of tracking numbers.
func findHeader(table *sheet.Table) ([]string, error) {
	heads, err := table.Heads()
	if err != nil {
		return nil, err
	}
	for i, head := range heads {
		cells := sheet.FirstRow(head)
		if slices.ContainsFunc(cells, isTrackingHeading) {
			table.TitleLines = i
			return cells, nil
		}
		if len(references(cells)) > 0 {
			break
		}
	}
	return nil, invoice.Unreadable(`no column of tracking numbers was found: the file must begin with a row of headings, ` +
		`such as "Reference,Tracking Number,Cost"`)
}

// references finds Waybill's references in any column, because carriers offer many reference fields, and some
// exports join them in one cell.
func references(cells []string) (found []string) {
	const length = 28
	separator := func(r rune) bool { return (r < '0' || r > '9') && (r < 'A' || r > 'Z') }
	for _, cell := range cells {
		if len(cell) < length {
			continue
		}
		for word := range strings.FieldsFuncSeq(strings.ToUpper(cell), separator) {
			if len(word) == length && invoice.OurReference(word) != "" && !slices.Contains(found, word) {
				found = append(found, word)
			}
		}
	}
	return found
}
