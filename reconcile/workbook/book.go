// Package workbook converts the sheets of an XLSX workbook to CSV, keeping row numbers.
//
// It writes the stored values, not their display form: dates as YYYY-MM-DD and numbers with a decimal
// point. A long number that lost digits is written with an exponent, so that it is rejected as an identifier.
package workbook

import (
	"archive/zip"
	"encoding/csv"
	"fmt"
	"io"
	"os"

	"github.com/xuri/excelize/v2"

	"waybill/carrier/invoice"
)

// Book is an open workbook. It must be closed.
type Book struct{ file *excelize.File }

// maxPacked limits the file itself.
const maxPacked = 128 << 20

// Options say how to open a workbook.
type Options struct {
	// SpareMemory refuses a workbook that would take hundreds of megabytes to read. It protects a process that also
	// accepts orders.
	SpareMemory bool
}

// Open opens a workbook. It returns an [invoice.FileError] if the file is damaged or exceeds a limit.
// It needs a temporary folder, whose failures are ordinary errors.
func Open(r io.ReaderAt, size int64, o Options) (*Book, error) {
	if size > maxPacked {
		return nil, invoice.Unreadable("the workbook is larger than the limit of %d MiB: export it as CSV", maxPacked>>20)
	}
	archive, err := zip.NewReader(r, size)
	if err != nil {
		return nil, damaged()
	}
	if err := checkLimits(archive, o); err != nil {
		return nil, err
	}
	return load(io.NewSectionReader(r, 0, size))
}

// load passes a workbook to the library as a temporary file, because the library would copy a reader into memory.
func load(r io.Reader) (*Book, error) {
	spool, err := os.CreateTemp("", "waybill-workbook-")
	if err != nil {
		return nil, fmt.Errorf("a workbook needs a temporary file, so set TMPDIR to a writable folder: %w", err)
	}
	defer func() { _, _ = spool.Close(), os.Remove(spool.Name()) }()
	if _, err := io.Copy(spool, r); err != nil {
		return nil, fmt.Errorf("copying the workbook to a temporary file: %w", err)
	}
	file, err := excelize.OpenFile(spool.Name(), excelize.Options{UnzipSizeLimit: maxUnpacked, UnzipXMLSizeLimit: inMemory})
	if err != nil {
		if file != nil {
			_ = file.Close()
		}
		return nil, damaged()
	}
	return &Book{file: file}, nil
}

func damaged() error {
	return invoice.Unreadable("the file contains no workbook that can be read: save it again, or download it as CSV")
}

// Sheets returns the names of the sheets.
func (b *Book) Sheets() []string { return b.file.GetSheetList() }

// CSV streams one sheet.
func (b *Book) CSV(name string) (io.ReadCloser, error) {
	raw, err := b.file.Rows(name)
	if err != nil {
		return nil, damaged()
	}
	shown, err := b.file.Rows(name)
	if err != nil {
		_ = raw.Close()
		return nil, damaged()
	}
	s := &sheet{raw: raw, shown: shown}
	if props, err := b.file.GetWorkbookProps(); err == nil && props.Date1904 != nil {
		s.since1904 = *props.Date1904
	}
	s.csv = csv.NewWriter(&s.buffer)
	return s, nil
}

// Close removes the workbook's temporary files.
func (b *Book) Close() error { return b.file.Close() }
