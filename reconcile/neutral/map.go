package neutral

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
	"waybill/internal/settingsfile"
	"waybill/internal/yamlconf"
)

// Map describes how to read a file with other columns as the neutral format.
type Map struct {
	// Columns maps neutral column names to the file's headings.
	Columns map[string]string `yaml:"columns"`

	// Amounts maps the headings of further amount columns to kinds. Each amount becomes a line of its own.
	Amounts map[string]string `yaml:"amounts"`

	// Constants gives a fixed value to neutral columns that the file lacks.
	Constants map[string]string `yaml:"constants"`

	// Dates is the file's date format or date order. If it is empty, it is detected.
	Dates string `yaml:"dates"`

	// Decimals is the decimal mark, point or comma, for a file whose amounts do not show it.
	Decimals string `yaml:"decimals"`

	// Values translates the kind, account and currency columns. It is keyed by column, and then by the file's value.
	Values map[string]map[string]string `yaml:"values"`

	// Signs sets the sign of amounts: keep, invert, positive or negative. Its keys are values of the
	// kind column, kinds, keys of Amounts, or "default".
	Signs map[string]string `yaml:"signs"`
}

// names are our columns.
var names = []string{
	"invoice_no", "invoice_date", "carrier", "account", "currency", "line_no", "kind", "tracking_no", "reference",
	"ship_date", "description", "amount", "invoice_total", "transaction_id", "carrier_label_id", "due_date",
}

// dateForms are the ways to write days that a map can name, with the layouts of package time.
var dateForms = map[string]string{
	"YYYY-MM-DD":  "2006-01-02",
	"YYYYMMDD":    "20060102",
	"YYYY/MM/DD":  "2006/01/02",
	"DD.MM.YYYY":  "02.01.2006",
	"DD/MM/YYYY":  "2/1/2006",
	"MM/DD/YYYY":  "1/2/2006",
	"DD-MMM-YYYY": "02-Jan-2006",
}

// ReadMap parses a map from YAML. It rejects unknown names, because a misspelt column would be read as empty.
func ReadMap(r io.Reader) (Map, error) {
	var m Map
	content, err := settingsfile.ReadAll(r, settingsfile.YAML)
	if err == nil {
		err = yamlconf.Decode(content, &m)
	}
	switch {
	case errors.Is(err, yamlconf.ErrEmpty):
		return Map{}, errors.New("the column map is empty")
	case err != nil:
		return Map{}, fmt.Errorf("reading the column map: %w", err)
	}
	return m, m.Validate()
}

// Validate checks the map's names and values. It does not know which columns a file has.
func (m Map) Validate() error {
	return errors.Join(m.check(), m.checkAmounts(), m.checkValues(), m.Options().Validate())
}

// Missing returns the required columns for which the map has neither a column nor a constant.
func (m Map) Missing() []string {
	return slices.DeleteFunc([]string{"invoice_no", "invoice_date", "carrier", "account", "currency", "kind", "tracking_no", "amount"},
		func(name string) bool {
			return m.Columns[name]+m.Constants[name] != "" || name == "invoice_no" && m.Columns["transaction_id"] != "" ||
				name == "tracking_no" && m.Columns["carrier_label_id"] != ""
		})
}

// Options returns the date order and the decimal mark that the map states.
func (m Map) Options() sheet.Options {
	o := sheet.Options{DecimalMark: m.Decimals}
	if m.Dates == sheet.DayFirst || m.Dates == sheet.MonthFirst {
		o.DateOrder = m.Dates
	}
	return o
}

func (m Map) check() error {
	var wrong []error
	for _, members := range []map[string]string{m.Columns, m.Constants} {
		for _, name := range slices.Sorted(maps.Keys(members)) {
			if slices.Contains(kindNames, name) {
				wrong = append(wrong, fmt.Errorf("%[1]s is a kind of charge: map its column under amounts, as in amounts: {%[2]q: %[1]s}", name, members[name]))
			} else if !slices.Contains(names, name) {
				wrong = append(wrong, fmt.Errorf("%q is not one of %s", name, strings.Join(names, ", ")))
			}
			if strings.TrimSpace(members[name]) == "" {
				wrong = append(wrong, fmt.Errorf("%s is mapped to nothing: leave it out", name))
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.Constants)) {
		if _, both := m.Columns[name]; both {
			wrong = append(wrong, fmt.Errorf("%s is both a column and a constant", name))
		}
	}
	if m.Dates != "" && dateForms[m.Dates] == "" && m.Options().DateOrder == "" {
		wrong = append(wrong, fmt.Errorf("dates is not one of %s, day-first, month-first", strings.Join(slices.Sorted(maps.Keys(dateForms)), ", ")))
	}
	if len(m.Columns) == 0 {
		wrong = append(wrong, errors.New("columns names none"))
	}
	return errors.Join(wrong...)
}

func (m Map) layouts() []string {
	if dateForms[m.Dates] == "" {
		return nil
	}
	return []string{dateForms[m.Dates], strings.Replace(dateForms[m.Dates], "/2006", "/06", 1)}
}

// Mapped is the dialect of files that a map describes.
type Mapped struct{ Map Map }

var _ invoice.Dialect = Mapped{}

// Name returns "neutral".
func (Mapped) Name() string { return Name }

// Detect reports whether a file has the map's headings.
func (d Mapped) Detect(head []byte) bool {
	return sheet.Head(head).Has(slices.Collect(maps.Values(d.Map.Columns))...)
}

// Read implements [invoice.Dialect].
func (d Mapped) Read(r io.Reader, sink invoice.Sink) error { return read(r, sink, d.Map) }

// finder finds our columns in a header, by our names or by those of a map.
type finder struct {
	header *sheet.Header
	Map
}

func (f finder) need(name string) sheet.Col {
	if value, ok := f.Constants[name]; ok {
		return sheet.Constant(name, value)
	}
	if theirs, ok := f.Columns[name]; ok {
		return f.header.Need(theirs).Called(name)
	}
	if name == "account" {
		return f.header.Account(name)
	}
	return f.header.Need(name)
}

func (f finder) optional(name string) sheet.Col {
	if f.Constants[name] == "" && f.Columns[name] == "" {
		return f.header.Optional(name)
	}
	return f.need(name)
}

// dueDate is [finder.optional] for the due date. Only a column that the map names can be missing or repeated in error.
func (f finder) dueDate() sheet.Col {
	const name = "due_date"
	if f.Constants[name] == "" && f.Columns[name] == "" {
		return f.header.DueDate(name)
	}
	return f.need(name)
}

// trackingNo is required, unless the map names a column with the carrier's id of the label.
func (f finder) trackingNo() sheet.Col {
	if f.Columns["carrier_label_id"] != "" {
		return f.optional("tracking_no")
	}
	return f.need("tracking_no")
}

// needUnlessMapped is a column that our own files must have and mapped ones may do without.
func (f finder) needUnlessMapped(name string) sheet.Col {
	if len(f.Columns) > 0 {
		return f.optional(name)
	}
	return f.need(name)
}
