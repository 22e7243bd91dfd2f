package sheet

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/carrier/invoice"
)

const (
	// maxID is longer than any carrier's number, and short enough that a slipped column shows.
	maxID = 64

	// maxText keeps a charge's name, not an essay.
	maxText = 120
)

// Row parses the fields of one row. An invalid field rejects the whole row, and only the first error is kept.
type Row struct {
	// No is the row's line number in the file.
	No int

	cells     []string
	file      *Rows
	complaint *invoice.Rejection
	inverted  bool
}

// Complain rejects the row, unless it is already rejected. The advice must not quote the row's content.
func (r *Row) Complain(fault invoice.Fault, column, advice string) {
	if r.complaint == nil {
		r.complaint = &invoice.Rejection{Fault: fault, Column: column, Advice: advice}
	}
}

// Rejected reports whether the row has been rejected.
func (r *Row) Rejected() bool { return r.complaint != nil }

// Fields returns the raw fields. Reading the next row overwrites them.
func (r *Row) Fields() []string { return r.cells }

func (r *Row) raw(c Col) string {
	if c.at < 1 || c.at > len(r.cells) {
		return c.constant
	}
	return r.cells[c.at-1]
}

func (r *Row) blank() bool {
	return !slices.ContainsFunc(r.cells, func(cell string) bool { return strings.TrimSpace(cell) != "" })
}

// checkWidth complains about a row in which fields are missing or too many: everything behind the fault
// stands under another column's name.
func (r *Row) checkWidth() {
	width := r.file.width
	if width == 0 {
		if len(r.cells) < r.file.atLeast {
			r.Complain(invoice.RowBroken, "", fmt.Sprintf("the row has %d fields of at least %d: download the file again",
				len(r.cells), r.file.atLeast))
		}
		return
	}
	surplus := Row{cells: r.cells[min(width, len(r.cells)):]}
	if len(r.cells) < width || !surplus.blank() {
		r.Complain(invoice.RowBroken, "", fmt.Sprintf("the row has %d fields and the header %d: quote fields that hold a delimiter",
			len(r.cells), width))
	}
}

// Text returns a field without surrounding white space. Damaged text rejects the row.
func (r *Row) Text(c Col) string {
	value := strings.TrimSpace(r.raw(c))
	switch {
	case invoice.Undecoded(value):
		r.complainOfEncoding(c)
	case invoice.Damaged(value):
		r.Complain(invoice.TextDamaged, c.name, c.name+" has control characters: download the file again")
	default:
		return value
	}
	return ""
}

func (r *Row) complainOfEncoding(c Col) {
	r.Complain(invoice.TextDamaged, c.name, r.file.table.EncodingAdvice(c.name))
}

// NeedText is [Row.Text], but rejects the row if the field is empty.
func (r *Row) NeedText(c Col) string {
	value := r.Text(c)
	if value == "" {
		r.Complain(invoice.FieldMissing, c.name, c.name+" is empty")
	}
	return value
}

// wholeNumber matches an identifier that was formatted as a number.
var wholeNumber = regexp.MustCompile(`^(\d+)[.,]00?$`)

// groupedNumber matches digits with thousands separators. A single point is left alone, because it may be part of the number.
var groupedNumber = regexp.MustCompile(`^([1-9]\d{0,2}(?:(?:,\d{3})+|(?:\.\d{3}){2,}|(?:['’]\d{3})+))(?:[.,]00?)?$`)

// ID returns an identifier, with its leading zeros. It rejects the row if the identifier is too long, or has lost digits in
// a spreadsheet.
func (r *Row) ID(c Col) string {
	if raw := r.raw(c); len(raw) <= maxID && isAlphanumeric(raw) {
		return raw
	}
	value := invoice.CleanID(r.Text(c))
	if c.isAccount && strings.ContainsAny(value, ".,'’") && groupedNumber.MatchString(value) {
		value = strings.NewReplacer(",", "", ".", "", "'", "", "’", "").Replace(groupedNumber.ReplaceAllString(value, "$1"))
	}
	if strings.ContainsAny(value, ".,") {
		value = wholeNumber.ReplaceAllString(value, "$1")
	}
	switch {
	case invoice.Corrupted(value):
		r.Complain(invoice.IDCorrupted, c.name, quote(c, value)+
			" was turned into a number and lost its digits: download the file again and do not save it from a spreadsheet")
	case len(value) > maxID:
		r.Complain(invoice.FieldTooLong, c.name, fmt.Sprintf("%s is longer than %d bytes", c.name, maxID))
	}
	return value
}

func isAlphanumeric(s string) bool {
	for i := range len(s) {
		if c := s[i]; (c < '0' || c > '9') && (c < 'A' || c > 'Z') && (c < 'a' || c > 'z') {
			return false
		}
	}
	return true
}

// NeedID is [Row.ID], but rejects the row if the field is empty.
func (r *Row) NeedID(c Col) string {
	value := r.ID(c)
	if value == "" {
		r.Complain(invoice.FieldMissing, c.name, c.name+" is empty")
	}
	return value
}

// OurReference returns the value in these columns that has the form of a Waybill reference, or "". It never rejects the
// row.
func (r *Row) OurReference(columns ...Col) string {
	references := make([]string, 0, 8)
	for _, c := range columns {
		if cell := r.raw(c); cell != "" {
			references = append(references, strings.ToValidUTF8(cell, "")) // It may be beside a space of another encoding.
		}
	}
	return invoice.OurReference(references...)
}

// Words returns sanitised text, truncated to the maximum length of a charge's name.
func (r *Row) Words(c Col) string { return shorten(carrier.Sanitise(r.Text(c))) }

func shorten(value string) string {
	if len(value) > maxText {
		value = strings.TrimSpace(strings.ToValidUTF8(value[:maxText], ""))
	}
	return value
}

// Remark is [Row.Words] for text that is only shown. It replaces each byte that cannot be decoded, instead of rejecting the row.
func (r *Row) Remark(c Col) string {
	raw := r.raw(c)
	if !invoice.Undecoded(raw) {
		return r.Words(c)
	}
	r.file.Note(r.file.table.EncodingAdvice("some letters are shown as \uFFFD, because " + c.name))
	return shorten(carrier.Sanitise(string([]rune(raw))))
}

// ChargeName is [Row.Remark] for the name of a charge that also has a code or a kind. Undecoded text rejects the row
// only if it may hide a word that changes the result of kindOf, such as a tax on goods.
func (r *Row) ChargeName(c Col, kindOf func(name string) invoice.Kind) string {
	name := r.Remark(c)
	if !invoice.Undecoded(name) {
		return name
	}
	kind := kindOf(name)
	if slices.ContainsFunc(invoice.Spellings(name), func(other string) bool { return kindOf(other) != kind }) {
		r.complainOfEncoding(c)
	}
	return name
}

// Date parses a date, or returns 0 for an empty cell. It tries the given [time] layouts first, then
// every usual form, in the file's date order (see [Rows.LearnDays]).
func (r *Row) Date(c Col, layouts ...string) invoice.Date {
	value := r.Text(c)
	if value == "" {
		return 0
	}
	if len(layouts) > 0 {
		if date, err := invoice.ParseDateAs(value, layouts...); err == nil {
			return date
		}
	}
	date, problem := r.file.days.day(value)
	if problem != "" {
		r.Complain(invoice.FieldUnreadable, c.name, quote(c, value)+" "+problem)
	}
	return date
}

// quotable matches short numbers and dates, which are safe to repeat in a message.
var quotable = regexp.MustCompile(`^[-(\p{Sc}]{0,2}\d{1,8}([.,/]\d{1,5}){0,2}(E[+-]\d+)?[-) \p{Sc}]{0,2}$|^\d{1,4}-\w{1,2}-\d{1,4}$`)

// quote names a column and, unless it may be personal data, its value.
func quote(c Col, value string) string {
	if quotable.MatchString(value) {
		return c.name + " " + strconv.Quote(value)
	}
	return c.name
}

// NeedDate is [Row.Date], but rejects the row if the field is empty.
func (r *Row) NeedDate(c Col, layouts ...string) invoice.Date {
	r.NeedText(c)
	return r.Date(c, layouts...)
}

// Currency parses an ISO 4217 code.
func (r *Row) Currency(c Col) string {
	value := strings.ToUpper(r.NeedText(c))
	if !carrier.IsCurrency(value) {
		r.Complain(invoice.FieldUnreadable, c.name, c.name+" must be a code of ISO 4217 such as USD")
	}
	return value
}

// NeedMoney is [Row.Money], but rejects the row if the field is empty.
func (r *Row) NeedMoney(c Col, currency string) carrier.Money {
	return r.money(c, r.NeedText(c), currency)
}

// Money parses an amount in a currency. An empty field is zero.
func (r *Row) Money(c Col, currency string) carrier.Money {
	value := r.Text(c)
	if value == "" {
		return carrier.Money{Currency: currency}
	}
	return r.money(c, value, currency)
}

func (r *Row) money(c Col, value, currency string) carrier.Money {
	number, sign := splitAmount(value)
	cents, err := r.file.marks.cents(number, currency)
	switch {
	case sign != "" && !r.file.allowsSign(sign, currency):
		r.Complain(invoice.FieldUnreadable, c.name, quote(c, value)+" must be digits with no other sign than that of the row's currency")
	case errors.Is(err, carrier.ErrAmountDecimals):
		r.Complain(invoice.FieldUnreadable, c.name, quote(c, value)+" has more decimals than its currency")
	case err != nil:
		r.Complain(invoice.FieldUnreadable, c.name, quote(c, value)+": "+err.Error())
	}
	if r.inverted {
		cents = -cents
	}
	return carrier.Money{Cents: cents, Currency: currency}
}

// HasMinus reports whether an amount is printed as negative. Unlike [Row.Money], it also works in the first pass.
func (r *Row) HasMinus(c Col) bool {
	number, _ := splitAmount(strings.TrimSpace(r.raw(c)))
	return strings.HasPrefix(number, "-")
}

// ReadAsCredit inverts every amount that is read from now on, for a row of a credit note that is printed like a bill.
func (r *Row) ReadAsCredit() {
	r.inverted = true
	r.file.Note("a credit note is printed without minus signs, so its amounts were inverted")
}
