package workbook

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"

	"waybill/carrier/invoice"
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
	raw, rawErr := s.raw.Columns(excelize.Options{RawCellValue: true})
	shown, shownErr := s.shown.Columns()
	if rawErr != nil || shownErr != nil {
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

	fraction = regexp.MustCompile(`^-?[0-9]+\.[0-9]+$`)
	exponent = regexp.MustCompile(`^[-+]?([0-9]+\.?[0-9]*|\.[0-9]+)[eE][-+]?[0-9]+$`)
)

// text converts a cell. A date becomes YYYY-MM-DD, and a number a plain decimal with the 15 digits that a
// workbook guarantees: 8.4000000000000004 is 8.4, and 2.0260302E7 is 20260302. A longer whole number has lost
// digits, and gets a signed exponent so that [invoice.Corrupted] recognises it. Anything else is unchanged.
func (s *sheet) text(raw, shown string) string {
	// The library does not report a cell's type. It shows text verbatim, at most padded, and reformats numbers.
	reformatted := shown != "" && !strings.Contains(shown, raw)
	switch {
	case isZeroFilled(raw), reformatted && isRoundedInteger(raw):
		return scientific(raw)
	case reformatted && exponent.MatchString(raw):
		if number, _ := strconv.ParseFloat(raw, 64); math.Abs(number) >= 1e15 {
			return scientific(raw)
		}
		raw = trimmed(raw)
	case len(raw) > 15 && fraction.MatchString(raw):
		raw = trimmed(raw)
	}
	if raw != shown && dayNumber.MatchString(raw) && dayShown.MatchString(shown) {
		if number, err := strconv.ParseFloat(raw, 64); err == nil {
			if day, err := excelize.ExcelDateToTime(number, s.since1904); err == nil {
				return day.Format(time.DateOnly)
			}
		}
	}
	return raw
}

// longInteger is three digits more than a workbook keeps. Few numbers of that length look rounded by chance.
const longInteger = 18

func isLongInteger(raw string) bool {
	return len(raw) >= longInteger && strings.Trim(raw, "0123456789") == ""
}

func isZeroFilled(raw string) bool { return isLongInteger(raw) && strings.Trim(raw[15:], "0") == "" }

// isRoundedInteger reports whether raw is a long integer as a program prints it from a float64.
func isRoundedInteger(raw string) bool {
	if !isLongInteger(raw) {
		return false
	}
	number, _ := strconv.ParseFloat(raw, 64)
	return strings.Trim(raw[17:], "0") == "" || raw == strconv.FormatFloat(number, 'f', 0, 64)
}

func scientific(raw string) string {
	number, _ := strconv.ParseFloat(raw, 64)
	return strconv.FormatFloat(number, 'E', -1, 64)
}

// trimmed writes a number without an exponent, rounded to 15 significant digits. A float64 keeps that many exactly.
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
