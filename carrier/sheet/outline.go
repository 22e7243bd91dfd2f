package sheet

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"

	"waybill/carrier/invoice"
)

// MaxValues is the number of different values that a [Column] keeps.
const MaxValues = 100

// Column describes a column of a table in an unknown format.
type Column struct {
	Heading string
	// Values has the first different values. More is true if it omits any, because they are too many or too long.
	Values []string
	More   bool
	// Undecoded is true if it omits a value that cannot be decoded.
	Undecoded bool
}

// FindHeadings sets TitleLines to the most likely header of a table in an unknown format, and returns its
// cells. That is the first line with the most names and no number. It returns nil if there is none.
func (t *Table) FindHeadings() (headings []string) {
	heads, _ := t.Heads() // Reading the table reports the fault.
	most := 1
	for i, head := range heads {
		cells := FirstRow(head)
		if n := len(filled(cells)); n > most && !slices.ContainsFunc(cells, isNumeric) {
			most, headings, t.TitleLines = n, cells, i
		}
	}
	return headings
}

func isNumeric(cell string) bool {
	return strings.ContainsFunc(cell, unicode.IsDigit) && !strings.ContainsFunc(cell, unicode.IsLetter)
}

// CheckHeadings returns an error if the likely headings of a table in an unknown format cannot be decoded. Such headings
// match no column map. They include UTF-16 without a byte order mark, which has a NUL beside each ASCII character.
func (t *Table) CheckHeadings() error {
	heads, _ := t.Heads() // Reading the table reports the fault.
	if t.FindHeadings(); t.TitleLines < len(heads) {
		if line := string(heads[t.TitleLines]); invoice.Undecoded(line) || strings.Contains(line, "\x00") {
			return invoice.Unreadable("%s", t.EncodingAdvice("the file is in no known format, and its header"))
		}
	}
	return nil
}

// HeadingsKey identifies a set of headings, whatever their order, case and spacing.
func HeadingsKey(headings []string) string {
	return fmt.Sprintf("%.16x", sha256.Sum256(fmt.Appendf(nil, "%q", slices.Sorted(slices.Values(NewHeader(filled(headings)).names)))))
}

// Columns reads the table below its TitleLines, and describes the columns that have a usable heading.
func (t *Table) Columns() ([]Column, error) {
	rows, h, err := OpenNamed(t)
	if err != nil {
		return nil, err
	}
	columns := make([]Column, len(h.raw))
	for i, heading := range h.raw {
		columns[i].Heading = strings.Join(strings.Fields(heading), " ")
	}
	for {
		r, err := rows.take()
		if errors.Is(err, io.EOF) {
			return slices.DeleteFunc(columns, func(c Column) bool { return c.Heading == "" || !isShortText(c.Heading) }), nil
		}
		if err != nil {
			return nil, err
		}
		if !r.broken && len(r.cells) >= len(columns) && rows.decoration(r.cells) == "" {
			for i := range columns {
				addValue(&columns[i], strings.TrimSpace(r.cells[i]))
			}
		}
	}
}

func isShortText(s string) bool { return len(s) <= maxText && !invoice.Damaged(s) }

func addValue(c *Column, value string) {
	switch {
	case value == "", c.More && len(c.Values) == MaxValues, slices.Contains(c.Values, value):
	case invoice.Undecoded(value):
		c.Undecoded = true
	case len(c.Values) == MaxValues, !isShortText(value):
		c.More = true
	default:
		c.Values = append(c.Values, strings.Clone(value))
	}
}

// HoldsAmounts reports whether most of the column's values are amounts.
func (c Column) HoldsAmounts() bool {
	return 2*len(slices.DeleteFunc(slices.Clone(c.Values), isAmount)) < len(c.Values)
}

// DateOrder returns the date order that the column's values prove, or "". ambiguous is true if they need an order but prove none.
func (c Column) DateOrder() (order string, ambiguous bool) {
	var days dayOrder
	for _, value := range c.Values {
		days.learn(new(Row), []Col{Constant("", value)})
	}
	order = either(days.dayFirst.proved, days.monthFirst.proved)
	return order, order == "" && days.ambiguous
}

// DecimalMark returns the decimal mark that the column's values show, or "".
func (c Column) DecimalMark() string {
	var m marks
	for _, value := range c.Values {
		number, _ := splitAmount(value)
		m.learn(number)
	}
	return map[byte]string{'.': Point, ',': Comma}[m.decimal]
}
