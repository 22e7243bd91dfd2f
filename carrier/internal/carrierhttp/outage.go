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

const outagePhrases = `timed? ?out|status code 50[234]|not respond(ing)?|bad gateway|` +
	`(currently|temporarily|service) unavailable|system (is )?(currently )?(unavailable|not available)`

// anyOf matches any of the alternatives as whole words.
func anyOf(alternatives ...string) *regexp.Regexp {
	return regexp.MustCompile(`\b(` + strings.Join(alternatives, "|") + `)\b`)
}

// These patterns overrule the code of a refusal, so they must be specific.
var (
	outagePattern = anyOf(outagePhrases)

	// failurePattern adds the failures that one unusual order can cause at a healthy carrier.
	failurePattern = anyOf(outagePhrases, `(status code|http) 5\d\d|(try again|retry) (later|shortly)|temporar(y|ily)|went wrong`,
		`(internal|server|system|unexpected|unknown|transient|network|communication) (service )?(error|failure)|general (process )?failure`,
		`(invalid|unexpected|empty|malformed|no) response|connection (error|failed|refused|reset)|(not|unable to|failed to) connect`)

	unratedPattern = anyOf(`(no|any) (rates|shipping solutions?)`)

	loginPattern = anyOf(`access (licen[sc]e|attempts)|(api|access|oauth) (key|token)|user ?(id|name)|password|credentials?|login`,
		`authenticat(e|ion)|(shipper|meter) ?number`)

	// setupPattern matches a problem of the account's configuration or plan. The last two lines have the terms of USPS's errors.
	setupPattern = anyOf(`carrier_id|courier is not found|upgrade your (\w+ )?(plan|subscription)|(your|inactive|expired) subscription`,
		`(monthly|plan|subscription) (\w+ )?(limit|quota|allowance)`,
		`eps account|accounttype of|manifestmid|crid|provider is not configured|roles|payer role required|payment auth token`,
		`supported for pc postage providers|account(type|number): required`)

	// serviceFaultPattern matches an account that lacks a contract or tracking numbers for the service. The order is
	// then never rejected, so no phrase may fit a fault of one order. The first line has the terms of USPS's errors.
	serviceFaultPattern = anyOf(`available serial|all serials are|approved contract|enrolled in usps ship`,
		`(no more|no available|out of) (tracking|serial) numbers|no (tracking|serial) numbers (are )?(available|left)`,
		`(tracking|serial) numbers? (\w+ ){0,3}(exhausted|depleted|used up)`)

	// payerPattern matches a problem of the account that pays, which the order may name itself.
	payerPattern = anyOf(`(invalid|missing) (\w+ )?account|credit ?card|payment method`,
		`account (\w+ ){0,3}(invalid|missing|suspended|disabled|locked|closed|inactive|expired|on hold|past due|not (active|valid|found))`)

	// scopePattern matches words that limit such a problem to some orders.
	scopePattern = anyOf(`(invalid|valid|allowed) for|third party|receiver|recipient|consignee|importer|dut(y|ies)`)
)

// These patterns apply only if the code leaves the cause open.
var (
	// troublePattern matches words that suggest a failure of the carrier.
	troublePattern = anyOf(`unavailable|unreachable|down|offline|outage|maintenance|busy|overloaded|technical|at this time|rate limit`,
		`too many requests|server|upstream|backend|gateway|host|connection|ssl|tls|response|(try again|retry) (in|after)`)

	// fieldPattern matches a part of an order, and defectPattern what can be wrong with it.
	fieldPattern = anyOf(`(address(es)?|street|city|state|province|country|zip|postal|postcode|po box|apartment|suite|destination|origin` +
		`|recipient|receiver|consignee|sender|ship (to|from)|name|company|(tele)?phone|e ?mail|reference|date|signature|delivery` +
		`|package|packaging|parcel|piece|weight?|heavy|dimension|length|width|height|girth|size|service (code|type|level)|extra service` +
		`|mail class|customs|commodity|commodities|contents|product|item|description|quantity|tariff|harmonized|hs|invoice|currency|tax|vat|eori` +
		`|ioss|itn|eei|eel|incoterm|terms of shipment|export|importer|insurance|(declared|insured|monetary) value|hazmat|dangerous goods` +
		`|dry ice|house number|unit of measure(ment)?|label (type|format)|required field|undeliverable) ?(code|line|number)?s?`)
	defectPattern = anyOf(`missing|require[ds]|mandatory|invalid|incorrect|incomplete|malformed|unsupported|incompatible|ambiguous|blank|empty`,
		`mismatch(ed)?|exceed(s|ed)?|must|should|undeliverable|out of range|too (long|short|large|small|big|heavy|high|low|many)`,
		`(not|\w+n t) (an? |be |currently )?(valid|found|exist|match|meet|qualify|allow(ed)?|permitted|support(ed)?|eligible)`,
		`not (provided|specified|served|serviced|deliverable|recogni[sz]ed)|(over|above|below) the (\w+ )?(limit|maximum|minimum)`,
		`only (be )?(valid|allowed|available|used|support(s|ed))`,
		`(can ?not|can t|may not) (weigh|deliver to|ship to|contain|have|include|be (more|less|greater|longer|used|requested|null|zero))`)

	// notOrderPattern matches subjects outside the order that have fields of the same names, such as a billing address.
	notOrderPattern = anyOf(`account|billing|payment|payer|permit|roles?|subscription|enrolled|configured|token|session|ip address|email (us|support)`,
		`(un)?authori[sz](ed|ation)|quota|in an invalid state|(rates?|labels?|contract|tracking number) (\w+ )?(not (be )?found|missing)`)
)

var (
	// restrictionPattern matches a limit of one service or route, which is worded like an outage.
	restrictionPattern = regexp.MustCompile(`(?i)temporarily suspended|temporary (im|ex)port|(temporarily )?unavailable ((?-i:(to|in) [A-Z])|with (the|this)|` +
		`(for|to|from|in|at|on|with|between) (\w+ ){0,2}(destination|origin|address|zip|post(al|code)|countr|location|route|lane|area|region|` +
		`po box|shipment|packag|parcel))`)

	sentenceEnd = regexp.MustCompile(`[.;!] `)
	wordPattern = regexp.MustCompile(`[A-Z]+[a-z]*|[a-z]+`) // It also splits names such as toAddress.postal_code.
)

// mentions reports whether the message has a phrase that matches the pattern and is not an echo of the shipment's own text.
func mentions(pattern *regexp.Regexp, message string, s carrier.Shipment) bool {
	phrases := pattern.FindAllString(strings.ToLower(restrictionPattern.ReplaceAllString(message, "")), -1)
	if len(phrases) == 0 {
		return false
	}
	encoded, _ := json.Marshal(s) // A shipment that cannot be encoded was never sent.
	own := strings.ToLower(string(encoded))
	return slices.ContainsFunc(phrases, func(phrase string) bool { return !strings.Contains(own, phrase) })
}

// blamesOrder reports whether a sentence of the message names both a part of the order and a defect.
func blamesOrder(message string, s carrier.Shipment) bool {
	return slices.ContainsFunc(sentenceEnd.Split(message, -1), func(sentence string) bool {
		words := strings.ToLower(strings.Join(wordPattern.FindAllString(sentence, -1), " "))
		return fieldPattern.MatchString(words) && !notOrderPattern.MatchString(words) && mentions(defectPattern, words, s)
	})
}

// UnredactedReason is [Answer.Reason] for classifying a response. It must not be stored or shown.
func (a Answer) UnredactedReason() string { return a.Reason(carrier.Shipment{}) }

// MentionsFailure reports whether a message says that the carrier's own system failed.
func MentionsFailure(message string, s carrier.Shipment) bool {
	return mentions(failurePattern, message, s)
}

// AttributeUnsold decides by its message whether a response that sold nothing is an outage, a problem of the account,
// a definite refusal or an unclear one. It never changes an unknown outcome.
func AttributeUnsold(r carrier.Result, message string, s carrier.Shipment) carrier.Result {
	switch {
	case r.AccountFault != "", r.Outcome != carrier.Rejected && !r.AboutOrder:
	case mentions(outagePattern, message, s):
		r.Outcome, r.AboutOrder = carrier.NotBought, false
	case mentions(serviceFaultPattern, message, s):
		r.Outcome, r.AboutOrder, r.AccountFault, r.FaultOfService = carrier.NotBought, false, carrier.BadCredentials, true
	case MentionsFailure(message, s):
		r.Outcome, r.AboutOrder, r.Outage = carrier.NotBought, true, true
	case MentionsFunds(r.Message) && s.Billing == nil:
		r.Outcome, r.AboutOrder, r.AccountFault = carrier.NotBought, false, carrier.OutOfFunds
	case mentions(loginPattern, message, s), mentions(setupPattern, message, s),
		mentions(payerPattern, message, s) && s.Billing == nil && !scopePattern.MatchString(strings.ToLower(message)):
		r.Outcome, r.AboutOrder, r.AccountFault, r.FaultMayBeOrder = carrier.NotBought, false, carrier.BadCredentials, true
	case mentions(troublePattern, message, s) && (r.AboutOrder || mentions(unratedPattern, message, s)):
		r.Outcome, r.AboutOrder, r.Outage = carrier.NotBought, true, true
	case blamesOrder(message, s) && !r.Renew:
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
