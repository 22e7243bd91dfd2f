package sheet

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"waybill/carrier/invoice"
)

// notText lists the signatures of binary files that are mistaken for CSV.
var notText = []struct{ start, advice string }{
	{"PK\x03\x04", "the file is a ZIP archive: unpack it first"},
	{"\xd0\xcf\x11\xe0", "the file is an XLS or password-protected workbook: download it as CSV, or save it as plain XLSX"},
	{"%PDF", "the file is a PDF: download the carrier's data file, not the printed invoice"},
	{"\x1f\x8b", "the file is compressed: unpack it first"},
}

// text returns the table as UTF-8. A byte order mark overrides [Options.Encoding]. Bytes that cannot be decoded
// do not stop the reading, because they may be in an unused column.
func (t *Table) text() (io.Reader, error) {
	buffered := bufio.NewReaderSize(io.NewSectionReader(t, 0, t.Size()), 32<<10)
	head, err := buffered.Peek(4)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("reading the table: %w", err)
	}
	for _, f := range notText {
		if bytes.HasPrefix(head, []byte(f.start)) {
			return nil, invoice.Unreadable("%s", f.advice)
		}
	}
	var named transform.Transformer = transform.Nop
	if t.Encoding != "" && !t.Workbook {
		e, err := htmlindex.Get(t.Encoding)
		if err != nil {
			return nil, err
		}
		named = e.NewDecoder()
	}
	return transform.NewReader(buffered, unicode.BOMOverride(named)), nil
}

// EncodingAdvice returns the cause and the cures for a text that cannot be decoded, and sets [Table.Undecoded].
func (t *Table) EncodingAdvice(subject string) string {
	t.Undecoded = true
	switch {
	case t.Encoding != "":
		return subject + " is not valid in the encoding " + t.Encoding + ": convert the file to UTF-8, or name another encoding"
	case t.EncodingIsSettable:
		return subject + " is not UTF-8: convert the file to UTF-8, or name its encoding, such as windows-1252"
	}
	return subject + ` is not UTF-8: save the file as "CSV UTF-8"`
}
