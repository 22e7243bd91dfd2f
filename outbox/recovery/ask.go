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

// The results of a check.
const (
	foundNone   = "none"
	foundLive   = "live"
	foundVoided = "voided"
	unknown     = "unknown"
)

// Answer is what one account has shown for a reference.
type Answer struct {
	carrier, account   string
	result, trackingNo string

	// voided lists the void labels, also if there is a live one.
	voided []carrier.Label
}

// Found reports whether the account has the label, live or void.
func (a Answer) Found() bool { return a.result == foundLive || a.result == foundVoided }

// sought describes the label that a check asks for.
type sought struct {
	query carrier.Query

	// own is true if it is the label of the check's own intent, whose shipment is then in the query.
	own bool

	// awaited is true if an unfinished intent waits for the result.
	awaited bool

	// reach is how many parcels a label needs to share one with the intent.
	reach int
}

// Ask asks an account for the label of an unfinished order, as a check does. It passes the error of a lookup to observe.
func Ask(ctx context.Context, account carrier.Carrier, q carrier.Query, observe func(context.Context, error)) (Answer, error) {
	return sought{query: q, own: true, awaited: true}.ask(ctx, account, observe)
}

func (s sought) ask(ctx context.Context, account carrier.Carrier, observe func(context.Context, error)) (_ Answer, err error) {
	answer := Answer{carrier: account.Name(), account: account.Account(), result: foundNone}
	var found []carrier.Label
	if Searches(account) { // Searching is authorised and rationed separately from buying, so its errors say nothing about the account.
		answer.result = unknown
		found, err = s.search(ctx, account)
	} else {
		found, err = account.Find(ctx, s.query)
		observe(ctx, err)
	}
	if s.own && s.awaited && errors.Is(err, carrier.ErrRecipientUnknown) { // The purchase path compares the recipient before it takes the label.
		found, err = []carrier.Label{{Reference: s.query.Reference}}, nil
	}
	if err != nil {
		return Answer{result: unknown}, err
	}
	for _, l := range found {
		switch {
		case l.Reference != s.query.Reference, max(1, len(l.Pieces)) < s.reach, s.own && carrier.OtherRecipient(l, s.query.Shipment):
		case !l.Voided:
			answer.result, answer.trackingNo = foundLive, carrier.Sanitise(l.TrackingNo)
		case answer.result != foundLive:
			answer.result, answer.trackingNo = foundVoided, carrier.Sanitise(l.TrackingNo)
			fallthrough
		default:
			answer.voided = append(answer.voided, l)
		}
	}
	return answer, nil
}

func (s sought) search(ctx context.Context, account carrier.Carrier) ([]carrier.Label, error) {
	searcher, ok := account.(carrier.Searcher)
	if !ok || !s.own {
		return nil, nil
	}
	found, err := searcher.Search(ctx, s.query)
	switch {
	case err != nil && !errors.Is(err, carrier.ErrInconclusive):
		return nil, err
	case !s.awaited: // Tracking data may not show a void yet, so a stored label counts as live only if the carrier has printed it again.
		return slices.DeleteFunc(slices.Clone(found), func(l carrier.Label) bool { return !l.Voided && len(l.Document.Content) == 0 }), nil
	case err != nil && len(found) == 0: // The carrier has a label that it no longer shows, as USPS does after its mailing date.
		return []carrier.Label{{Reference: s.query.Reference}}, nil
	default:
		return found, nil
	}
}
