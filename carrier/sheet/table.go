package sheet

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"golang.org/x/text/encoding/htmlindex"

	"waybill/carrier/invoice"
)

// The values of [Options.DateOrder] and [Options.DecimalMark].
const (
	DayFirst   = "day-first"
	MonthFirst = "month-first"
	Point      = "point"
	Comma      = "comma"
)

// Options supply what a file does not say about itself. Every field is optional.
type Options struct {
	// DateOrder and DecimalMark apply when the values in the file allow both readings.
	DateOrder   string `yaml:"date_order"`
	DecimalMark string `yaml:"decimal_mark"`

	// Account is the account number of files that have no account column.
	Account string `yaml:"account"`

	// Encoding is that of files without a byte order mark, by its name in the WHATWG Encoding Standard. The default is UTF-8.
	Encoding string `yaml:"encoding"`
}

// Validate checks the values of the options.
func (o Options) Validate() error {
	if !slices.Contains([]string{"", DayFirst, MonthFirst}, o.DateOrder) {
		return fmt.Errorf("the date order is %q: use %s or %s", o.DateOrder, DayFirst, MonthFirst)
	}
	if !slices.Contains([]string{"", Point, Comma}, o.DecimalMark) {
		return fmt.Errorf("the decimal mark is %q: use %s or %s", o.DecimalMark, Point, Comma)
	}
	if _, err := htmlindex.Get(o.Encoding); err != nil && o.Encoding != "" {
		return fmt.Errorf("the encoding %q is unknown: use a name such as windows-1252, iso-8859-2 or shift_jis", o.Encoding)
	}
	return nil
}

// Table is delimited text with its options. Pass it to a dialect as the reader; afterwards it
// holds the row counts.
type Table struct {
	*io.SectionReader
	Options

	// TitleLines is the number of lines above the header.
	TitleLines int
	// Workbook is true for a converted worksheet, whose number cells always have a decimal point.
	Workbook bool
	// EncodingIsSettable is true if the user can set [Options.Encoding], so that advice may suggest it.
	EncodingIsSettable bool
	// CurrencyOf, if set, returns the currency in which a line's account is billed, or "" if that is unknown.
	CurrencyOf func(invoice.Line) string

	// Accepted counts the rows read. Skipped counts title, total, note and repeated header rows.
	Accepted, Skipped int64
	// Recognised counts the header cells that the dialect knows.
	Recognised int
	// Notes describe skipped rows and assumptions.
	Notes []string
	// Undecoded is true if text that was read could not be decoded.
	Undecoded bool
}

const (
	maxNotes      = 10
	maxTitleLines = 50
	// maxBuffered limits a plain reader, which must be held in memory to be read twice.
	maxBuffered = 1 << 30
)

func (t *Table) note(format string, args ...any) {
	if len(t.Notes) < maxNotes {
		t.Notes = append(t.Notes, fmt.Sprintf(format, args...))
	}
}

func (t *Table) skip(row int, what string) {
	t.Skipped++
	t.note("skipped row %d (%s)", row, what)
}

// Heads returns the text that starts at each line where the header may be, as UTF-8. The index of
// the one that a dialect detects is the value for TitleLines.
func (t *Table) Heads() ([][]byte, error) {
	s, err := newScanner(t)
	if err != nil {
		return nil, err
	}
	var heads [][]byte
	for i := range maxTitleLines {
		line, err := s.peek(i)
		if err != nil && i == 0 {
			return nil, err
		}
		if err != nil {
			break
		}
		// A header cell may contain line breaks.
		for j := i + 1; strings.Count(line, `"`)%2 == 1 && j < maxTitleLines; j++ {
			more, _ := s.peek(j)
			line += "\n" + more
		}
		heads = append(heads, []byte(line))
	}
	return heads, nil //nolint:nilerr // Reading the rows reports a later error.
}

func tableOf(r io.Reader) (*Table, error) {
	if t, ok := r.(*Table); ok {
		return t, nil
	}
	if file, ok := r.(interface {
		io.ReaderAt
		io.Seeker
	}); ok {
		if at, err := file.Seek(0, io.SeekCurrent); err == nil {
			return &Table{SectionReader: io.NewSectionReader(file, at, 1<<62)}, nil
		}
	}
	content, err := io.ReadAll(io.LimitReader(r, maxBuffered+1))
	if err != nil {
		return nil, fmt.Errorf("reading the table: %w", err)
	}
	if len(content) > maxBuffered {
		return nil, invoice.Unreadable("the stream is larger than 1 GiB: save it to a file first")
	}
	return &Table{SectionReader: io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content)))}, nil
}
