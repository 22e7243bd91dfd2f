package sheet

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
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

// decode converts UTF-8, UTF-16 or Windows-1252 to UTF-8 without a byte order mark.
func decode(r io.Reader) (io.Reader, error) {
	buffered := bufio.NewReaderSize(r, 32<<10)
	peeked, err := buffered.Peek(4)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("reading the table: %w", err)
	}
	head := string(peeked) + "    "
	for _, f := range notText {
		if strings.HasPrefix(head, f.start) {
			return nil, invoice.Unreadable("%s", f.advice)
		}
	}
	var text transform.Transformer = &decoder{}
	switch {
	case head[:2] == "\xff\xfe", head[1]|head[3] == 0:
		text = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewDecoder()
	case head[:2] == "\xfe\xff", head[0]|head[2] == 0:
		text = unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewDecoder()
	case head[:3] == "\ufeff":
		_, _ = buffered.Discard(3)
	}
	return transform.NewReader(buffered, text), nil
}

// decoder makes UTF-8 of a file that is UTF-8 or Windows-1252. The first character beyond ASCII decides
// for the whole file: what came before it is the same in both. A file that breaks its own rule later is
// passed on as it is, so that the field shows up as damaged.
type decoder struct {
	decided bool
	western bool
}

var _ transform.Transformer = (*decoder)(nil)

// Reset implements [transform.Transformer].
func (d *decoder) Reset() { *d = decoder{} }

// Transform implements [transform.Transformer].
func (d *decoder) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	if !d.decided {
		n := copy(dst, src[:asciiPrefix(src)])
		nDst, nSrc, src = n, n, src[n:]
		switch {
		case len(src) == 0:
			return nDst, nSrc, nil
		case src[0] < utf8.RuneSelf:
			return nDst, nSrc, transform.ErrShortDst
		case !utf8.FullRune(src) && !atEOF:
			return nDst, nSrc, transform.ErrShortSrc
		}
		r, _ := utf8.DecodeRune(src)
		d.decided, d.western = true, r == utf8.RuneError
		dst = dst[nDst:]
	}
	if d.western {
		m, n, err := fromWestern(dst, src)
		return nDst + m, nSrc + n, err
	}
	n := copy(dst, src)
	if n < len(src) {
		err = transform.ErrShortDst
	}
	return nDst + n, nSrc + n, err
}

func asciiPrefix(b []byte) int {
	const highBits = 0x8080808080808080
	i := 0
	for len(b)-i >= 8 && binary.LittleEndian.Uint64(b[i:])&highBits == 0 {
		i += 8
	}
	for i < len(b) && b[i] < utf8.RuneSelf {
		i++
	}
	return i
}

// fromWestern decodes Windows-1252. The five bytes that mean nothing there become control characters,
// as Windows itself has it, by which fields are known as damaged.
func fromWestern(dst, src []byte) (nDst, nSrc int, err error) {
	for _, b := range src {
		r := charmap.Windows1252.DecodeByte(b)
		if r == utf8.RuneError {
			r = rune(b)
		}
		if nDst+utf8.RuneLen(r) > len(dst) {
			return nDst, nSrc, transform.ErrShortDst
		}
		nDst += utf8.EncodeRune(dst[nDst:], r)
		nSrc++
	}
	return nDst, nSrc, nil
}
