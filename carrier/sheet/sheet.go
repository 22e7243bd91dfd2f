// Package sheet is the table reader under every invoice format. It handles encodings, delimiters,
// line endings and the rows around a table, and parses identifiers, dates and amounts.
//
// A table is streamed twice. The first pass decides the date order and the decimal mark from all
// rows. In the second, every non-empty row is read, skipped or rejected.
package sheet

import (
	"errors"
	"io"
	"slices"

	"waybill/carrier/invoice"
)

// Rows are the rows of one table.
type Rows struct {
	table   *Table
	scanner *scanner
	// above are the records before the header; first is a record that First read ahead.
	above []record
	first *record

	header []string
	// width is the number of header cells. Without a header, rows need atLeast cells.
	width, atLeast int

	sign           string
	amounts, dates []Col
	marks          marks
	days           dayOrder
	learn          func(*Row)
}

// Open starts reading r, which may be a [*Table]. It returns an [invoice.FileError] if the input is
// empty or not text.
func Open(r io.Reader) (*Rows, error) {
	t, err := tableOf(r)
	if err != nil {
		return nil, err
	}
	s := &Rows{table: t, marks: marks{workbook: t.Workbook}}
	if s.scanner, err = newScanner(t); err != nil {
		return nil, err
	}
	for s.scanner.taken < t.TitleLines {
		title, err := s.take()
		if err != nil {
			return nil, err
		}
		title.cells = slices.Clone(title.cells)
		s.above = append(s.above, title)
	}
	return s, nil
}

// Pad accepts rows of at least so many cells in a table without a header.
func (s *Rows) Pad(atLeast int) { s.atLeast = atLeast }

// Sign declares the currency sign of a format that has only one currency. The local signs that a
// spreadsheet may put in its place are accepted too.
func (s *Rows) Sign(sign string) { s.sign = sign }

// LearnMoney names the columns that decide the decimal mark. Call it before [Rows.Each].
func (s *Rows) LearnMoney(columns ...Col) { s.amounts = append(s.amounts, columns...) }

// LearnDays names the columns that decide the date order: the invoice date, then the ship date if
// there is one. Call it before [Rows.Each].
func (s *Rows) LearnDays(columns ...Col) { s.dates = append(s.dates, columns...) }

// Learn passes each row of the first pass to learn, which may read its text but not its amounts or dates. Call it
// before [Rows.Each].
func (s *Rows) Learn(learn func(*Row)) { s.learn = learn }

// Note records an assumption for the report, once.
func (s *Rows) Note(text string) {
	if !slices.Contains(s.table.Notes, text) {
		s.table.Notes = append(s.table.Notes, text)
	}
}

// UsualDateOrder sets the order in which the carrier writes dates. It is the last resort, and its
// use is noted.
func (s *Rows) UsualDateOrder(order string) { s.days.usual = order }

// First returns the next row without consuming it, or nil at the end.
func (s *Rows) First() (*Row, error) {
	r, err := s.take()
	if errors.Is(err, io.EOF) {
		return nil, nil //nolint:nilnil // Released behaviour.
	}
	if err != nil {
		return nil, err
	}
	s.first = &r
	return &Row{No: r.no, cells: r.cells, file: s}, nil
}

// Skip consumes a header row without checking later rows against its width.
func (s *Rows) Skip() error {
	r, err := s.take()
	s.header = slices.Clone(r.cells)
	return err
}

func (s *Rows) take() (record, error) {
	if r := s.first; r != nil {
		s.first = nil
		return *r, nil
	}
	return s.scanner.next(max(s.width, s.atLeast))
}

// Each passes every data row to read, which appends its lines. A row that read complains about is
// rejected whole. Each stops at the sink's first error or with an [invoice.FileError].
func (s *Rows) Each(sink invoice.Sink, read func(*Row, []invoice.Line) []invoice.Line) error {
	if err := errors.Join(s.survey(), s.skipTitle(sink)); err != nil {
		return err
	}
	var lines []invoice.Line
	for {
		r, err := s.take()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		row := &Row{No: r.no, cells: r.cells, file: s}
		if r.broken {
			row.Complain(invoice.RowBroken, "", "the row has a stray or unclosed quotation mark: correct it or download the file again")
		} else if row.blank() {
			continue
		}
		lines = lines[:0]
		if row.checkWidth(); !row.Rejected() {
			lines = read(row, lines)
		}
		if err := s.deliver(sink, row, lines); err != nil {
			return err
		}
	}
}

// survey is the first pass. It leaves read errors for the second pass to report.
func (s *Rows) survey() error {
	all, err := newScanner(s.table)
	if err != nil {
		return err
	}
	width := max(s.width, s.atLeast)
	if s.learn == nil {
		all.enough = width
		for _, c := range slices.Concat(s.amounts, s.dates) {
			all.enough = max(all.enough, c.at)
		}
	}
	for r, end := all.next(width); end == nil; r, end = all.next(width) {
		if r.no <= s.table.TitleLines || len(r.cells) < width {
			continue
		}
		row := Row{cells: r.cells, file: s}
		for _, c := range s.amounts {
			if cell := row.raw(c); cell != "" {
				number, _ := splitAmount(cell)
				s.marks.learn(number)
			}
		}
		s.days.learn(&row, s.dates)
		if s.learn != nil && !r.broken && !row.blank() && s.decoration(r.cells) == "" {
			s.learn(&row)
		}
	}
	s.marks.decide(s.table.DecimalMark)
	s.days.decide(s.table, s.scanner.delimiter)
	return nil
}

func (s *Rows) deliver(sink invoice.Sink, row *Row, lines []invoice.Line) error {
	if row.Rejected() {
		if what := s.decoration(row.cells); what != "" {
			s.table.skip(row.No, what)
			return nil
		}
		row.complaint.Source.Row = row.No
		if len(lines) > 0 {
			row.complaint.Invoice = invoice.NumberHash(lines[0].InvoiceNo)
		}
		return sink.Reject(*row.complaint)
	}
	s.table.Accepted++
	for _, line := range lines {
		line.Source.Row = row.No
		if err := sink.Line(line); err != nil {
			return err
		}
	}
	return nil
}
