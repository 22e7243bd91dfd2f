// Package ingest turns files into invoice lines. It unpacks archives, detects formats and assigns
// lines to carrier entries. It makes no judgement and has no database; package store saves its output.
package ingest

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
	"waybill/reconcile/neutral"
)

// Options say how to read a file. The zero value detects everything.
type Options struct {
	// Format is one of [Formats]. Empty or "auto" detects it.
	Format string
	// Map describes a layout that has no built-in format.
	Map *neutral.Map
	sheet.Options

	// Carrier restricts reading to one carrier entry. Rows of others are counted as foreign.
	Carrier string
	// Entries are the known carrier entries.
	Entries []Entry
	// IDs maps the names of accounts to those of their entries. It is not encoded, so a rename rereads no file.
	IDs map[string]string `json:"-"`
	// Filings say where invoices are already stored, in order of preference. Skipped names the entries that are not reconciled.
	Filings []Filing `json:"-"`
	Skipped []string `json:"-"`
	// Currencies apply to a file that names none.
	Currencies Currencies `json:"-"`

	// Recall, if set, supplies the maps of files with remembered headings. See [Options.For].
	Recall Recall `json:"-"`
	// layout is where Map came from, if Recall supplied it.
	layout *Layout
}

// readerVersion must be raised when a change makes any file read differently. Stored files are then
// read again the next time they are seen.
const readerVersion = 6

// Validate checks the options.
func (o Options) Validate() error {
	_, err := o.dialects()
	return cmp.Or(err, o.Options.Validate())
}

// String records the reader and its options. The same bytes and string give the same lines.
func (o Options) String() string {
	o.Format = cmp.Or(o.Format, auto)
	text, _ := json.Marshal(o, json.Deterministic(true), json.OmitZeroStructFields(true))
	return fmt.Sprintf("v%d %s", readerVersion, text)
}

// table returns a file's text, or a converted worksheet, with the options.
func (o Options) table(data *io.SectionReader, workbook bool) *sheet.Table {
	return &sheet.Table{SectionReader: data, Options: o.Options, Workbook: workbook, EncodingIsSettable: true}
}

// Reading summarises how a file was read.
type Reading struct {
	Name, SHA256 string
	// Bytes is the size of the file.
	Bytes int64
	// Format is empty if none was recognised.
	Format string
	// Layout is the remembered or newly chosen column map with which the file was read, or nil.
	Layout *Layout `json:",omitempty"`

	// Every non-empty row is counted in Rows, Skipped or Rejected. A row may give several Lines.
	Rows, Skipped, Rejected, Lines int64
	// Foreign counts those of Rows that belong to another entry than [Options.Carrier].
	Foreign int64

	// Ignored names unused columns. Notes describe skipped rows and assumptions.
	Ignored, Notes []string
	Rejections     []invoice.Rejection
	// Refused says why the file was not read to its end, or is nil.
	Refused *invoice.FileError
	// Undecoded is true if the reading met text that it could not decode.
	Undecoded bool `json:",omitempty"`
}

// maxRejections is the number of rejected rows after which a file is refused.
const maxRejections = 10_000

// Read passes each line of the file to emit, with the index of its sheet. Faults of the file are
// part of the result; an error comes from emit, the context or the disk.
func (f *File) Read(ctx context.Context, o Options, emit func(sheet int, l invoice.Line) error) (Reading, error) {
	r := &reader{Reading: Reading{Name: f.Name, SHA256: f.SHA256, Bytes: f.Size(), Refused: f.refused, Layout: o.layout}, options: o, emit: emit}
	if f.refused != nil {
		return r.Reading, f.local.check() // The refusal is part of the result.
	}
	if o.layout != nil && !o.layout.Chosen {
		r.Notes = append(r.Notes, "read with the column map that was saved for its headings")
	}
	var err error
	if f.workbook {
		err = r.readWorkbook(ctx, f)
	} else {
		err = r.readTable(o.table(f.data, false))
	}
	if err = cmp.Or(ctx.Err(), f.local.check(), err); errors.As(err, &r.Refused) {
		err = nil
	}
	return r.Reading, err
}

// reader is the [invoice.Sink] of one file.
type reader struct {
	Reading
	options Options
	emit    func(int, invoice.Line) error
	sheet   int

	// lastRow is the row of the previous line.
	lastRow int
	// named is the carrier and the account that the file last named. entry and account are where they were routed.
	named          [2]string
	entry, account string
}

func (r *reader) readTable(t *sheet.Table) error {
	t.CurrencyOf = r.currencyOf
	defer func() { r.Undecoded = r.Undecoded || t.Undecoded }()
	if m := r.options.Map; m != nil {
		t.DateOrder, t.DecimalMark = cmp.Or(t.DateOrder, m.Options().DateOrder), cmp.Or(t.DecimalMark, m.Decimals)
	}
	dialect, err := r.options.detect(t)
	if err != nil {
		return err
	}
	r.Format = dialect.Name()
	err = dialect.Read(t, r)
	r.Rows += t.Accepted
	r.Skipped += t.Skipped
	r.Notes = append(r.Notes, t.Notes...)
	return err
}

// readWorkbook reads every sheet that holds an invoice, and notes the others.
func (r *reader) readWorkbook(ctx context.Context, f *File) error {
	book, err := f.openWorkbook()
	if err != nil {
		return err
	}
	defer func() { _ = book.Close() }()
	var unrecognised error
	for i, name := range book.Sheets() {
		rows, err := book.CSV(name)
		if err != nil {
			return err
		}
		r.sheet = i
		err = f.budget.spool(ctx, rows, func(data *io.SectionReader) error {
			return r.readTable(r.options.table(data, true))
		})
		_ = rows.Close()
		if _, other := errors.AsType[noTableError](err); other {
			unrecognised = cmp.Or(unrecognised, err)
			r.Notes = append(r.Notes, fmt.Sprintf("skipped sheet %d (no invoice header)", i+1))
		} else if err != nil {
			return err
		}
	}
	if r.Format == "" {
		return cmp.Or[error](unrecognised, invoice.Unreadable("the workbook has no sheets: download it again"))
	}
	return nil
}

// route returns the entry and the account under which a line is stored.
func (r *reader) route(l invoice.Line) (entry, account string) {
	if named := [2]string{l.Carrier, l.Account}; named != r.named {
		r.named = named
		r.entry, r.account = r.options.route(l.Carrier, l.Account, r.Format != neutral.Name)
	}
	return r.entry, r.account
}

// Line implements [invoice.Sink].
func (r *reader) Line(l invoice.Line) error {
	l.Carrier, l.Account = r.route(l)
	newRow := l.Source.Row != r.lastRow
	r.lastRow = l.Source.Row
	if r.options.Carrier != "" && l.Carrier != r.options.Carrier {
		if newRow {
			r.Foreign++
		}
		return nil
	}
	r.Lines++
	l.Source.File = r.Name
	return r.emit(r.sheet, l)
}

// Reject implements [invoice.Sink].
func (r *reader) Reject(rejection invoice.Rejection) error {
	if r.Rejected == maxRejections {
		return invoice.Unreadable("reading stopped at row %d after %d rejected rows: %s", rejection.Source.Row, maxRejections, rejection.Advice)
	}
	r.Rejected++
	r.Rejections = append(r.Rejections, rejection)
	return nil
}

// Ignored implements [invoice.Sink].
func (r *reader) Ignored(columns []string) { r.Reading.Ignored = columns }
