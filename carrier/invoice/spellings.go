package invoice

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Undecoded reports whether text has bytes that are not UTF-8, or the character that a decoder puts in their place.
func Undecoded(s string) bool { return strings.ContainsRune(s, utf8.RuneError) }

// MaskAccents replaces the characters that a Western code page stores differently from UTF-8. The name of a charge then
// compares equal in a file that was decoded and in one that was not. Letters of other scripts are kept.
func MaskAccents(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf && (unicode.Is(unicode.Latin, r) || !unicode.IsLetter(r)) {
			return '?'
		}
		return r
	}, name)
}

var (
	nonASCII = regexp.MustCompile(`[^[:ascii:]]+`)
	anyWord  = regexp.MustCompile(`(?:[[:alpha:]]|[^[:ascii:]])+`)
)

// skeleton returns the part of a word that is the same in every code page.
func skeleton(word string) string { return strings.ToLower(nonASCII.ReplaceAllString(word, "?")) }

// accentedWords has the words of [TaxKind] that are not ASCII, by skeleton.
var accentedWords = func() map[string][]string {
	words := make(map[string][]string)
	for _, w := range slices.Concat(taxWords, dutyWords, importWords, clearanceWords, feeWords, mentionWords, baseWords) {
		if nonASCII.MatchString(w) {
			words[skeleton(w)] = append(words[skeleton(w)], w)
		}
	}
	return words
}()

// Spellings returns what an [Undecoded] name of a charge may have been, as far as [TaxKind] could tell the difference.
// In each spelling, one damaged word is replaced by a word of its vocabulary that has the same ASCII letters.
func Spellings(name string) (names []string) {
	for _, at := range anyWord.FindAllStringIndex(name, -1) {
		for _, word := range accentedWords[skeleton(name[at[0]:at[1]])] {
			names = append(names, name[:at[0]]+word+name[at[1]:])
		}
	}
	return names
}
