package limits

import (
	"slices"

	"waybill/carrier"
)

// The kinds of rule. Every rule declares one, and a rule that has none of these grounds must not exist: the carrier's own
// refusal is free, but a wrong rule here stops parcels until the next release.
const (
	// Malformed is a value that is missing or has no meaning.
	Malformed carrier.Rule = 1 << iota

	// Forbidden is an order that would be unlawful or unsafe, or charge the wrong party.
	Forbidden

	// Unsupported is something that the account does not offer, or that its carrier would drop from a label that it sells.
	Unsupported

	// TooLong is text that the carrier would cut or refuse.
	TooLong

	// Specified is an order that fails according to the carrier's own specification, if no recording shows otherwise.
	Specified

	// Recent is added to the kind of a rule that an earlier release lacked.
	Recent
)

// WithoutRecent removes the problems that an earlier release did not report. They must prevent neither the lookup
// of a label that such a release may have bought, nor the start of a program with its configuration.
// A field has only one problem, so an older problem of the same field may go unreported too.
func WithoutRecent(problems []carrier.FieldError) []carrier.FieldError {
	return slices.DeleteFunc(problems, func(e carrier.FieldError) bool { return e.Rule&Recent != 0 })
}
