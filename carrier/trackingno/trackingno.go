// Package trackingno recognises the formats and check digits of tracking numbers. Carriers add formats without
// notice, so a number that fails here may still be real: use the result to warn, never to refuse.
package trackingno

import (
	"errors"
	"regexp"
	"slices"
	"strings"
)

// The reasons why a number is unlikely.
var (
	ErrFormat     = errors.New("unknown format")
	ErrCheckDigit = errors.New("wrong check digit")
)

// format is a shape of number, and the test of its check digit.
type format struct {
	shape *regexp.Regexp
	valid func(number string) bool
}

func newFormat(shape string, valid func(string) bool) format {
	return format{regexp.MustCompile(`^(?:` + shape + `)$`), valid}
}

func (f format) matches(number string) bool { return f.shape.MatchString(number) && f.valid(number) }

var (
	ups        = newFormat(`1Z[0-9A-Z]{15}\d`, func(n string) bool { return upsMod10(n[2:]) })
	upsWaybill = newFormat(`[AHJKTV]\d{10}`, func(n string) bool { return upsMod10(n[1:]) })
	fedex      = newFormat(`\d{12}`, fedexMod11)
	// fedexGround is the older form of FedEx Ground, alone or as the end of its barcode.
	fedexGround = newFormat(`(96\d{5})?\d{15}`, func(n string) bool { return mod10(n[len(n)-15:]) })
	// postal is USPS's Intelligent Mail package barcode. UPS and FedEx use it for parcels that USPS delivers.
	postal = newFormat(`9[1-5](\d{20}|\d{24}|\d{28})`, mod10)
	// postalShort omits the leading 91 or 92, which the check digit may or may not cover.
	postalShort = newFormat(`\d{20}`, func(n string) bool { return mod10(n) || mod10("91"+n) || mod10("92"+n) })
	// international is the Universal Postal Union's standard S10.
	international = newFormat(`[A-Z]{2}\d{9}[A-Z]{2}`, s10)

	// simulated numbers come from "waybill carriersim", whichever carrier it imitates.
	simulated = regexp.MustCompile(`^SIM\d{9}[0-9A-Z]{6}$`)
	// general is what the numbers of all carriers have in common.
	general = regexp.MustCompile(`^[0-9A-Za-z-]{8,40}$`)
)

// formats lists the numbers of each kind of account that belongs to one carrier.
var formats = map[string][]format{
	"ups":   {ups, upsWaybill, postal},
	"fedex": {fedex, fedexGround, postal, postalShort},
	"usps":  {postal, postalShort, international},
}

// Check returns nil if an account of the given kind may have issued the number. Other kinds than those in formats
// resell many carriers, so only the formats that cannot be mistaken for another have their check digit tested.
func Check(kind, number string) error {
	if simulated.MatchString(number) {
		return nil
	}
	candidates, oneCarrier := formats[kind]
	if !oneCarrier {
		candidates = []format{ups, postal}
	}
	candidates = slices.DeleteFunc(slices.Clone(candidates), func(f format) bool { return !f.shape.MatchString(number) })
	switch {
	case slices.ContainsFunc(candidates, func(f format) bool { return f.valid(number) }):
		return nil
	case len(candidates) > 0:
		return ErrCheckDigit
	case oneCarrier, !general.MatchString(number), !strings.ContainsAny(number, "0123456789"):
		return ErrFormat
	}
	return nil
}
