package normalize

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/nyaruka/phonenumbers/v2"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
	"waybill/carrier/internal/limits"
)

// writtenAsCode lists the countries whose states are sent as codes to every carrier.
var writtenAsCode = []string{"US", "CA", "AU"}

// place normalises the fields of an address that decide which of a carrier's limits apply.
func place(a *carrier.Address) {
	a.Country = geo.Country(Text(a.Country))
	a.State = Text(a.State)
	if geo.IsTerritory(a.Country) {
		a.Country, a.State = "US", a.Country // its own subdivisions are not part of an address
	}
	if slices.Contains(writtenAsCode, a.Country) {
		a.State = geo.State(a.Country, a.State)
	}
	a.PostalCode = postalCode(a.Country, a.PostalCode)
}

// postalFormats are the countries whose codes have two parts. Codes of another shape stay as typed.
var postalFormats = map[string]struct {
	parts    *regexp.Regexp
	template string
}{
	"US": {regexp.MustCompile(`^(\d{5})(\d{4})$`), "$1-$2"},
	"CA": {regexp.MustCompile(`^([A-Z]\d[A-Z])(\d[A-Z]\d)$`), "$1 $2"},
	"GB": {regexp.MustCompile(`^([A-Z]{1,2}\d[A-Z\d]?)(\d[A-Z]{2})$`), "$1 $2"},
	"NL": {regexp.MustCompile(`^(\d{4})([A-Z]{2})$`), "$1 $2"},
	"PL": {regexp.MustCompile(`^(\d{2})(\d{3})$`), "$1-$2"},
	"PT": {regexp.MustCompile(`^(\d{4})(\d{3})$`), "$1-$2"},
	"JP": {regexp.MustCompile(`^(\d{3})(\d{4})$`), "$1-$2"},
	"BR": {regexp.MustCompile(`^(\d{5})(\d{3})$`), "$1-$2"},
}

var separators = strings.NewReplacer(" ", "", "-", "", ".", "", "+", "")

func postalCode(country, text string) string {
	text = strings.Trim(code(text), " -")
	compact := separators.Replace(text)
	if format, ok := postalFormats[country]; ok && format.parts.MatchString(compact) {
		return format.parts.ReplaceAllString(compact, format.template)
	}
	return text
}

// address fits an address that went through place to the carrier's limits.
func (d Defaults) address(a *carrier.Address, l carrier.AddressLimits) {
	a.Company, a.City = Text(a.Company), Text(a.City)
	a.Name = cmp.Or(Text(a.Name), a.Company)
	a.Street1, a.Street2 = streetLines(a.Street1, a.Street2, l)
	a.State = state(*a, l)
	number, extension := phone(a.Phone, a.Country)
	a.Phone, a.PhoneExtension = number, cmp.Or(Text(a.PhoneExtension), extension)
	// Changing a letter of an email address would name another mailbox.
	a.Email = strings.TrimFunc(a.Email, func(r rune) bool { return unicode.IsSpace(r) || unicode.Is(unicode.Cf, r) })

	phoneOK, emailOK := limits.AcceptsContact(l, *a)
	if (!phoneOK || a.Phone == "") && (d.Phone != "" || !l.NeedsPhone) {
		a.Phone, a.PhoneExtension = phone(d.Phone, a.Country)
	}
	if (!emailOK || a.Email == "") && (d.Email != "" || !l.NeedsEmail) {
		a.Email = d.Email
	}
}

// streetLines distributes a street address over the carrier's lines. It breaks only between words, keeps
// their order, and leaves lines that cannot fit for validation to refuse.
func streetLines(first, second string, l carrier.AddressLimits) (string, string) {
	second = Text(second)
	if at := strings.IndexAny(first, "\r\n"); at >= 0 && second == "" {
		first, second = first[:at], Text(first[at:])
	}
	first = Text(first)
	most := max(2, l.StreetLines)
	for l.StreetLines = most - l.SpareLines; l.StreetLines <= most; l.StreetLines++ {
		if first == "" || limits.Fits(first, l.Street) && limits.FitsStreet2(second, l) {
			break
		}
		words := strings.Fields(first + " " + second)
		for n := min(len(words), l.Street); n > 0; n-- {
			head, tail := strings.Join(words[:n], " "), strings.Join(words[n:], " ")
			if limits.Fits(head, l.Street) && limits.FitsStreet2(tail, l) {
				return head, tail
			}
		}
	}
	return first, second
}

// phone returns ten digits for a North American number in North America, and E.164 otherwise. Text
// without digits is no number. Other text that cannot be parsed is returned as typed.
func phone(text, country string) (number, extension string) {
	text = Text(text)
	if !strings.ContainsAny(text, "0123456789") {
		return "", ""
	}
	domestic := slices.Contains(limits.NorthAmerica, country)
	// Parsing takes longer than the rest of an order's validation, and most numbers do not need it.
	digits := strings.TrimPrefix(limits.PlainPhone(text), "+1")
	if domestic && len(digits) == 10 && strings.Trim(digits, "0123456789") == "" {
		return digits, ""
	}
	parsed, err := phonenumbers.Parse(text, country)
	if err != nil || phonenumbers.IsPossibleNumberWithReason(parsed) != phonenumbers.IS_POSSIBLE {
		return text, ""
	}
	if domestic && parsed.GetCountryCode() == 1 {
		return phonenumbers.GetNationalSignificantNumber(parsed), parsed.GetExtension()
	}
	return phonenumbers.Format(parsed, phonenumbers.E164), parsed.GetExtension()
}
