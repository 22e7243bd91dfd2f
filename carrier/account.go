package carrier

import (
	"context"
	"time"
)

// AccountFault is a refusal that applies to every request of an account, whatever the order.
// The zero value means that there is none.
type AccountFault string

// The account faults.
const (
	// Throttled means that the account has exceeded a rate limit or quota.
	Throttled AccountFault = "throttled"

	// OutOfFunds means that the account's balance or payment method cannot cover a purchase.
	OutOfFunds AccountFault = "out_of_funds"

	// BadCredentials means that the secret is invalid, or that the account is suspended, not
	// enrolled or not authorised.
	BadCredentials AccountFault = "bad_credentials"
)

// AccountError is wrapped by the error of a lookup, probe or document request that the carrier
// refused because of the account.
type AccountError struct {
	Fault AccountFault

	// Code is the carrier's error code, if it sent one.
	Code string

	// RetryAfter is the delay that the carrier requested, or 0.
	RetryAfter time.Duration
}

func (e *AccountError) Error() string { return "carrier account is " + string(e.Fault) }

type requestLimiterKey struct{}

// WithRequestLimiter returns a context in which adapters call wait before each request to the
// carrier's API. If wait returns an error, the request is not sent.
func WithRequestLimiter(ctx context.Context, wait func(context.Context) error) context.Context {
	return context.WithValue(ctx, requestLimiterKey{}, wait)
}

// AwaitRequest blocks until the context's request limiter, if any, allows one more request.
func AwaitRequest(ctx context.Context) error {
	if wait, ok := ctx.Value(requestLimiterKey{}).(func(context.Context) error); ok {
		return wait(ctx)
	}
	return nil
}

// Sandboxer is a carrier that can tell a test account from a production account.
type Sandboxer interface {
	// Sandbox reports whether the account is in the carrier's test environment.
	Sandbox() bool
}

// SecretHolder is a carrier whose secret alone says which customer it is. That is not so if the account has a client id.
type SecretHolder interface {
	// SecretInUse returns the secret that requests are sent with. It changes if a file with a new secret is read.
	SecretInUse() string
}
