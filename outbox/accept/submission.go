package accept

import (
	"bytes"
	"encoding/json/v2"
	"fmt"
	"time"
	"uuid"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch/policy"
	"waybill/outbox/internal/failover"
	"waybill/outbox/internal/intent"
	"waybill/outbox/query"
	"waybill/outbox/recovery"
)

// Submission is an order that has been authenticated, validated and normalised.
type Submission struct {
	CallerID string

	// Key is the idempotency key. Each caller has its own keys.
	Key string

	// Fingerprint is SHA-256 over method, path and the canonical body.
	Fingerprint [32]byte

	// Equivalents recognises the other fingerprints under which the same order may have been stored. It may be nil.
	Equivalents Equivalents

	// RequestID names the HTTP request. It becomes the instance of a saved error response.
	RequestID string
	Parcel    query.Parcel
	Carrier   string

	// Real is false if the order asks for a test account. Otherwise a repeat does not get a test label in an installation that
	// sells real ones.
	Real bool

	// VoidPrevious voids the parcel's previous label once this one is bought, and never before.
	VoidPrevious bool

	// Shipment includes the configured defaults. The carrier gets it unchanged, even if the configuration changes.
	Shipment carrier.Shipment

	// Normalized lists the request fields that normalisation changed.
	Normalized query.FieldList

	// BuyBy is the time after which no new purchase starts. The zero value means no deadline.
	BuyBy time.Time

	// Fallbacks are further choices after Carrier and Shipment, or nil.
	Fallbacks *Fallbacks

	// Priority is the order's place among those that wait for its account.
	Priority query.Priority

	// Metadata is returned in reads and events until the order is erased. No carrier gets it.
	Metadata query.Metadata

	// FirstSentAt is when the caller first sent this order, or zero if it does not say. It is not part of the
	// fingerprint, but must be the same in every retry. During a recovery, it can show that the order is new.
	FirstSentAt time.Time

	// Cancelled stores the order as cancelled by its caller, even if its shop's order is stopped. The order is never bought, but
	// a recovery looks for its lost label and voids it.
	Cancelled bool
}

// Equivalents recognises the fingerprints of an order that can be spelled in several ways. It is asked only about a
// stored order whose fingerprint differs from the submission's.
type Equivalents interface {
	Includes(fingerprint []byte) bool
}

// hasFingerprint reports whether a stored fingerprint is that of this order.
func (s *Submission) hasFingerprint(stored []byte) bool {
	return bytes.Equal(stored, s.Fingerprint[:]) || s.Equivalents != nil && s.Equivalents.Includes(stored)
}

// forRecovery returns what decides whether a recovery concerns the order.
func (s *Submission) forRecovery() recovery.Order {
	return recovery.Order{CallerID: s.CallerID, Parcel: s.Parcel, FirstSentAt: s.FirstSentAt}
}

// Fallbacks are the choices that an order may use instead of its first. The outbox changes the choice only when the
// current one is proved not to have sold a label.
type Fallbacks struct {
	Choices []Choice

	// Cheapest sorts all choices, including the first, by quoted price before the first purchase.
	Cheapest bool

	// MaxTransitDays, if not 0, makes Cheapest prefer the choices whose quotes promise delivery within that many days.
	MaxTransitDays int

	// Unlisted is set only if the choices come from a method. It names the caller's other accounts, which the method may have
	// listed earlier. The order never buys there, but a recovery must rule them out.
	Unlisted []string
}

// Choice is a carrier account and the shipment, validated and normalised for it.
type Choice struct {
	Carrier  string           `json:"carrier"`
	Shipment carrier.Shipment `json:"shipment"`

	// Skip, if set, is the code of the reason why the order cannot use this choice, and SkipDetail explains it without personal
	// data. Only the timeline then records the choice, so no worker can send the order there.
	Skip       string `json:"skip,omitzero"`
	SkipDetail string `json:"skip_detail,omitzero"`
}

// split separates the choices that the order may use from those that it skips. f may be nil.
func (f *Fallbacks) split() (usable, skipped []Choice) {
	if f == nil {
		return nil, nil
	}
	for _, c := range f.Choices {
		if c.Skip == "" {
			usable = append(usable, c)
		} else {
			skipped = append(skipped, c)
		}
	}
	return usable, skipped
}

// order is a submission that is ready to be inserted.
type order struct {
	Submission

	// intentID is generated before the transaction, so that a retry after an unknown commit recognises its own rows.
	intentID uuid.UUID

	// request is the encoded shipment, and choices the encoded [failover.Choices] or "".
	request, choices string

	reference, traceParent string
	admitted               time.Time

	// rolledBack is true if the order is only checked, and so needs no job.
	rolledBack bool
}

func newOrder(s Submission, admitted time.Time) (order, error) {
	o := order{Submission: s, intentID: uuid.NewV7(), admitted: admitted}
	request, err := json.Marshal(s.Shipment, json.Deterministic(true))
	if alternatives, _ := s.Fallbacks.split(); err == nil && s.Fallbacks != nil && len(alternatives)+len(s.Fallbacks.Unlisted) > 0 {
		o.choices, err = encodeChoices(s, alternatives)
	}
	if err != nil {
		return order{}, fmt.Errorf("encoding the shipment of label intent %s: %w", o.intentID, err)
	}
	o.request = string(request)
	return o, nil
}

func encodeChoices(s Submission, alternatives []Choice) (string, error) {
	all := failover.Choices{
		Unranked: s.Fallbacks.Cheapest && len(alternatives) > 0, PayerChecked: s.Shipment.Billing != nil,
		MaxTransitDays: s.Fallbacks.MaxTransitDays, Unlisted: s.Fallbacks.Unlisted,
	}
	for _, c := range append([]Choice{{Carrier: s.Carrier, Shipment: s.Shipment}}, alternatives...) {
		request, err := json.Marshal(c.Shipment, json.Deterministic(true))
		if err != nil {
			return "", err
		}
		all.List = append(all.List, failover.Choice{Carrier: c.Carrier, Request: string(request)})
	}
	encoded, err := json.Marshal(all)
	return string(encoded), err
}

func (o *order) key() intent.Key { return intent.Key{Caller: o.CallerID, Name: o.Key} }

// class returns the dispatcher's class for the order's priority.
func (o *order) class() policy.Class {
	switch o.Priority {
	case query.PriorityHigh:
		return policy.High
	case query.PriorityLow:
		return policy.Low
	default:
		return policy.Normal
	}
}
