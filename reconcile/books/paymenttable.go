package books

import (
	"bytes"
	"io"
	"slices"

	"waybill/carrier/sheet"
	"waybill/reconcile/workbook"
)

// The limits of a payments file. MaxPaymentBytes also applies to the text of a workbook's sheets.
const (
	MaxPaymentBytes = 32 << 20
	MaxPaymentRows  = 50_000
)

// ErrPaymentsTooLarge is the error for a file of more than [MaxPaymentBytes].
var ErrPaymentsTooLarge = invalid("a payments file is limited to %d MiB: split it", MaxPaymentBytes>>20)

// paymentTable returns the table in a payments file: the file itself, or the sheet of a workbook that has the header.
func paymentTable(content []byte, spareMemory bool) (*sheet.Table, error) {
	if len(content) > MaxPaymentBytes {
		return nil, ErrPaymentsTooLarge
	}
	if !bytes.HasPrefix(content, []byte("PK\x03\x04")) {
		t, _ := findPaymentHeader(content)
		return t, nil
	}
	book, err := workbook.Open(bytes.NewReader(content), int64(len(content)), workbook.Options{SpareMemory: spareMemory})
	if err != nil {
		return nil, err
	}
	defer func() { _ = book.Close() }()
	var tables []*sheet.Table
	room := int64(MaxPaymentBytes)
	for _, name := range book.Sheets() {
		text, err := sheetText(book, name, room)
		if err != nil {
			return nil, err
		}
		room -= int64(len(text))
		if t, found := findPaymentHeader(text); found {
			t.Workbook, tables = true, append(tables, t)
		}
	}
	if len(tables) != 1 {
		return nil, invalid("exactly one sheet must have the columns invoice_no, amount, date and reference, but %d do", len(tables))
	}
	return tables[0], nil
}

func sheetText(book *workbook.Book, name string, limit int64) ([]byte, error) {
	rows, err := book.CSV(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = rows.Close() }()
	text, err := io.ReadAll(io.LimitReader(rows, limit+1))
	if int64(len(text)) > limit {
		return nil, ErrPaymentsTooLarge
	}
	return text, err
}

// findPaymentHeader skips the lines above the header. If no line has all required columns, the table starts
// at the line that has most, so that reading it reports the missing ones.
func findPaymentHeader(text []byte) (t *sheet.Table, found bool) {
	t = &sheet.Table{SectionReader: io.NewSectionReader(bytes.NewReader(text), 0, int64(len(text)))}
	heads, _ := t.Heads() // Reading the table reports the same error.
	most := 0
	for line, head := range heads {
		h := sheet.Head(head)
		c := newPaymentColumns(h)
		if h.Check() == nil {
			t.TitleLines = line
			return t, true
		}
		present := slices.DeleteFunc([]sheet.Col{c.number, c.amount, c.date, c.reference}, func(c sheet.Col) bool { return !c.Present() })
		if len(present) > most {
			t.TitleLines, most = line, len(present)
		}
	}
	return t, false
}
