package ingest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"waybill/carrier/dhl"
	"waybill/carrier/easypost"
	"waybill/carrier/fedex"
	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
	"waybill/carrier/shipengine"
	"waybill/carrier/ups"
	"waybill/carrier/usps"
	"waybill/internal/settingsfile"
	"waybill/internal/suggest"
	"waybill/reconcile/neutral"
)

const auto = "auto"

// Formats returns the built-in formats.
func Formats() []invoice.Dialect {
	return []invoice.Dialect{
		neutral.Dialect{},
		ups.BillingData{},
		fedex.BillingOnline{},
		fedex.BillingOnlineIntl{},
		dhl.Express{},
		usps.Transactions{},
		easypost.ShipmentInvoices{},
		easypost.PaymentLog{},
		shipengine.Adjustments{},
	}
}

// LoadMap reads the column map in a file. It returns nil for an empty path.
func LoadMap(path string) (*neutral.Map, error) {
	if path == "" {
		return nil, nil //nolint:nilnil // The map is optional.
	}
	content, err := settingsfile.Read(path, settingsfile.YAML)
	if err != nil {
		return nil, err
	}
	m, err := neutral.ReadMap(bytes.NewReader(content))
	return &m, err
}

// dialects returns the formats that the options allow.
func (o Options) dialects() ([]invoice.Dialect, error) {
	format := cmp.Or(o.Format, auto)
	switch {
	case o.Map != nil && format != auto && format != neutral.Name:
		return nil, errors.New("only the neutral format takes a column map")
	case o.Map != nil:
		return []invoice.Dialect{neutral.Mapped{Map: *o.Map}}, nil
	case format == auto:
		return Formats(), nil
	}
	names := []string{auto}
	for _, d := range Formats() {
		if d.Name() == format {
			return []invoice.Dialect{d}, nil
		}
		names = append(names, d.Name())
	}
	return nil, fmt.Errorf("the format %q is not one of %s.%s", format, strings.Join(names, ", "), suggest.Hint(format, names))
}

// noTableError wraps the fault of a table that does not resemble an invoice.
type noTableError struct{ error }

func (e noTableError) Unwrap() error { return e.error }

// detect finds the table's format and its header line.
func (o Options) detect(t *sheet.Table) (invoice.Dialect, error) {
	candidates, err := o.dialects()
	if err != nil {
		return nil, err
	}
	heads, err := t.Heads()
	if err != nil && t.Size() == 0 {
		return nil, noTableError{err}
	}
	if err != nil {
		return nil, err
	}
	for i, head := range heads {
		for _, d := range candidates {
			if d.Detect(head) {
				t.TitleLines = i
				return d, nil
			}
		}
	}
	err = o.nearest(candidates, t, heads)
	if _, unknown := errors.AsType[noTableError](err); unknown && !t.Workbook {
		err = cmp.Or(t.CheckHeadings(), err)
	}
	return nil, err
}

// minRecognised is the number of known columns from which a header resembles a format.
const minRecognised = 4

// nearest explains what the most similar format is missing.
func (o Options) nearest(candidates []invoice.Dialect, table *sheet.Table, heads [][]byte) error {
	var best *invoice.FileError
	most := -1
	for _, head := range heads {
		for _, d := range candidates {
			head := append([]byte("\ufeff"), head...) // The mark overrides a named encoding, because the head is already decoded.
			t := o.table(io.NewSectionReader(bytes.NewReader(head), 0, int64(len(head))), false)
			err := d.Read(t, &reader{emit: func(int, invoice.Line) error { return nil }})
			if fault, ok := errors.AsType[*invoice.FileError](err); ok && fault.Fault != invoice.FileEmpty && t.Recognised > most {
				most, table.Undecoded = t.Recognised, t.Undecoded
				best = &invoice.FileError{Fault: fault.Fault, Advice: "the nearest format is " + d.Name() + ", but " + fault.Advice}
				if o.Map != nil {
					best.Advice = "the file does not match the column map: " + fault.Advice
				}
			}
		}
	}
	if most >= minRecognised {
		return best
	}
	if len(candidates) > 1 || best == nil {
		best = invoice.Unreadable("the file is in no known format: map its columns")
		best.Unrecognised = true
	}
	return noTableError{best}
}
