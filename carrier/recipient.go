package carrier

import (
	"cmp"
	"slices"
	"strings"
)

// OtherRecipient reports whether the carrier states that a label is for another recipient than the shipment's. Two databases
// that share an account can send the same reference and carrier key, so neither proves whose label it is.
//
// Only fields that both addresses have are compared. Another person, street, direction, house or unit is another recipient.
// A carrier may respell or abbreviate a field, move text between the street lines, and correct the postal code or the city if the
// rest of the address confirms the place. Carriers show either address of a return as its destination, so both are accepted.
func OtherRecipient(l Label, s Shipment) bool {
	return l.ShipTo != nil && !showsEither(l, s, func(stated, ordered Address) bool {
		return !otherAddress(stated, ordered) && !numberedAndNamed(readStreet(stated), readStreet(ordered))
	})
}

// SameHouse reports whether a label is for the shipment's recipient, if the carrier may have renamed the street. USPS, for example,
// writes "Avenue of the Americas" for "6th Ave". If both streets have a name, the recipient's name, the house number and the
// postal code must agree. Another unit or direction is never the same house.
func SameHouse(l Label, s Shipment) bool {
	return l.ShipTo != nil && showsEither(l, s, func(stated, ordered Address) bool {
		a, b := readStreet(stated), readStreet(ordered)
		return !otherAddress(stated, ordered) ||
			len(a.numbers) > 0 && len(b.numbers) > 0 && sameNumbers(a.numbers[:1], b.numbers[:1]) && !otherDoor(a, b) &&
				compareNames(stated, ordered) == agrees && comparePostalCodes(plainPostalCode(stated), plainPostalCode(ordered)) == agrees
	})
}

// showsEither compares a label's destination with the shipment's and, for a return, with its origin too.
func showsEither(l Label, s Shipment, same func(stated, ordered Address) bool) bool {
	return same(*l.ShipTo, s.ShipTo) || s.Return && same(*l.ShipTo, s.ShipFrom)
}

// agreement is the result of comparing one part of two addresses.
type agreement int

const (
	unstated agreement = iota // One address lacks the part, or the two cannot be compared.
	agrees
	differs
)

func agreeIf(same bool) agreement {
	if same {
		return agrees
	}
	return differs
}

func otherAddress(stated, ordered Address) bool {
	name, street := compareNames(stated, ordered), compareStreets(stated, ordered)
	city, state := compareWords(addressWords(stated.City), addressWords(ordered.City)), compareStates(stated, ordered)
	statedCode, orderedCode := plainPostalCode(stated), plainPostalCode(ordered)
	code := comparePostalCodes(statedCode, orderedCode)
	switch {
	case name == differs, street == differs:
		return true
	case compareCountries(stated, ordered) == differs: // Carriers have codes of their own for some countries.
		return code != agrees || city != agrees
	case code == agrees:
		return false
	case state == differs:
		return true
	case city == agrees:
		return false
	case code == differs: // Both the code and the city are corrected only within a postal area.
		return street != agrees || city == differs && !strings.HasPrefix(statedCode, orderedCode[:min(3, len(orderedCode))])
	default:
		return city == differs && name != agrees && street != agrees
	}
}

// cutName is the shortest length, in bytes, to which a carrier is assumed to cut a name.
const cutName = 20

// compareNames allows the name and the company to change places, because several carriers have one field for both. Only these
// words may be shorter than ordered: an initial, the last word of a name that is long enough to be cut, and a company's words.
func compareNames(stated, ordered Address) agreement {
	shown, wanted := addressWords(cmp.Or(stated.Name, stated.Company)), addressWords(cmp.Or(ordered.Name, ordered.Company))
	allShown, allWanted := addressWords(stated.Name+" "+stated.Company), addressWords(ordered.Name+" "+ordered.Company)
	if !sameScript(shown, wanted) {
		return unstated
	}
	cut, company := len(cmp.Or(stated.Name, stated.Company)) >= cutName, addressWords(ordered.Company)
	shortened := func(short, word string) bool {
		allowed := len([]rune(short)) == 1 || cut && short == shown[len(shown)-1] ||
			(stated.Name == "" || ordered.Name == "") && slices.Contains(company, word)
		return sameSpelling(short, word) || allowed && !isNumber(short) && begins(short, word)
	}
	joined := strings.Join(shown, "")
	return agreeIf(allIn(shown, allWanted, shortened) || allIn(wanted, allShown, sameSpelling) ||
		slices.ContainsFunc([]string{ordered.Name, ordered.Company}, func(text string) bool {
			whole := strings.Join(addressWords(text), "")
			return sameSpelling(joined, whole) || cut && begins(joined, whole)
		}))
}

// plainPostalCode removes the separators, a country prefix, and the last four digits of a ZIP+4 code.
func plainPostalCode(a Address) string {
	code := strings.Join(addressWords(a.PostalCode), "")
	if rest := strings.TrimPrefix(code, strings.ToUpper(a.Country)); isDigits(rest) {
		code = rest
	}
	if len(code) == 9 && isDigits(code) {
		return code[:5]
	}
	return code
}

// comparePostalCodes accepts a code that was shortened or completed, or whose leading zeros were restored.
func comparePostalCodes(a, b string) agreement {
	if a == "" || b == "" {
		return unstated
	}
	return agreeIf(strings.HasPrefix(a, b) || strings.HasPrefix(b, a) || strings.TrimLeft(a, "0") == strings.TrimLeft(b, "0"))
}

// territories lists, for a country, the codes that carriers use for its parts.
var territories = map[string]string{
	"US": "AS FM GU MH MP PR PW VI", "ES": "EA IC XC XL", "GB": "GG IM JE UK XI", "FR": "BL GF GP MC MF MQ RE YT", "FI": "AX",
}

func mainCountry(a Address) string {
	code := strings.ToUpper(strings.TrimSpace(a.Country))
	for country, parts := range territories {
		if listed(parts, code) {
			return country
		}
	}
	return code
}

func compareCountries(a, b Address) agreement { return compareCodes(mainCountry(a), mainCountry(b)) }

// compareStates compares only the states of the US and Canada, because carriers have their own codes elsewhere.
func compareStates(stated, ordered Address) agreement {
	if !listed("US CA", mainCountry(ordered)) {
		return unstated
	}
	state := func(a Address) string {
		if listed(territories["US"], strings.ToUpper(a.Country)) {
			return a.Country
		}
		return strings.TrimSpace(a.State)
	}
	return compareCodes(state(stated), state(ordered))
}

// compareCodes compares two-letter codes, and ignores names.
func compareCodes(a, b string) agreement {
	if len(a) != 2 || len(b) != 2 {
		return unstated
	}
	return agreeIf(strings.EqualFold(a, b))
}
