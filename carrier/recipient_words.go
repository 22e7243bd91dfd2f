package carrier

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// anyLetters stands for a Latin letter outside ASCII. Carriers write Ü as U, UE or a question mark, or drop it, so it matches
// up to two letters.
const anyLetters = '?'

var wordPattern = regexp.MustCompile(`[0-9]+|[\pL?]+`)

// addressWords returns the numbers and the words of a text in capitals, without punctuation.
func addressWords(text string) []string {
	return wordPattern.FindAllString(strings.Map(func(r rune) rune {
		switch {
		case r == '\'', r == '’', unicode.IsMark(r):
			return -1
		case r == unicode.ReplacementChar, r > unicode.MaxASCII && unicode.Is(unicode.Latin, r):
			return anyLetters
		}
		return unicode.ToUpper(r)
	}, text), -1)
}

func listed(list, word string) bool { return slices.Contains(strings.Fields(list), word) }

func isNumber(word string) bool { return word != "" && isDigits(word[:1]) }

func isLatin(word string) bool {
	return !strings.ContainsFunc(word, func(r rune) bool { return r > unicode.MaxASCII })
}

// sameScript reports whether two texts can be compared: neither is empty, and neither may be a transliteration of the other.
func sameScript(a, b []string) bool {
	return len(a) > 0 && len(b) > 0 && isLatin(strings.Join(a, "")) == isLatin(strings.Join(b, ""))
}

// allIn reports whether each of the words matches one of the others.
func allIn(words, others []string, match func(word, other string) bool) bool {
	return !slices.ContainsFunc(words, func(word string) bool {
		return !slices.ContainsFunc(others, func(other string) bool { return match(word, other) })
	})
}

// compareWords compares the names of two streets or cities. They agree if most words of one occur in the other.
func compareWords(a, b []string) agreement {
	a, b = longWords(a), longWords(b)
	if !sameScript(a, b) {
		return unstated
	}
	return agreeIf(mostlyIn(a, b) || mostlyIn(b, a))
}

// longWords leaves out the words of one or two letters, because they are abbreviations or articles.
func longWords(words []string) []string {
	return slices.DeleteFunc(slices.Clone(words), func(word string) bool { return len(word) <= 2 })
}

func mostlyIn(words, others []string) bool {
	var initials strings.Builder
	for _, other := range others {
		initials.WriteByte(other[0])
	}
	found := 0
	for _, word := range words {
		if strings.Contains(strings.Join(others, ""), word) || strings.Contains(initials.String(), word) ||
			slices.ContainsFunc(others, func(other string) bool { return respells(word, other) || respells(other, word) }) {
			found++
		}
	}
	return 2*found > len(words)
}

// respells reports whether a word is the other one, cut short, without vowels as in HTS, or with one typing error.
func respells(word, other string) bool {
	if begins(word, other) {
		return true
	}
	if word[0] != other[0] {
		return false
	}
	if typos, _ := distance(word, other); typos <= 1 && len(word) >= 4 {
		return true
	}
	for _, letter := range word[1:] {
		var found bool
		if _, other, found = strings.Cut(other, string(letter)); !found || strings.ContainsRune("AEIOU", letter) {
			return false
		}
	}
	return true
}

func sameSpelling(a, b string) bool {
	typos, _ := distance(a, b)
	return typos == 0
}

// begins reports whether a word is the beginning of the other one, or all of it.
func begins(word, other string) bool {
	_, typos := distance(word, other)
	return typos == 0
}

// distance counts the letters that must be changed, added, removed or swapped to turn a word into the other one, and into its
// nearest prefix.
func distance(word, other string) (whole, prefix int) {
	a, b := []rune(word), []rune(other)
	d := make([][]int, len(a)+1)
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			best := i + j
			step := func(back, backOther, cost int) {
				if back <= i && backOther <= j {
					best = min(best, d[i-back][j-backOther]+cost)
				}
			}
			step(1, 0, 1)
			step(0, 1, 1)
			step(1, 1, 1)
			for n := range 3 {
				if i > 0 && a[i-1] == anyLetters {
					step(1, n, 0)
				}
				if j > 0 && b[j-1] == anyLetters {
					step(n, 1, 0)
				}
			}
			if i > 0 && j > 0 && a[i-1] == b[j-1] {
				step(1, 1, 0)
			}
			if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
				step(2, 2, 1)
			}
			d[i][j] = best
		}
	}
	return d[len(a)][len(b)], slices.Min(d[len(a)])
}
