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
	"NINE NINTH", "TEN TENTH", "ELEVEN ELEVENTH", "TWELVE TWELFTH", "THIRTEEN THIRTEENTH", "FOURTEEN FOURTEENTH",
	"FIFTEEN FIFTEENTH", "SIXTEEN SIXTEENTH", "SEVENTEEN SEVENTEENTH", "EIGHTEEN EIGHTEENTH", "NINETEEN NINETEENTH", "TWENTY TWENTIETH",
}

var compass = strings.NewReplacer("NORTH", "N", "SOUTH", "S", "EAST", "E", "WEST", "W")

// street is the content of an address's street lines, whatever their order.
type street struct {
	// numbers are those of the house, the box and a numbered street. Like units, they may end in a letter.
	numbers, units []string

	// all has both the numbers and the units, in the order of the lines.
	all []string

	// names are the words that distinguish the street.
	names []string

	// directions are the letters of the directions that follow the house number, such as N and W for Northwest.
	directions []string

	rural bool
}

func compareStreets(stated, ordered Address) agreement {
	a, b := readStreet(stated), readStreet(ordered)
	names := compareWords(a.names, b.names)
	switch {
	case b.rural:
		return unstated
	case names == differs, !sameNumbers(a.numbers, b.numbers), otherDoor(a, b):
		return differs
	case len(a.numbers) > 0 && len(b.numbers) > 0:
		return agrees
	default:
		return names
	}
}

// otherDoor reports whether the directions or the units conflict. A carrier may add or drop either, and may take another of
// the address's numbers for the unit.
func otherDoor(a, b street) bool {
	return !sameNumbers(a.directions, b.directions) || !sameNumbers(a.units, b.units) && !sameNumbers(a.all, b.all)
}

// numberedAndNamed reports whether one street is known only by a number that the other one, which has a name, lacks.
func numberedAndNamed(stated, ordered street) bool {
	only := func(a, b street) bool {
		return len(longWords(a.names)) == 0 && len(longWords(b.names)) > 0 && !numbersIn(a.numbers, b.all)
	}
	return !ordered.rural && (only(stated, ordered) || only(ordered, stated))
}

func readStreet(a Address) (s street) {
	first := addressWords(a.Street1)
	s.rural = len(first) > 0 && listed(ruralWords, first[0])
	for _, line := range []string{a.Street1, a.Street2} {
		previous, afterHouse := "", false
		for _, word := range streetWords(line) {
			switch {
			case listed(unitWords, word):
				afterHouse = false
			case listed(unitWords, previous) && (isNumber(word) || len(word) == 1):
				s.units, s.all = append(s.units, word), append(s.all, word)
			case isNumber(word):
				s.numbers, s.all, afterHouse = append(s.numbers, word), append(s.all, word), true
			case afterHouse && listed("N S E W NE NW SE SW", compass.Replace(word)) && previous != "U": // "U.S." names a highway.
				s.directions = append(s.directions, strings.Split(compass.Replace(word), "")...)
			case word == "POB":
				s.names = append(s.names, "BOX")
			case !listed(kindWords, word):
				s.names = append(s.names, word)
			}
			previous = word
		}
	}
	return s
}

// streetWords writes each number in digits, together with its letter. Between spaces, a letter such as the N of "12 N Main"
// belongs to the street.
func streetWords(line string) (words []string) {
	fields := strings.Fields(strings.ReplaceAll(line, "#", " UNIT "))
	for f, field := range fields {
		for n, word := range addressWords(field) {
			last, attached := len(words)-1, (n > 0 || f == len(fields)-1) && word >= "A"
			switch i := slices.IndexFunc(numberWords, func(names string) bool { return listed(names, word) }); {
			case i >= 0:
				words = append(words, strconv.Itoa(i+1))
			case last >= 0 && isDigits(words[last]) && len(word) == 1 && (attached || strings.Contains("ABCDFGHJKLM", word)):
				words[last] += word
			default:
				words = append(words, word)
			}
		}
	}
	return words
}

// sameNumbers allows a carrier to drop or add a number. It compares single letters in the same way.
func sameNumbers(a, b []string) bool { return numbersIn(a, b) || numbersIn(b, a) }

// numbersIn reports whether each number has its own match among the others. A carrier may drop or add a number's letter, and
// join the parts of a number such as 35-20.
func numbersIn(numbers, others []string) bool {
	left := slices.Clone(others)
	for _, number := range numbers {
		i := slices.IndexFunc(left, func(other string) bool {
			x, y := strings.TrimLeft(number, "0"), strings.TrimLeft(other, "0")
			letter, extends := strings.CutPrefix(max(x, y), min(x, y))
			return extends && !isNumber(letter)
		})
		if i < 0 {
			return strings.Join(numbers, "") == strings.Join(others, "")
		}
		left = slices.Delete(left, i, i+1)
	}
	return true
}
