package carrierhttp

import (
	"encoding/json/v2"
	"regexp"
	"slices"
	"strings"

	"waybill/carrier"
)

// Carriers, and aggregators above all, use some error codes both for their own failures and for faults of the order. Only
// the message tells them apart. The functions in this file take it unredacted, because redaction may remove a word of a phrase.

const (
	outagePhrases = `timed? ?out|status code 50[234]|not respond(ing)?|bad gateway|` +
		`(currently|temporarily|service|system is) unavailable|system is (currently )?not available`
	orderFields = `(address|street|city|(zip|postal)( ?code)?|phone( number)?|(first|last) name|weight|dimensions?|girth)`
)

var (
	outagePattern = regexp.MustCompile(`\b(` + outagePhrases + `)\b`)

	// failurePattern adds the failures that one unusual order can cause at a healthy carrier.
	failurePattern = regexp.MustCompile(`\b(` + outagePhrases + `|status code 5\d\d|try again later|temporar(y|ily)|general failure|` +
		`(internal|server|unexpected|unknown) error)\b`)

	// restrictionPattern matches a limit of one service or route, which is worded like an outage.
	restrictionPattern = regexp.MustCompile(`temporarily suspended|temporary (im|ex)port|` +
		`(temporarily )?unavailable (for|to|from|in|at) (\w+ ){0,2}(destination|origin|address|zip|postal|country|shipment|package|parcel)`)

	unratedPattern = regexp.MustCompile(`\b(no|any) (rates|shipping solutions?)\b`)

	orderFaultPattern = regexp.MustCompile(`\b((invalid|missing) (\w+ )?` + orderFields + `|cannot weigh|too heavy|undeliverable|` +
		orderFields + `:? (is |are |was )?(invalid|not valid|missing|required|not found|does not exist|exceeds?|must|too))\b`)
)

// mentions reports whether the message has a phrase that matches the pattern and is not an echo of the shipment's own text.
func mentions(pattern *regexp.Regexp, message string, s carrier.Shipment) bool {
	phrases := pattern.FindAllString(restrictionPattern.ReplaceAllString(strings.ToLower(message), ""), -1)
	if len(phrases) == 0 {
		return false
	}
	encoded, _ := json.Marshal(s) // A shipment that cannot be encoded was never sent.
	own := strings.ToLower(string(encoded))
	return slices.ContainsFunc(phrases, func(phrase string) bool { return !strings.Contains(own, phrase) })
}

// UnredactedReason is [Answer.Reason] for classifying a response. It must not be stored or shown.
func (a Answer) UnredactedReason() string { return a.Reason(carrier.Shipment{}) }

// MentionsFailure reports whether a message says that the carrier's own system failed.
func MentionsFailure(message string, s carrier.Shipment) bool {
	return mentions(failurePattern, message, s)
}

// AttributeUnsold decides by its message whether a response that sold nothing is an outage, a definite refusal, or could be either.
func AttributeUnsold(r carrier.Result, message string, s carrier.Shipment) carrier.Result {
	switch {
	case r.AccountFault != "", r.Outcome != carrier.Rejected && !r.AboutOrder:
	case mentions(outagePattern, message, s):
		r.Outcome, r.AboutOrder = carrier.NotBought, false
	case MentionsFailure(message, s):
		r.Outcome, r.AboutOrder = carrier.NotBought, true
	case mentions(orderFaultPattern, message, s) && !r.Renew:
		r.Outcome, r.AboutOrder = carrier.Rejected, false
	case mentions(unratedPattern, message, s):
		r.Outcome, r.AboutOrder = carrier.NotBought, true
	}
	return r
}

// AttributePurchase is [AttributeUnsold] for the error response to a purchase. A refusal whose message reports a failure
// becomes unknown, because the carrier may have failed after the sale.
func (a Answer) AttributePurchase(r carrier.Result, s carrier.Shipment) carrier.Result {
	message := a.UnredactedReason()
	if r.Outcome == carrier.Rejected && MentionsFailure(message, s) {
		r.Outcome = carrier.Unknown
		return r
	}
	return AttributeUnsold(r, message, s)
}
