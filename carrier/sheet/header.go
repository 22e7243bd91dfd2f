package sheet

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

// Col is a column's position and name. The zero Col is an absent column, which is empty in every row.
type Col struct {
	// at is the position counted from 1.
	at   int
	name string

	// constant is what every row says in a column that the file does not have.
	constant string
	// isAccount is true for the column of the account number.
	isAccount bool
}

// Constant returns a column that has the same value in every row, and is not read from the file.
func Constant(name, value string) Col { return Col{name: name, constant: value} }

// At returns the column at a position, counted from 1.
func At(position int, name string) Col { return Col{at: position, name: name} }

// Present reports whether the column is in the file or is a constant.
func (c Col) Present() bool { return c.at > 0 || c.constant != "" }

// Called returns the column with another name for error messages.
func (c Col) Called(name string) Col {
	c.name = name
	return c
}

// Header is the row that names a file's columns. Names are compared ignoring case and spacing.
type Header struct {
	names    []string
	raw      []string
	read     []bool
	missing  []string
	repeated []string
	table    *Table

	// reordered is true if the names and amounts of charges cannot be paired.
	reordered bool
}

// OpenNamed opens a file whose first row names its columns.
func OpenNamed(r io.Reader) (*Rows, *Header, error) {
	rows, err := Open(r)
	if err != nil {
		return nil, nil, err
	}
	h, err := rows.Header()
	return rows, h, err
}

// Header reads the next row as the header. Later rows must have the same number of fields.
func (s *Rows) Header() (*Header, error) {
	r, err := s.take()
	switch {
	case errors.Is(err, io.EOF):
		return nil, emptyFile()
	case err != nil:
		return nil, err
	case r.broken:
		return nil, &invoice.FileError{
			Fault:  invoice.FileUnreadable,
			Advice: "the header row is not CSV: look for a stray or unclosed quotation mark",
		}
	}
	h := NewHeader(r.cells)
	s.width, s.header, h.table = len(r.cells), h.raw, s.table
	return h, nil
}

// NewHeader returns a header with the given names.
func NewHeader(names []string) *Header {
	h := &Header{raw: slices.Clone(names), read: make([]bool, len(names)), table: new(Table)}
	for _, name := range names {
		h.names = append(h.names, columnName(name))
	}
	return h
}

// Optional returns the column with the first of the names that the file has, or an absent column. If that name occurs
// twice, [Header.Check] fails.
func (h *Header) Optional(name string, others ...string) Col {
	for _, n := range append([]string{name}, others...) {
		wanted := columnName(n)
		i := slices.Index(h.names, wanted)
		if i < 0 {
			continue
		}
		if slices.Contains(h.names[i+1:], wanted) {
			h.repeated = append(h.repeated, name)
		}
		h.read[i] = true
		return Col{at: i + 1, name: name}
	}
	return Col{}
}

// Need is [Header.Optional] for a required column. If the column is absent, [Header.Check] fails.
func (h *Header) Need(name string, others ...string) Col {
	c := h.Optional(name, others...)
	if !c.Present() {
		h.missing = append(h.missing, name)
	}
	return c
}

// Account is [Header.Need] for the account column, which [Options.Account] can replace.
func (h *Header) Account(name string, others ...string) Col {
	c := cmp.Or(h.Optional(name, others...), Constant(name, h.table.Account))
	if !c.Present() {
		h.missing = append(h.missing, name+" (or set the account number)")
		return c
	}
	c.isAccount = true
	return c
}

// Pairs returns the repeated pairs of columns that hold a charge's name and amount. It goes by position after the first
// pair, because spreadsheet programs rename repeated headings in different ways. If the columns have been reordered,
// [Header.Check] fails.
func (h *Header) Pairs(label, amount string) []Pair {
	var pairs []Pair
	for i := 0; i+1 < len(h.names); i++ {
		if isNumbered(h.names[i], columnName(label)) && isNumbered(h.names[i+1], columnName(amount)) {
			pairs = append(pairs, Pair{At(i+1, label), At(i+2, amount)})
			h.read[i], h.read[i+1] = true, true
			i++
		}
	}
	h.reordered = h.reordered || h.hasUnread(label) && h.hasUnread(amount) || !h.numberedAlike(pairs)
	return pairs
}

func (h *Header) hasUnread(base string) bool {
	for i, name := range h.names {
		if !h.read[i] && isNumbered(name, columnName(base)) {
			return true
		}
	}
	return false
}

// numberedAlike reports whether the numbers in the headings put the names and the amounts of pairs in the same order.
func (h *Header) numberedAlike(pairs []Pair) bool {
	number := func(c Col) int {
		n, _ := strconv.Atoi(strings.TrimFunc(h.names[c.at-1], func(r rune) bool { return !unicode.IsDigit(r) })) // The first pair has none.
		return n
	}
	compare := func(a, b Col) int { return cmp.Compare(number(a), number(b)) }
	byLabel := slices.SortedFunc(slices.Values(pairs), func(a, b Pair) int { return cmp.Or(compare(a.Label, b.Label), compare(a.Amount, b.Amount)) })
	return slices.IsSortedFunc(byLabel, func(a, b Pair) int { return compare(a.Amount, b.Amount) })
}

// Pair is the two columns with a charge's name and amount.
type Pair struct{ Label, Amount Col }

// isNumbered tells whether a name is another with something like a number behind it.
func isNumbered(name, base string) bool {
	rest, ok := strings.CutPrefix(name, base)
	return ok && strings.Trim(rest, " ._-#()0123456789") == ""
}

// Has reports whether the header has all of these names. It marks none as read.
func (h *Header) Has(names ...string) bool {
	return !slices.ContainsFunc(names, func(n string) bool { return !slices.Contains(h.names, columnName(n)) })
}

// Check returns an error if a required column is missing, or a requested column occurs twice.
func (h *Header) Check() error {
	h.table.Recognised = len(h.read) - len(h.Ignored())
	if len(h.repeated) > 0 {
		return &invoice.FileError{Fault: invoice.ColumnMissing, Advice: "the header names " + h.repeated[0] + " twice: rename or remove one"}
	}
	if h.reordered {
		return invoice.Unreadable("the columns have been reordered, so the charges' names no longer precede their amounts: replace the file with an unchanged download")
	}
	if h.missing == nil {
		return nil
	}
	advice := "the header lacks " + strings.Join(h.missing, ", ")
	if slices.ContainsFunc(h.raw, invoice.Undecoded) {
		advice += ", and " + h.table.EncodingAdvice("one of its headings")
	} else if !slices.Contains(h.read, true) {
		advice += ": the first row must name the columns, separated by commas"
	}
	return &invoice.FileError{Fault: invoice.ColumnMissing, Advice: advice}
}

// Ignored returns the names of the unused columns.
func (h *Header) Ignored() []string {
	var names []string
	for i, read := range h.read {
		if !read {
			names = append(names, carrier.Sanitise(h.raw[i]))
		}
	}
	return names
}

func columnName(s string) string {
	return strings.ToLower(strings.Join(strings.Fields(strings.ReplaceAll(s, "_", " ")), " "))
}

// Head parses the header in a file's first bytes, for [invoice.Dialect.Detect]. It is empty if there is none.
func Head(head []byte) *Header { return NewHeader(FirstRow(head)) }

// FirstRow returns the fields of the first row in a file's first bytes.
func FirstRow(head []byte) []string {
	rows, err := Open(bytes.NewReader(head))
	if err != nil {
		return nil
	}
	r, err := rows.take()
	if err != nil {
		return nil
	}
	return r.cells
}
