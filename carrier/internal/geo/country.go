// Package geo holds the facts about countries, states and customs borders that addresses are checked
// against. Subdivisions and postal code requirements are generated from ISO 3166-2, Unicode CLDR and
// Google's address metadata. See data/NOTICE.
package geo

//go:generate node data/generate.mjs

import (
	"cmp"
	_ "embed"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/text/language"
	"golang.org/x/text/language/display"
	"golang.org/x/text/unicode/norm"
)

func set(codes string) map[string]bool {
	s := map[string]bool{}
	for code := range strings.FieldsSeq(codes) {
		s[code] = true
	}
	return s
}

// countries are the assigned codes of ISO 3166-1 alpha-2, and XK for Kosovo.
var countries = set(`AD AE AF AG AI AL AM AO AQ AR AS AT AU AW AX AZ BA BB BD BE BF BG BH BI BJ BL BM BN
	BO BQ BR BS BT BV BW BY BZ CA CC CD CF CG CH CI CK CL CM CN CO CR CU CV CW CX CY CZ DE DJ DK DM DO DZ
	EC EE EG EH ER ES ET FI FJ FK FM FO FR GA GB GD GE GF GG GH GI GL GM GN GP GQ GR GS GT GU GW GY HK HM
	HN HR HT HU ID IE IL IM IN IO IQ IR IS IT JE JM JO JP KE KG KH KI KM KN KP KR KW KY KZ LA LB LC LI LK
	LR LS LT LU LV LY MA MC MD ME MF MG MH MK ML MM MN MO MP MQ MR MS MT MU MV MW MX MY MZ NA NC NE NF NG
	NI NL NO NP NR NU NZ OM PA PE PF PG PH PK PL PM PN PR PS PT PW PY QA RE RO RS RU RW SA SB SC SD SE SG
	SH SI SJ SK SL SM SN SO SR SS ST SV SX SY SZ TC TD TF TG TH TJ TK TL TM TN TO TR TT TV TW TZ UA UG UM
	US UY UZ VA VC VE VG VI VN VU WF WS XK YE YT ZA ZM ZW`)

//go:embed data/postal_code_required.txt
var postalCodeData string

var postalCodeRequired = set(postalCodeData)

// IsCountry reports whether code is a two-letter country code in capitals.
func IsCountry(code string) bool { return countries[code] }

// NeedsPostalCode reports whether addresses in the country must have a postal code.
func NeedsPostalCode(country string) bool { return postalCodeRequired[country] || !countries[country] }

// CountryName returns the English name of a country, or the code if it is not one.
func CountryName(code string) string {
	if !countries[code] {
		return code
	}
	return display.English.Regions().Name(language.MustParseRegion(code))
}

var countriesByName = sync.OnceValue(func() map[string]string {
	names := map[string]string{
		"UK": "GB", "GREATBRITAIN": "GB", "UNITEDSTATESOFAMERICA": "US", "HONGKONG": "HK", "CZECHREPUBLIC": "CZ",
		"ENGLAND": "GB", "SCOTLAND": "GB", "WALES": "GB", "NORTHERNIRELAND": "GB",
	}
	for code := range countries {
		names[code] = code
		names[language.MustParseRegion(code).ISO3()] = code
		names[nameKey(CountryName(code))] = code
	}
	return names
})

// Country returns the code for an alpha-2 code, an alpha-3 code or an English name, in any case.
// Other text is returned unchanged.
func Country(text string) string {
	if countries[text] {
		return text
	}
	return cmp.Or(countriesByName()[nameKey(text)], text)
}

// plainLetters replaces what Unicode does not decompose into a letter and an accent.
var plainLetters = strings.NewReplacer("&", "and", "Đ", "D", "đ", "d", "Ł", "L", "ł", "l", "Ħ", "H", "ħ", "h", "Ə", "A", "ə", "a", "Ø", "O", "ø", "o", "臺", "台")

// nameKey reduces a name to its letters and digits, in capitals and without accents.
func nameKey(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) && !unicode.Is(unicode.Lm, r) || unicode.IsDigit(r) {
			return unicode.ToUpper(r)
		}
		return -1
	}, norm.NFD.String(plainLetters.Replace(name)))
}
