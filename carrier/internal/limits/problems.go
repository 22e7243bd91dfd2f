package limits

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"waybill/carrier"
	"waybill/carrier/internal/geo"
)

// Problems collects field errors, at most one per field. A detail never repeats the value, which
// may be personal data.
type Problems []carrier.FieldError

// Add records a problem unless the field already has one.
func (p *Problems) Add(rule carrier.Rule, pointer, detail string) {
	if !slices.ContainsFunc(*p, func(e carrier.FieldError) bool { return e.Pointer == pointer }) {
		*p = append(*p, carrier.FieldError{Pointer: pointer, Detail: detail, Rule: rule})
	}
}

// Unless records a problem if ok is false.
func (p *Problems) Unless(rule carrier.Rule, ok bool, pointer, detail string) {
	if !ok {
		p.Add(rule, pointer, detail)
	}
}

// under prefixes the pointers of a nested object's problems and records them.
func (p *Problems) under(at string, nested Problems) {
	for _, e := range nested {
		p.Add(e.Rule, at+e.Pointer, e.Detail)
	}
}

// positive checks a value against its maximum. The message shows the maximum in multiples of unit.
func (p *Problems) positive(rule carrier.Rule, pointer string, value, most, unit int64, suffix string) {
	if value < 1 || value > most {
		p.Add(rule, pointer, fmt.Sprintf("must be from 1 to %d%s", most/unit, suffix))
	}
}

func (p *Problems) oneOf(rule carrier.Rule, pointer, value string, list ...string) {
	if !slices.Contains(list, value) {
		p.Add(rule, pointer, "must be one of "+strings.Join(list, ", ")+hint(value, list))
	}
}

func (p *Problems) emptyOrOneOf(pointer, value string, list ...string) {
	if value != "" {
		p.oneOf(Malformed, pointer, value, list...)
	}
}

// text checks for printable ISO 8859-1, which label printers support, and for the length without
// surrounding spaces. A limit of 0 skips the field, because it is not sent. Any advice follows the limit.
func (p *Problems) text(pointer, value string, longest int, advice ...string) {
	if longest == 0 {
		return
	}
	if at := strings.IndexFunc(value, unprintable); at >= 0 {
		p.Add(Unsupported, pointer, fmt.Sprintf("must be printable Latin-1 text; character %d is not", utf8.RuneCountInString(value[:at])+1))
	} else if utf8.RuneCountInString(strings.TrimSpace(value)) > longest {
		p.Add(TooLong, pointer, fmt.Sprintf("must be at most %d characters%s", longest, strings.Join(advice, "")))
	}
}

func (p *Problems) required(pointer, value string, longest int) {
	p.Unless(Malformed, strings.TrimSpace(value) != "", pointer, "is required")
	p.text(pointer, value, longest)
}

func (p *Problems) country(pointer, value string) {
	p.Unless(Malformed, geo.IsCountry(value), pointer, "must be an ISO 3166-1 alpha-2 code such as US")
}

func unprintable(r rune) bool { return r < 0x20 || r > 0x7e && r < 0xa0 || r > 0xff }

// Fits reports whether text is printable and has at most longest characters.
func Fits(text string, longest int) bool {
	return !strings.ContainsFunc(text, unprintable) && utf8.RuneCountInString(text) <= longest
}
