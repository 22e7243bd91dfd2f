package workbook

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/xuri/excelize/v2"

	"waybill/carrier/invoice"
)

// OrText returns the only non-empty sheet of a workbook as CSV, and any other file unchanged. The
// result must be closed.
//
// Deprecated: Use [Open], which reads workbooks with several sheets.
func OrText(r io.Reader) (io.ReadCloser, error) {
	buffered := bufio.NewReader(r)
	head, err := buffered.Peek(4)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("reading an invoice file: %w", err)
	}
	if string(head) != "PK\x03\x04" {
		return io.NopCloser(buffered), nil
	}
	content, err := io.ReadAll(io.LimitReader(buffered, maxPacked+1))
	if err != nil {
		return nil, fmt.Errorf("reading an invoice file: %w", err)
	}
	book, err := Open(bytes.NewReader(content), int64(len(content)))
	if err != nil {
		return nil, err
	}
	rows, err := book.onlySheet()
	if err != nil {
		_ = book.Close()
		return nil, err
	}
	return ownedSheet{rows, book}, nil
}

type ownedSheet struct {
	io.ReadCloser
	book *Book
}

// Close closes the sheet and its workbook.
func (s ownedSheet) Close() error { return errors.Join(s.ReadCloser.Close(), s.book.Close()) }

func (b *Book) onlySheet() (io.ReadCloser, error) {
	name := ""
	for _, n := range b.Sheets() {
		switch full, err := hasRows(b.file, n); {
		case err != nil:
			return nil, err
		case full && name != "":
			return nil, invoice.Unreadable("the workbook has several sheets with rows: keep only the invoice")
		case full:
			name = n
		}
	}
	if name == "" {
		return nil, &invoice.FileError{Fault: invoice.FileEmpty, Advice: "the workbook is empty: download it again"}
	}
	return b.CSV(name)
}

func hasRows(book *excelize.File, name string) (bool, error) {
	rows, err := book.Rows(name)
	if err != nil {
		return false, fmt.Errorf("opening a sheet: %w", err)
	}
	defer func() { _ = rows.Close() }()
	for rows.Next() {
		cells, err := rows.Columns()
		if err != nil {
			return false, invoice.Unreadable("the workbook cannot be read: save it again, or download it as CSV")
		}
		if strings.TrimSpace(strings.Join(cells, "")) != "" {
			return true, nil
		}
	}
	return false, nil
}
