package carrierhttp

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	"waybill/carrier"
)

// VoidReport is what an adapter has read from the status, fields and codes of a void's response.
// [Answer.ConcludeVoid] decides the result. A report without a flag leaves the void open.
type VoidReport struct {
	// Code is the carrier's own, or ours. Message replaces the usual explanation of the result.
	Code, Message string

	// Voided is true if the carrier confirms that the label is void.
	Voided bool

	// AlreadyVoid is true if the carrier reports an earlier void as an error.
	AlreadyVoid bool

	// NothingToRefund is true if the carrier bills the label only when it is scanned.
	NothingToRefund bool

	// Refused is true if the response has the form of a refusal, and its code is not known to be transient.
	Refused bool

	// Used is true if the response shows that the carrier has had the parcel.
	Used bool

	// Fault and RetryAfter add to what the status and the headers say.
	Fault      carrier.AccountFault
	RetryAfter time.Duration
}

// UnreadableVoid is the report for a body that the adapter cannot read.
func UnreadableVoid() VoidReport {
	return VoidReport{Code: CodeMalformed, Message: "the carrier's response is not readable"}
}

var (
	usedPattern = anyOf(`(already|already been|ha(s|ve) been|was|is) (used|scanned|shipped|picked up|tendered|delivered)|in transit`)

	// laterPattern matches requests to wait that are too vague for [MentionsFailure]. They suffice for a void, because
	// repeating a void costs nothing.
	laterPattern = anyOf(`(try again|retry) (in|after)|please (try again|retry)|at (this|a later) time|busy|overloaded|maintenance`,
		`rate limit(ed)?|too many requests|(carrier|server|system) (is )?(down|unavailable|unreachable)`)

	earlierVoidPattern = anyOf(`already (in a |been )?(deleted|cancell?ed)|refund request\b.*\balready been submitted`)

	// hedgePattern matches words that make an earlier void uncertain, or apply it to something other than the label.
	hedgePattern = anyOf(`or|may|might|if|whether|not already|pickup`)

	codeSeparator = regexp.MustCompile(`[._-]`)
)

// MentionsEarlierVoid reports whether a message says plainly that the label is already void.
// It is for carriers that do not always send a code for that.
func MentionsEarlierVoid(message string) bool {
	message = strings.ToLower(message)
	return earlierVoidPattern.MatchString(message) && !hedgePattern.MatchString(message)
}

// ConcludeVoid decides the result of a void, for every adapter:
//
//   - Void, if the carrier confirms the void.
//   - Already void, which counts as void, if the carrier reports an earlier void and no use of the label.
//   - Nothing to refund, which counts as void and has [carrier.CodeNothingToRefund], if the label is unused.
//   - Refused, unless the code or the message says that the carrier has failed or asks us to wait.
//   - Try again, in every other case.
//
// The carrier's reason is added to an unsuccessful result only if the request has the shipment, which is needed to redact it.
func (a Answer) ConcludeVoid(request carrier.VoidRequest, v VoidReport) carrier.VoidResult {
	shipment := *cmp.Or(request.Shipment, &carrier.Shipment{})
	code, reason := strings.ToLower(codeSeparator.ReplaceAllString(v.Code, " ")), a.UnredactedReason()

	// A message about use is weaker evidence than a field or a code, as in "could not check whether it has been used".
	provedUsed := v.Used || usedPattern.MatchString(code)
	used := provedUsed || usedPattern.MatchString(strings.ToLower(reason))
	said := code + ". " + reason
	transient := !provedUsed && MentionsFailure(said, shipment) || !used && mentions(laterPattern, said, shipment)

	r := carrier.VoidResult{State: carrier.VoidUnknown, Code: carrier.Sanitise(v.Code)}
	explanation := "the carrier does not say what became of the label"
	switch {
	case v.Voided, v.AlreadyVoid && !used:
		return carrier.VoidResult{State: carrier.Voided, Code: r.Code, Message: v.Message}
	case v.NothingToRefund && !v.Used:
		return carrier.VoidResult{State: carrier.Voided, Code: carrier.CodeNothingToRefund, Message: "no refund follows, because the carrier bills only scanned labels"}
	case v.Fault != "":
		explanation = "the carrier refused the account"
	case transient: // The void stays open.
	case v.Refused, v.AlreadyVoid, v.NothingToRefund:
		r.State, explanation = carrier.VoidRefused, "the carrier refused to void the label"
	}
	if r.State == carrier.VoidUnknown {
		r.AccountFault, r.RetryAfter = cmp.Or(v.Fault, a.Fault()), cmp.Or(a.RetryAfter(), v.RetryAfter)
	}
	r.Message = cmp.Or(v.Message, explanation)
	if request.Shipment != nil {
		r.Message = join(r.Message, ": ", a.Reason(shipment))
	}
	r.Message = carrier.Sanitise(r.Message)
	return r
}

// VoidUnknown is the result of a void that nobody knows the end of.
func VoidUnknown(code, message string) carrier.VoidResult {
	return carrier.VoidResult{State: carrier.VoidUnknown, Code: code, Message: carrier.Sanitise(message)}
}

// VoidNotOffered refuses every void, for a carrier that is configured without.
func VoidNotOffered() carrier.VoidResult {
	return carrier.VoidResult{State: carrier.VoidRefused, Code: carrier.CodeVoidNotOffered, Message: "this carrier voids no labels"}
}

// VoidOfNoLabel refuses what cannot be a label of the carrier, before it is put into an address. The
// noun, with its article, is what the carrier knows labels by.
func VoidOfNoLabel(noun string) carrier.VoidResult {
	return carrier.VoidResult{State: carrier.VoidRefused, Code: "not_a_label_id", Message: "not " + noun + " of this carrier"}
}

// VoidOfTestLabel is the result of a void that a sandbox cannot perform, because it has not kept the label. A test label
// costs nothing, so nobody needs to follow it up.
func VoidOfTestLabel() carrier.VoidResult {
	return carrier.VoidResult{State: carrier.Voided, Code: "test_label", Message: "the sandbox cannot void its labels, and this one cost nothing"}
}
