package trackingno

import (
	"regexp"
	"slices"
	"strings"
)

// scannerMarks matches what a scanner adds to a barcode's data: the symbology identifier, such as ]C1, separators, and
// the parentheses around GS1 application identifiers. A browser may drop the separators, so no layout relies on them.
var scannerMarks = regexp.MustCompile(`^\][A-Z]\d|[\pC()]`)

// layouts lists the barcodes that hold more than a tracking number. Each group is a possible number.
var layouts = []*regexp.Regexp{
	// USPS: 420, a ZIP code of five or nine digits, and the number. A text of 34 digits fits both layouts.
	regexp.MustCompile(`^420\d{5}(\d{22}|\d{26}|\d{30})$`),
	regexp.MustCompile(`^420\d{9}(\d{22}|\d{26})$`),
	// The same, for a number that is stored in the form postalShort.
	regexp.MustCompile(`^(?:420\d{5}|420\d{9})?9[12](\d{20})$`),
	// FedEx: 34 digits that end in the number, which is padded to 14 digits.
	regexp.MustCompile(`^\d{20}00(\d{12})$`),
	// FedEx Ground's older barcode.
	regexp.MustCompile(`^96\d{5}(\d{15})$`),
	// FedEx's air waybill: the number and a form code, with or without Codabar's start and stop characters.
	regexp.MustCompile(`^[A-D]?(\d{12})0\d{3}[A-D]?$`),
	// FedEx's PDF417 code, whose field 31Z repeats the 34 digits.
	regexp.MustCompile(`^\[>.*31Z\d{20}00(\d{12})`),
}

// Candidates returns the tracking numbers that a scanned barcode or a typed text may stand for, in upper case and
// without spaces. The first is the text itself. Check digits are ignored, because the caller looks each number up.
func Candidates(scanned string) []string {
	// NUL is removed because a 2D code may hold binary data, which Postgres refuses. ToUpper replaces invalid UTF-8.
	text := strings.ToUpper(strings.Join(strings.Fields(strings.ReplaceAll(scanned, "\x00", "")), ""))
	data := scannerMarks.ReplaceAllString(text, "")
	if data == "" {
		return nil
	}
	numbers := []string{text, data}
	for _, layout := range layouts {
		if match := layout.FindStringSubmatch(data); match != nil {
			numbers = append(numbers, match[1])
		}
	}
	return slices.Compact(numbers)
}

// WithoutRouting removes the routing code, 420 and a ZIP code of five or nine digits, from the text of a USPS
// barcode. It returns any other text unchanged. If both lengths fit, the number's prefix and check digit decide.
func WithoutRouting(barcode string) string {
	if !strings.HasPrefix(barcode, "420") || len(barcode) < 30 {
		return barcode
	}
	numbers := []string{barcode[12:], barcode[8:]}
	for _, fits := range []func(string) bool{postal.matches, postal.shape.MatchString, func(n string) bool { return len(n) == 22 }} {
		if i := slices.IndexFunc(numbers, fits); i >= 0 {
			return numbers[i]
		}
	}
	return barcode
}
