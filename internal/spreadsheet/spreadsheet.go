// Package spreadsheet makes text from carriers and callers safe to open in a spreadsheet.
package spreadsheet

import (
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// formulaMarks start a formula. East Asian versions of spreadsheets also accept the full-width forms.
const formulaMarks = "=+-@＝＋－＠"

// formulaAfterSemicolon matches what becomes a formula where spreadsheets split at semicolons.
var formulaAfterSemicolon = regexp.MustCompile(`;("*[-=+@＝＋－＠])`)

// Text returns a CSV cell that is [Printable], and that no spreadsheet runs as a formula.
func Text(s string) string {
	s = Printable(s)
	if strings.Contains(s, ";") {
		s = formulaAfterSemicolon.ReplaceAllString(s, ";'$1")
	}
	if first, _ := utf8.DecodeRuneInString(s); s != "" && strings.ContainsRune(formulaMarks, first) {
		return "'" + s
	}
	return s
}

// Printable replaces control characters and direction marks, which break lines, hide text or reverse it.
func Printable(s string) string {
	s = strings.ToValidUTF8(s, string(unicode.ReplacementChar))
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) || unicode.In(r, unicode.Bidi_Control, unicode.Zl, unicode.Zp, unicode.Noncharacter_Code_Point) {
			return unicode.ReplacementChar
		}
		return r
	}, s)
}
