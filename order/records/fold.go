package records

import (
	"hash/crc32"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// MinPartial is the number of letters and digits that a partial search needs.
const MinPartial = 3

// trigramKeys is the number of distinct keys in the index. With few keys, a batch of rows changes few pages.
const trigramKeys = 4096

// plainLetters replaces the letters whose stroke or ligature Unicode does not decompose.
var plainLetters = strings.NewReplacer("ø", "o", "ł", "l", "đ", "d", "ı", "i", "æ", "ae", "œ", "oe")

// foldWords returns the words of a text without case, accents or punctuation. Postgres cannot do this in
// every locale.
func foldWords(text string) []string {
	if strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) {
		text = plainLetters.Replace(cases.Fold().String(norm.NFKD.String(text)))
	}
	text = strings.Map(func(r rune) rune {
		switch {
		case unicode.IsLetter(r), unicode.IsDigit(r):
			return unicode.ToLower(r)
		case unicode.IsMark(r), r == '\'', r == '’':
			return -1
		}
		return ' '
	}, text)
	return strings.Fields(text)
}

// fold is foldWords without spaces, so that "1Z 999" matches "1z999".
func fold(text string) string { return strings.Join(foldWords(text), "") }

// foldFields separates the folded fields by spaces, so that no match spans two of them.
func foldFields(fields []string) string {
	var folded []string
	for _, field := range fields {
		if text := fold(field); text != "" && !slices.Contains(folded, text) {
			folded = append(folded, text)
		}
	}
	return strings.Join(folded, " ")
}

// trigrams returns the keys of all three-character substrings of the words. The keys are stored, so the
// hash must not change.
func trigrams(words ...string) []int16 {
	keys := []int16{}
	for _, word := range words {
		runes := []rune(word)
		for i := 0; i+MinPartial <= len(runes); i++ {
			keys = append(keys, int16(crc32.ChecksumIEEE([]byte(string(runes[i:i+MinPartial])))%trigramKeys))
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
