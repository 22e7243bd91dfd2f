package carrier

import (
	"slices"
	"strconv"
	"strings"
)

const (
	// unitWords precede the number of an apartment or of another part of a building.
	unitWords = "# APARTMENT APT BLDG BUILDING DEPT FL FLAT FLOOR LOT PMB RM ROOM SPACE SPC STE SUITE TRLR UNIT"

	// kindWords are the directions and kinds of streets, which carriers add, abbreviate and correct.
	kindWords = `NORTH SOUTH EAST WEST NORTHEAST NORTHWEST SOUTHEAST SOUTHWEST ALLEY ALY AVE AVENIDA AVENUE BLVD BOULEVARD CALLE CIR
		CIRCLE COURT CROSSING DRIVE EXPRESSWAY EXPY FREEWAY FWY HIGHWAY HWY LANE PARKWAY PKWY PLACE PLAZA PLZ ROAD ROUTE RTE RUE
		SQUARE STR STRASSE STREET TER TERRACE TPKE TRAIL TRL TURNPIKE VIA WAY XING`

	// ruralWords begin a rural route, which USPS replaces with the street address that the house has since been given.
	ruralWords = "HC RR RURAL"
)

var numberWords = []string{
	"ONE FIRST", "TWO SECOND", "THREE THIRD", "FOUR FOURTH", "FIVE FIFTH", "SIX SIXTH", "SEVEN SEVENTH", "EIGHT EIGHTH",
	"NINE NINTH", "TEN TENTH", "ELEVEN ELEVENTH", "TWELVE TWELFTH",
}

// street is the content of an address's street lines, whatever their order.
type street struct {
	// numbers are those of the house, the box and a numbered street. Like units, they may end in a letter.
	numbers, units []string

	// names are the words that distinguish the street.
	names []string
}

func compareStreets(stated, ordered Address) agreement {
	if words := addressWords(ordered.Street1); len(words) > 0 && listed(ruralWords, words[0]) {
		return unstated
	}
	a, b := readStreet(stated), readStreet(ordered)
	names := compareWords(a.names, b.names)
	switch {
	case names == differs, !sameNumbers(a.numbers, b.numbers), !sameNumbers(a.units, b.units):
		return differs
	case len(a.numbers) > 0 && len(b.numbers) > 0:
		return agrees
	default:
		return names
	}
}

func readStreet(a Address) (s street) {
	for _, line := range []string{a.Street1, a.Street2} {
		unit := false
		for _, word := range streetWords(line) {
			switch {
			case listed(unitWords, word):
				unit = true
				continue
			case unit && (isNumber(word) || len(word) == 1):
				s.units = append(s.units, word)
			case isNumber(word):
				s.numbers = append(s.numbers, word)
			case word == "POB":
				s.names = append(s.names, "BOX")
			case !listed(kindWords, word):
				s.names = append(s.names, word)
			}
			unit = false
		}
	}
	return s
}

// streetWords writes each number in digits, together with its letter. A direction such as the N of "12 N Main" is no such letter.
func streetWords(line string) (words []string) {
	for _, word := range addressWords(strings.ReplaceAll(line, "#", " UNIT ")) {
		last := len(words) - 1
		switch i := slices.IndexFunc(numberWords, func(names string) bool { return listed(names, word) }); {
		case i >= 0:
			words = append(words, strconv.Itoa(i+1))
		case last >= 0 && isDigits(words[last]) && len(word) == 1 && strings.Contains("ABCDFGHJKLM", word):
			words[last] += word
		default:
			words = append(words, word)
		}
	}
	return words
}

// sameNumbers allows a carrier to drop or add a number or its letter, and to join the parts of a number such as 35-20.
func sameNumbers(a, b []string) bool {
	same := func(x, y string) bool {
		x, y = strings.TrimLeft(x, "0"), strings.TrimLeft(y, "0")
		short, long := min(x, y), max(x, y)
		letter, extends := strings.CutPrefix(long, short)
		return extends && !isNumber(letter)
	}
	return allIn(a, b, same) || allIn(b, a, same) || strings.Join(a, "") == strings.Join(b, "")
}
