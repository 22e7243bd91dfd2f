package invoice

import (
	"strings"
	"unicode"
)

// ChargeTable maps a carrier's charge names to kinds. Names match whole, ignoring case, spacing,
// punctuation and digits, so "VAT 19%" is "VAT" but "Elevated Risk" is not.
type ChargeTable map[string]Kind

// NewChargeTable builds a table from comma-separated names by kind.
func NewChargeTable(names map[Kind]string) ChargeTable {
	t := make(ChargeTable)
	for kind, list := range names {
		for name := range strings.SplitSeq(list, ",") {
			t[chargeKey(name)] = kind
		}
	}
	return t
}

// Kind returns the kind of the first name that is listed, or [Unknown].
func (t ChargeTable) Kind(names ...string) Kind {
	for _, name := range names {
		if kind, ok := t[chargeKey(name)]; ok {
			return kind
		}
	}
	return Unknown
}

// Classify returns the kind of the first name that is listed or that [TaxKind] recognises, or [Unknown].
func (t ChargeTable) Classify(names ...string) Kind {
	for _, name := range names {
		kind, listed := t[chargeKey(name)]
		if !listed {
			kind = TaxKind(name)
		}
		if kind != Unknown {
			return kind
		}
	}
	return Unknown
}

// Leading returns the kind of the longest name that text starts with, in whole words. It is for
// carriers that append the service to the name of a charge.
func (t ChargeTable) Leading(text string) Kind {
	for {
		end := strings.LastIndexAny(text, " /")
		if kind := t.Kind(text); kind != Unknown || end < 0 {
			return kind
		}
		text = text[:end]
	}
}

func chargeKey(name string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, name)
}
