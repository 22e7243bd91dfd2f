package workbook

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"

	"waybill/reconcile/invoice"
)

// sheet is a sheet's rows as CSV. It reads each row twice: as the workbook holds it, and as it shows it, because
// only what is shown tells a day from a number.
type sheet struct {
	raw, shown *excelize.Rows
	since1904  bool

	csv    *csv.Writer
	buffer bytes.Buffer
	width  int
}

// Read implements [io.Reader].
func (s *sheet) Read(p []byte) (int, error) {
	for s.buffer.Len() == 0 {
		if !s.raw.Next() || !s.shown.Next() {
			if err := errors.Join(s.raw.Error(), s.shown.Error()); err != nil {
				return 0, invoice.Unreadable("the workbook breaks off: download it again")
			}
			return 0, io.EOF
		}
		if err := s.row(); err != nil {
			return 0, err
		}
	}
	return s.buffer.Read(p)
}

// row writes the next row. Rows end where their last cell with something in it is; CSV's are as long as the longest so far.
func (s *sheet) row() error {
	raw, err := s.raw.Columns(excelize.Options{RawCellValue: true})
	if err != nil {
		return invoice.Unreadable("a row of the workbook cannot be read: save it again, or download it as CSV")
	}
	shown, err := s.shown.Columns()
	if err != nil {
		return invoice.Unreadable("a row of the workbook cannot be read: save it again, or download it as CSV")
	}
	size := 0
	for i := range raw {
		if size += len(raw[i]); size > maxElement {
			return invoice.Unreadable("a row of the workbook is larger than the limit of %d MiB: download the file again", maxElement>>20)
		}
		if i < len(shown) {
			raw[i] = s.text(raw[i], shown[i])
		}
		// A line break inside a cell would move the rows after it.
		raw[i] = lineBreaks.Replace(raw[i])
	}
	s.width = max(s.width, len(raw))
	for len(raw) < s.width {
		raw = append(raw, "")
	}
	if len(raw) == 0 {
		// A row above the first that says anything.
		s.buffer.WriteString("\n")
		return nil
	}
	if err := s.csv.Write(raw); err != nil {
		return fmt.Errorf("writing a row as CSV: %w", err)
	}
	s.csv.Flush()
	return nil
}

// Close implements [io.Closer].
func (s *sheet) Close() error {
	return errors.Join(s.raw.Close(), s.shown.Close())
}

var (
	lineBreaks = strings.NewReplacer("\r\n", " ", "\n", " ", "\r", " ")

	// dayNumber is what a day is held as: days since 1900 or 1904, for years that have carriers.
	dayNumber = regexp.MustCompile(`^[2-7][0-9]{4}(\.[0-9]+)?$`)

	// dayShown is what a day is shown as, in any order and with any marks.
	dayShown = regexp.MustCompile(`^[0-9]{1,4}[-/. ]([0-9]{1,2}|\p{L}{3,9})[-/. ,]+[0-9]{2,4}\b|^\p{L}{3,9},? [0-9]{1,2},? [0-9]{2,4}`)

	fraction = regexp.MustCompile(`^-?[0-9]+\.[0-9]+$|^-?[0-9](\.[0-9]+)?E-[0-9]+$`)
)

// text is a cell as text: a day as YYYY-MM-DD, and a fraction with the digits that a workbook guarantees, which are
// fifteen: 8.4000000000000004 is 8.4. A long number whose digits end after the fifteenth has lost the others, and is
// written in the form that says so. Everything else is as it is held.
func (s *sheet) text(raw, shown string) string {
	if raw != shown && dayNumber.MatchString(raw) && dayShown.MatchString(shown) {
		if number, err := strconv.ParseFloat(raw, 64); err == nil {
			if day, err := excelize.ExcelDateToTime(number, s.since1904); err == nil {
				return day.Format(time.DateOnly)
			}
		}
	}
	if isZeroFilled(raw) {
		number, _ := strconv.ParseFloat(raw, 64)
		return strconv.FormatFloat(number, 'E', -1, 64)
	}
	if len(raw) > 15 && fraction.MatchString(raw) || strings.Contains(raw, "E-") && fraction.MatchString(raw) {
		return trimmed(raw)
	}
	return raw
}

// zeroFilled is longer by three than the digits that a workbook keeps: a number that ends in so many zeros by chance
// is one of a thousand at most.
const zeroFilled = 18

func isZeroFilled(raw string) bool {
	return len(raw) >= zeroFilled && strings.Trim(raw, "0123456789") == "" && strings.Trim(raw[15:], "0") == ""
}

// trimmed rounds a fraction to fifteen digits.
func trimmed(raw string) string {
	number, err := strconv.ParseFloat(raw, 64)
	if err != nil {
		return raw
	}
	rounded, err := strconv.ParseFloat(strconv.FormatFloat(number, 'g', 15, 64), 64)
	if err != nil {
		return raw
	}
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}
