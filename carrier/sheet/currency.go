package sheet

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/currency"

	"waybill/carrier/invoice"
)

var (
	amountMarks = strings.NewReplacer("−", "-", "–", "-", "\u00a0", " ", "\u202f", " ", "\u2009", " ", "'", " ", "’", " ")
	// amountParts splits an amount into its digits and what stands before and after them.
	amountParts = regexp.MustCompile(`^([^\d.,]*)(\d{1,3}(?: \d{3})+(?:[.,]\d+)?|[\d.,]+)([^\d.,]*)$`)
)

// splitAmount separates a formatted amount such as "($1 200.00)" into a number with a leading minus
// and a currency sign. It returns other text unchanged.
func splitAmount(cell string) (number, sign string) {
	if strings.Trim(strings.TrimPrefix(cell, "-"), "0123456789.,") == "" {
		return cell, ""
	}
	m := amountParts.FindStringSubmatch(amountMarks.Replace(cell))
	if m == nil {
		return cell, ""
	}
	var marks []rune
	sign = strings.Map(func(r rune) rune {
		if strings.ContainsRune("+-()", r) {
			marks = append(marks, r)
		} else if r != ' ' {
			return r
		}
		return -1
	}, m[1]+m[3])
	number = strings.ReplaceAll(m[2], " ", "")
	switch string(marks) {
	case "", "+":
		return number, sign
	case "-", "()":
		return "-" + number, sign
	}
	return cell, ""
}

// allowsSign reports whether sign is the code or a usual symbol of the currency. See also [Rows.Sign].
func (s *Rows) allowsSign(sign, code string) bool {
	if s.sign != "" && slices.Contains([]string{s.sign, "£", "€", "DM"}, sign) { // LibreOffice writes DM in German.
		return true
	}
	unit, err := currency.ParseISO(code)
	return sign == code || err == nil && (sign == fmt.Sprint(currency.NarrowSymbol(unit)) || sign == fmt.Sprint(currency.Symbol(unit)))
}

// CurrencyOr returns the currency in a column or, if the file lacks that column, the currency of the line's account. The line
// must have its carrier, account and invoice number.
func (r *Row) CurrencyOr(c Col, l invoice.Line) string {
	if c.Present() {
		return r.Currency(c)
	}
	if of := r.file.table.CurrencyOf; of != nil {
		if code := of(l); code != "" {
			return code
		}
	}
	r.file.Note("the file names no currency, and its account has neither a currency nor a label, so USD was assumed")
	return "USD"
}
