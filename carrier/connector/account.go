// Package connector describes the accounts of kind http, which learn what they offer from a web service while Waybill
// runs. proto/connector/v1/openapi.yaml specifies the protocol, and carrier/internal/protocol implements it.
package connector

import (
	"context"

	"waybill/carrier"
	"waybill/carrier/carrierkind"
)

// Account is a carrier account behind a connector. It implements every optional interface of package carrier that the
// protocol has, so use [Offers] to learn which of them work.
type Account interface {
	carrier.Carrier

	// Declared returns the declaration in use, or nil if there is none yet. It must not be modified.
	Declared() *Declaration

	// Refresh requests the connector's declaration and starts to use it. After an error, the previous one stays in use.
	Refresh(ctx context.Context) (*Declaration, error)

	// Adopt starts to use a declaration that was received earlier, or by another process.
	Adopt(d *Declaration)

	// Bind ties the account to the environment that is recorded for its id. A declaration of the other environment is then a
	// mismatch. So is any declaration while the environment is empty, which means that it has not been recorded yet.
	Bind(recorded carrierkind.Environment)

	// Mismatch returns an error if the account's configuration or id relies on something that the declaration in use does not
	// promise. The account then buys nothing.
	Mismatch() error

	// AsDeclared returns the account with the key, lookup and void that its declaration promises, whatever its configured
	// class. It is for testing those promises, and requires a declaration.
	AsDeclared() Account
}

// CodeKeyInUse is the code of a purchase that a keyed connector did not process, because an earlier request with its key is
// still in flight. Its outcome is unknown.
const CodeKeyInUse = "key_in_use"

// Operation is an optional part of the protocol.
type Operation string

// The operations.
const (
	Lookup    Operation = "lookup"
	Void      Operation = "void"
	Rates     Operation = "rates"
	Documents Operation = "documents"
	Manifests Operation = "manifests"
	Tracking  Operation = "tracking"
)

// Offers returns false if c is behind a connector that does not declare the operation, and true for any other account.
func Offers(c carrier.Carrier, op Operation) bool {
	account, ok := c.(Account)
	return !ok || account.Declared().Offers(op)
}

// Undeclared reports whether c is behind a connector whose declaration has never been received.
func Undeclared(c carrier.Carrier) bool {
	account, ok := c.(Account)
	return ok && account.Declared() == nil
}

// Manifester returns c if it takes manifests.
func Manifester(c carrier.Carrier) (carrier.Manifester, bool) {
	m, ok := c.(carrier.Manifester)
	return m, ok && Offers(c, Manifests)
}

type repeatKey struct{}

// WithRepeat marks a purchase whose order has an open call. The mark is not part of [carrier.Purchase], because that is the
// same on every attempt.
func WithRepeat(ctx context.Context) context.Context {
	return context.WithValue(ctx, repeatKey{}, true)
}

// IsRepeat reports whether the context comes from [WithRepeat].
func IsRepeat(ctx context.Context) bool { return ctx.Value(repeatKey{}) != nil }
