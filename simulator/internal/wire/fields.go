package wire

import (
	"crypto/rand"
	"encoding/json/jsontext"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/tidwall/gjson"
)

// Weight units, in grams.
const (
	Ounce = 28.349523125
	Pound = 16 * Ounce
)

// Grams converts a weight and rounds it up. The epsilon absorbs floating-point error.
func Grams(weight, unit float64) int64 { return int64(math.Ceil(weight*unit - 1e-6)) }

// Decimal formats cents with two decimal places.
func Decimal(cents int64) string {
	sign := ""
	if cents < 0 {
		sign, cents = "-", -cents
	}
	return fmt.Sprintf("%s%d.%02d", sign, cents/100, cents%100)
}

// Amount formats cents as the shortest JSON number: 6, 6.5, 6.45.
func Amount(cents int64) jsontext.Value {
	return jsontext.Value(strings.TrimSuffix(strings.TrimRight(Decimal(cents), "0"), "."))
}

// Date formats the UTC date of t. It returns "" for the zero time.
func Date(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.DateOnly)
}

// NewID returns prefix followed by random lower-case letters and digits.
func NewID(prefix string) string { return prefix + strings.ToLower(rand.Text()) }

var uuid = regexp.MustCompile(`^[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}$`)

// IsUUID reports whether s is a UUID.
func IsUUID(s string) bool { return uuid.MatchString(s) }

// TooLong reports whether s has more than limit characters.
func TooLong(s string, limit int) bool { return utf8.RuneCountInString(s) > limit }

// LacksPostalCode reports whether a required postal code is blank. It knows only a few countries.
func LacksPostalCode(country, code string) bool {
	return strings.TrimSpace(code) == "" && slices.Contains([]string{"US", "CA", "GB", "DE", "FR", "AU", "JP"}, country)
}

// FedExPostalAware lists the countries in which FedEx requires a postal code, also through a reseller.
const FedExPostalAware = `AT AU BE BG BR CA CH CL CN CO CY CZ DE DK EC EE ES FI FR GB GR HU ID IN IT JP KR LT LU LV MX MY NL NO PH PL
	PR PT RO RU SA SE SG SI SK TH TR UA US ZA`

// OneOf reports whether value is in a space-separated list.
func OneOf(value, list string) bool { return slices.Contains(strings.Fields(list), value) }

// Values returns the text of each value in the list at a gjson path, and in the lists that it contains.
func Values(body []byte, path string) (texts []string) {
	for _, value := range gjson.GetBytes(body, path+"|@flatten").Array() {
		texts = append(texts, value.String())
	}
	return texts
}
