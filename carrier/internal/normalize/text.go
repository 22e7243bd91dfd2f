package normalize

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"waybill/carrier/internal/limits"
)

// substitutes are the characters outside Latin-1 that Unicode does not decompose into it.
var substitutes = map[rune]string{
	'‘': "'", '’': "'", '‚': "'", '‛': "'", '′': "'", 'ʼ': "'", 'ʻ': "'", 'ʹ': "'", '‹': "'", '›': "'",
	'“': `"`, '”': `"`, '„': `"`, '‟': `"`, '″': `"`, '−': "-", '•': "-", '⁄': "/", '∕': "/", '、': ",", '。': ".",
	'Ł': "L", 'ł': "l", 'Đ': "D", 'đ': "d", 'Ħ': "H", 'ħ': "h", 'ı': "i", 'Œ': "OE", 'œ': "oe", 'ẞ': "SS",
	'Ŧ': "T", 'ŧ': "t", 'Ŋ': "N", 'ŋ': "n", 'Ə': "A", 'ə': "a", '€': "EUR", '™': "",
	'⁃': "-", '˗': "-", '､': ",", '｡': ".", '،': ",", '「': "(", '」': ")", '『': "(", '』': ")", '【': "(", '】': ")",
}

// dashLookalikes are letters and symbols that Japanese, Chinese, Korean and Arabic keyboards produce in
// place of a hyphen. They count as one only between Latin letters or digits.
const dashLookalikes = "ーｰ一ㅡ─━・･ـ"

// Text rewrites text as Latin-1 on one line. It replaces typographic punctuation, removes the accents
// that label printers lack, and drops invisible characters and emoji. Letters of other scripts are
// kept, so that validation refuses them.
func Text(s string) string {
	if isPlain(s) {
		return s
	}
	var b strings.Builder
	s = norm.NFC.String(s)
	for i, r := range s {
		if strings.ContainsRune(dashLookalikes, r) && joinsWords(b.String(), s[i+utf8.RuneLen(r):]) {
			b.WriteByte('-')
		} else {
			b.WriteString(printable(r))
		}
	}
	// Dropping a character can bring two together that compose.
	return norm.NFC.String(strings.Join(strings.Fields(b.String()), " "))
}

// joinsWords reports whether the rewritten text before a character ends, and the text after it begins,
// with an ASCII letter or digit. Spaces are ignored.
func joinsWords(before, after string) bool {
	before = strings.TrimRight(before, " ")
	if before == "" || !isAlphanumeric(before[len(before)-1:]) {
		return false
	}
	for _, r := range after {
		if next := strings.TrimLeft(printable(r), " "); next != "" {
			return isAlphanumeric(next[:1])
		}
	}
	return false
}

// digitValue returns the value of a decimal digit of any script. Unicode encodes each script's digits in order.
func digitValue(r rune) rune {
	zero := r
	for unicode.IsDigit(zero - 1) {
		zero--
	}
	return (r - zero) % 10
}

// isPlain reports whether s is printable ASCII with single spaces between its words.
func isPlain(s string) bool {
	for i := range len(s) {
		if c := s[i]; c < ' ' || c > '~' || c == ' ' && (i == 0 || i == len(s)-1 || s[i-1] == ' ') {
			return false
		}
	}
	return true
}

func printable(r rune) string {
	if substitute, ok := substitutes[r]; ok {
		return substitute
	}
	switch {
	case unicode.IsSpace(r):
		return " "
	case unicode.In(r, unicode.Cf, unicode.Mn, unicode.Me):
		return ""
	// A replacement character marks lost text. Spelling out a fraction would turn 12⅓ into 121/3.
	case r <= unicode.MaxLatin1, r == unicode.ReplacementChar, unicode.Is(unicode.No, r):
		return string(r)
	case unicode.Is(unicode.Pd, r):
		return "-"
	case unicode.IsDigit(r):
		return string('0' + digitValue(r))
	}
	if parts := norm.NFKD.String(string(r)); parts != string(r) {
		var base strings.Builder
		for _, part := range parts {
			base.WriteString(printable(part))
		}
		if limits.Fits(base.String(), base.Len()) {
			return base.String()
		}
	}
	if unicode.In(r, unicode.So, unicode.Sk) {
		return " "
	}
	return string(r)
}

// keyword normalises the value of an enumeration.
func keyword(s string) string { return strings.ToLower(Text(s)) }

// code normalises an identifier that is written in capitals.
func code(s string) string { return Text(strings.ToUpper(Text(s))) }

// spelledAs returns the entry of list that equals s apart from case, or s.
func spelledAs(list []string, s string) string {
	if slices.Contains(list, s) {
		return s
	}
	s = Text(s)
	if i := slices.IndexFunc(list, func(entry string) bool { return strings.EqualFold(entry, s) }); i >= 0 {
		return list[i]
	}
	return s
}
