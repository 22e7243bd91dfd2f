package carrierhttp

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	"waybill/carrier"
)

// Probe makes a free GET request and requires status 200.
func (c *Client) Probe(ctx context.Context, query url.Values, segments ...string) error {
	answer, err := c.Get(ctx, query, segments...)
	switch {
	case err != nil:
		return fmt.Errorf("asking the carrier: %w", err)
	case answer.Status != http.StatusOK:
		return answer.ProbeError()
	}
	return nil
}

const checkCredentials = "Check the credentials, and whether they are for the sandbox or for production"

var remedies = map[int]string{
	http.StatusUnauthorized:    checkCredentials,
	http.StatusPaymentRequired: "Check the account's balance and payment method",
	http.StatusForbidden:       "Check that the account and its credentials are active, and may use this API",
}

// ProbeError is [Answer.Explain] with the fault and the remedy that the status implies.
func (a Answer) ProbeError() error { return a.Explain(a.Fault(), remedies[a.Status]) }

// Explain describes a refusal with the carrier's reason and a remedy. The request must not be about a shipment, because
// no address is redacted. The error wraps a [*carrier.AccountError] unless fault is empty.
func (a Answer) Explain(fault carrier.AccountFault, remedy string) error {
	var cause error = statusError(a.Status)
	text := join(join(cause.Error(), ": ", a.AccountReason()), ". ", remedy)
	if fault != "" {
		code := errorCode.FindString(firstString(a.TrackingBody(), codePaths...))
		cause = &carrier.AccountError{Fault: fault, Code: cmp.Or(code, a.Code()), RetryAfter: a.RetryAfter()}
	}
	return &explainedError{text, cause}
}

var (
	// codePaths locate an error's code, with the most specific first.
	codePaths = []string{
		"error.errors.0.code", "error.errors.0.title", "error.code", "errors.0.code", "errors.0.error_code", "response.errors.0.code", "code", "error",
	}
	errorCode = regexp.MustCompile(`^[\w.-]{4,64}$`) // USPS's three-digit codes only repeat the status.
	longWord  = regexp.MustCompile(`[\w.+/=%@*-]{4,}[\w=]`)
)

// maxAccountReason is a number of characters that leaves room for a remedy in a message of 300 bytes.
const maxAccountReason = 135

// AccountReason returns the carrier's reason for refusing an account. It hides words that could be an account number,
// an email address or part of a secret, because the reason is logged and shown to callers.
func (a Answer) AccountReason() string {
	reason := longWord.ReplaceAllStringFunc(a.Reason(carrier.Shipment{}), func(word string) string {
		if strings.ContainsAny(word, "0123456789@") {
			return redacted
		}
		return word
	})
	return fmt.Sprintf("%.*s", maxAccountReason, reason)
}

// explainedError replaces the text of its cause.
type explainedError struct {
	text  string
	cause error
}

func (e *explainedError) Error() string { return e.text }
func (e *explainedError) Unwrap() error { return e.cause }
