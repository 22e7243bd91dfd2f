package carrierhttp

import (
	"cmp"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"regexp"
	"slices"
	"strconv"

	"waybill/carrier"
)

// Codes for a successful response whose label is not the one ordered.
const (
	CodeNoTracking     = "no_tracking"
	CodeWrongShipment  = "wrong_shipment"
	CodeWrongReference = "wrong_reference"
	CodeWrongCurrency  = "wrong_currency"
	CodeWrongService   = "wrong_service"
	CodeWrongWeight    = "wrong_weight"
)

// CompareLabel returns a code and a message if a label is incomplete, or has the wrong currency, service or price.
func CompareLabel(l carrier.Label, s carrier.Shipment, currency string) (code, message string) {
	limit := s.MaxCostCents
	piecesCode, piecesMessage := ComparePieces(l, s)
	switch {
	case l.TrackingNo == "":
		return CodeNoTracking, "the label has no tracking number"
	case piecesCode != "":
		return piecesCode, piecesMessage
	case l.Cost.Currency != currency:
		return CodeWrongCurrency, "the price is not in the account's currency"
	case l.Service != s.Service:
		return CodeWrongService, WrongService(l.Service, s.Service)
	case limit != nil && l.Cost.Cents > *limit:
		return carrier.CodeOverPrice, "bought above the price limit"
	}
	return "", ""
}

// WrongService is the message of [CodeWrongService]. The sold service must have been validated as a code.
func WrongService(sold, ordered string) string {
	switch sold {
	case "":
		return "the response has no readable service, so the label may not be for " + ordered
	case ordered:
		return "the label is of another carrier, or of another account with it"
	}
	return "the label is for another service: " + sold + " instead of " + ordered
}

// Fault returns the account fault that the status code implies, if any.
func (a Answer) Fault() carrier.AccountFault {
	switch {
	case a.Status == http.StatusUnauthorized && !a.StaleToken, a.Status == http.StatusForbidden:
		return carrier.BadCredentials
	case a.Status == http.StatusPaymentRequired:
		return carrier.OutOfFunds
	case a.Status == http.StatusTooManyRequests:
		return carrier.Throttled
	}
	return ""
}

// Code stands in for the error code of a response that has none.
func (a Answer) Code() string { return "http_" + strconv.Itoa(a.Status) }

// Err describes an unexpected status. It wraps a [*carrier.AccountError] if the status implies one.
func (a Answer) Err() error {
	if fault := a.Fault(); fault != "" {
		return fmt.Errorf("the carrier responded with status %d: %w", a.Status,
			&carrier.AccountError{Fault: fault, Code: a.Code(), RetryAfter: a.RetryAfter()})
	}
	return statusError(a.Status)
}

// statusError is an unexpected status that says nothing about the account.
type statusError int

func (e statusError) Error() string {
	return fmt.Sprintf("the carrier responded with status %d", int(e))
}

// HTTPStatus lets a probe tell a refused request from an outage.
func (e statusError) HTTPStatus() int { return int(e) }

// Refusal adds the account fault that the status implies to a result that proves nothing was bought.
func (a Answer) Refusal(r carrier.Result) carrier.Result {
	if r.Outcome == carrier.NotBought {
		r.AccountFault = cmp.Or(r.AccountFault, a.Fault())
		r.AboutOrder = r.AboutOrder && r.AccountFault == ""
	}
	return r
}

// Conclude completes an adapter's classification of a purchase response. It sets the account fault,
// marks sandbox labels, and attaches an excerpt if the outcome is unknown because the response was
// not understood. The codes in understood are unknown outcomes that the adapter recognises.
func (a Answer) Conclude(r carrier.Result, s carrier.Shipment, sandbox bool, understood ...string) carrier.Result {
	if r.Label != nil && sandbox {
		r.Label.Test = true
	}
	recognised := slices.Contains(understood, r.Code) ||
		r.Code == carrier.CodeOverPrice || r.Code == carrier.CodePaidButFailed || r.Code == carrier.CodeKeyMismatch
	outage := !a.Whole || a.Status >= http.StatusInternalServerError || a.Status == http.StatusRequestTimeout ||
		a.Status >= http.StatusBadRequest && MentionsFailure(a.UnredactedReason(), s)
	if r.Outcome == carrier.Unknown && !recognised && !outage {
		mediaType, _, _ := mime.ParseMediaType(a.Header.Get("Content-Type"))
		r.Unreadable = &carrier.UnreadableResponse{
			Status: a.Status, ContentType: carrier.Sanitise(mediaType), Excerpt: Excerpt(a.Body),
		}
	}
	return a.Refusal(r)
}

// Blocked is the result of a purchase that was not sent because an earlier step failed.
func Blocked(err error) carrier.Result {
	r := NotSent(err.Error())
	if cause, ok := errors.AsType[transportError](err); ok {
		r.TransportError = carrier.Sanitise(cause.Error())
	}
	if account, ok := errors.AsType[*carrier.AccountError](err); ok {
		r.Code, r.AccountFault, r.RetryAfter = cmp.Or(account.Code, r.Code), account.Fault, account.RetryAfter
	}
	return r
}

// VoidFailed is the result of a void that got no response.
func VoidFailed(err error) carrier.VoidResult {
	blocked, r := Blocked(err), VoidUnknown(CodeNoAnswer, err.Error())
	r.AccountFault, r.RetryAfter = blocked.AccountFault, blocked.RetryAfter
	return r
}

// Unencodable is the result of a purchase whose request cannot be written.
func Unencodable() carrier.Result {
	return carrier.Result{Outcome: carrier.Rejected, Code: CodeUnencodable, Message: "the shipment contains text that is not UTF-8"}
}

var fundsPattern = regexp.MustCompile(`(?i)\b(insufficient|not enough) (\w+ ){0,2}(funds?|balance|credits?)\b|\b(balance|credit) is (too low|insufficient|not enough|not sufficient)`)

// MentionsFunds reports whether a refusal's message blames the account's balance. Aggregators pass
// such refusals on under generic codes. It only decides between holding and rejecting an order.
// The message must be redacted first, so that an echoed address cannot hold an account.
func MentionsFunds(message string) bool { return fundsPattern.MatchString(message) }
