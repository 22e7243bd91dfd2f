package recovery

import (
	"context"
	"errors"
	"slices"

	"waybill/carrier"
)

// Searches reports whether checks use an account's search, because it has no lookup by reference.
func Searches(c carrier.Carrier) bool {
	_, ok := c.(carrier.Searcher)
	caps := c.Capabilities()
	return ok && caps.Search != nil && (caps.Lookup == nil || caps.Lookup.ByKey)
}

// SearchesByReference reports whether a search is the way to learn that one of the account's labels is void. An account
// with lookups by key is not asked, because its search is a reprint, of which a label has only a few.
func SearchesByReference(c carrier.Carrier) bool {
	return Searches(c) && c.Capabilities().Lookup == nil
}

// search returns the request with which the check searches an account.
func (c *openCheck) search(account carrier.Carrier) func(context.Context, carrier.Query) ([]carrier.Label, error) {
	return func(ctx context.Context, q carrier.Query) ([]carrier.Label, error) {
		searcher, ok := account.(carrier.Searcher)
		if !ok || !c.own {
			return nil, nil
		}
		found, err := searcher.Search(ctx, q)
		if err != nil && !errors.Is(err, carrier.ErrInconclusive) {
			return nil, err
		}
		if c.awaited {
			if err != nil && len(found) == 0 { // The carrier has a label that it no longer shows, as USPS does after its mailing date.
				found = []carrier.Label{{Reference: q.Reference}}
			}
			return found, nil
		}
		// Tracking data may not show a void yet, so a stored label counts as live only if the carrier has printed it again.
		return slices.DeleteFunc(slices.Clone(found), func(l carrier.Label) bool { return !l.Voided && len(l.Document.Content) == 0 }), nil
	}
}
