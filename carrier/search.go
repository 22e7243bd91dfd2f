package carrier

import (
	"context"
	"errors"
)

// ErrSearchRefused is wrapped by the error of a search that cannot work until someone repairs the account's credentials
// or permissions.
var ErrSearchRefused = errors.New("the carrier does not allow this account to search")

// ErrSearchThrottled is wrapped by the error of a search that has met a rate limit which does not apply to purchases.
var ErrSearchThrottled = errors.New("the carrier limits this account's searches")

// ErrRecipientUnknown is wrapped by the error of a lookup or a search that has found a label, but could not yet read its recipient.
var ErrRecipientUnknown = errors.New("a label was found, but its recipient could not be read")

// Searcher is a carrier that can show that a lost purchase was sold, but never that it was not.
type Searcher interface {
	Carrier

	// Search returns the labels that the carrier shows under the query's reference. An empty result
	// proves nothing. It buys nothing and is safe to repeat.
	//
	// Each label has the query's reference and an unknown price. A cancelled label has Voided set, and
	// no ID if the carrier does not name it. Without [Capabilities.Search] the error is [ErrNoLookup].
	Search(ctx context.Context, q Query) ([]Label, error)
}

// Search says what can be done with a label that a [Searcher] has found.
type Search struct {
	// Reprints is true if the carrier can print the label again, so that it can be delivered.
	Reprints bool

	// Replace is true if the account allows a label that cannot be printed again to be cancelled and
	// bought anew.
	Replace bool
}
