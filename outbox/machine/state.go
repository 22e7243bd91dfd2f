// Package machine is the state machine of a label intent. [Next] plans an attempt, and the Conclude
// functions interpret its outcome. They are pure: no database, clock or network.
//
// A purchase call is open from the moment it is recorded until its outcome is known. The invariant is
// that no call which could be charged separately starts while another is open. A call is closed only on
// proof, or at a risk that is accepted by an operator, its caller ([ConcludeReplaced]) or its account ([ShipAnyway]).
package machine

import (
	"slices"
	"time"

	"waybill/carrier"
)

// State is the state of an intent.
type State string

// The states. Purchased, Rejected and Failed are final.
const (
	Pending   State = "pending"
	Purchased State = "purchased"
	Rejected  State = "rejected"
	Failed    State = "failed"
	InDoubt   State = "in_doubt"
)

// Final reports whether the state can no longer change.
func (s State) Final() bool { return s == Purchased || s == Rejected || s == Failed }

// Settler says what resolves an intent in doubt.
type Settler string

// An intent in doubt is resolved by a job's lookups or searches, or by manual review or an invoice.
const (
	SettledByLookup Settler = "lookup"
	SettledByPerson Settler = "person"
)

// EndReason says why an intent ended without a label for the caller.
type EndReason string

// The end reasons. EndUnavailable and EndGivenUp go with Failed, the others with Rejected.
const (
	EndRefused       EndReason = "refused"
	EndOverPrice     EndReason = "over_price"
	EndPaidButFailed EndReason = "paid_but_failed"
	EndCancelled     EndReason = "cancelled"
	EndExpired       EndReason = "expired"
	EndSuperseded    EndReason = "superseded"
	EndUnavailable   EndReason = "unavailable"
	EndGivenUp       EndReason = "given_up"
)

// ResponseLost is why a label is discarded while its intent goes on: a search found it, but the carrier
// cannot print it again.
const ResponseLost EndReason = "response_lost"

// Reason says why a step was planned or an attempt ended. It appears in the timeline and the log.
type Reason string

// The reasons.
const (
	NothingOpen          Reason = "nothing_open"
	SoldMeanwhile        Reason = "sold_meanwhile"
	SameKeyRepeat        Reason = "same_key_repeat"
	QuietPeriodOver      Reason = "quiet_period_over"
	LookUpFirst          Reason = "look_up_first"
	LookUpLater          Reason = "look_up_later"
	NothingToAsk         Reason = "nothing_to_ask"
	AnotherAccount       Reason = "another_account"
	BoughtAtOnce         Reason = "bought_at_once"
	FoundByLookup        Reason = "found_by_lookup"
	RefusedPermanently   Reason = "refused_for_good"
	RefusedAfterOpen     Reason = "refused_after_an_unknown"
	ProvedNotBought      Reason = "proved_not_bought"
	AskedToWait          Reason = "asked_to_wait"
	AttemptsSpent        Reason = "attempts_spent"
	OutcomeUnknown       Reason = "outcome_unknown"
	BoughtOtherwise      Reason = "bought_otherwise_than_ordered"
	KeyMismatch          Reason = "key_names_another_order"
	FailureReplayed      Reason = "failure_stays_with_the_key"
	LookupFailed         Reason = "lookup_failed"
	LookupFoundNone      Reason = "lookup_found_none"
	LookupFoundOther     Reason = "lookup_found_another_shipment"
	LookupFoundVoided    Reason = "lookup_found_only_voided"
	LookupFoundSeveral   Reason = "lookup_found_several"
	LookupOverPrice      Reason = "lookup_found_over_price"
	NotBegun             Reason = "not_begun"
	SoldBefore           Reason = "sold_before"
	LostWithRestore      Reason = "lost_with_restore"
	AccountHeld          Reason = "account_held"
	RefusedRepeatedly    Reason = "refused_repeatedly"
	ChargeableCallsSpent Reason = "chargeable_calls_spent"
	Withdrawn            Reason = "withdrawn"
	FailedOver           Reason = "failed_over"
	ChoicesRanked        Reason = "choices_ranked"
	LookupInconclusive   Reason = "lookup_inconclusive"
)

// The reasons of a search.
const (
	SearchFirst           Reason = "search_first"
	SearchFoundNone       Reason = "search_found_none"
	SearchFoundLabel      Reason = "search_found_label"
	SearchRefused         Reason = "search_refused"
	SearchesSpent         Reason = "searches_spent"
	CancellingLostLabel   Reason = "cancelling_lost_label"
	LostLabelCancelled    Reason = "lost_label_cancelled"
	LostLabelNotCancelled Reason = "lost_label_not_cancelled"
)

// Progress is everything about an intent that decisions depend on. Times are the database's.
type Progress struct {
	State State
	Now   time.Time

	// Calls counts all recorded purchase calls. OpenCalls have an unknown outcome, Deferrals were
	// postponed by the carrier or met an outage, and Unbegun were never sent.
	Calls, OpenCalls, Deferrals, Unbegun int

	// WrittenOff counts how often open calls were closed because lookups found nothing. Each time may
	// hide a charge if the lookup is not as reliable as configured.
	WrittenOff int

	// Unreadable is true if the carrier has answered a call with a response that may mean a sale, but could not be used.
	Unreadable bool

	// Streak is the latest response and how often it came in a row.
	Streak Streak

	EmptyLookups, FailedLookups int

	// Account received the open calls, and WithKey is true if they all carried the carrier key.
	Account string
	WithKey bool

	FirstCalledAt, LastLookupAt time.Time

	// LastCallUntil is the last moment at which a call can have been in flight.
	LastCallUntil time.Time

	// NotBefore is the end of the carrier's Retry-After.
	NotBefore time.Time

	// Sold is true if a label arrived too late to be stored and no operator has dismissed it.
	Sold bool

	// Dismissed lists, by [LabelKey], the labels that were known when an operator ordered another call,
	// and those that were discarded after a search.
	Dismissed []string

	// OtherRecipients lists the tracking numbers of the labels that the carrier has shown to be another recipient's.
	OtherRecipients []string

	// Cancelled and BuyBy withdraw the order: no new purchase starts. BuyBy may be zero.
	Cancelled bool
	BuyBy     time.Time

	// Restored is true while the latest open call is one that a restore may have lost. Elsewhere is true
	// if that call may also have gone to another account, which has not been ruled out.
	Restored, Elsewhere bool

	// The lost call may have gone to an account that the order no longer names, such as an earlier default.
	// Locating is true while those accounts are asked, and Located if one of them has the label.
	Locating, Located bool

	// Unasked is true if a restore may have lost a purchase although no call is assumed. The carriers are then asked before
	// the next new call, or before the order is withdrawn. QuestionThrottles counts the questions that its account has throttled.
	Unasked           bool
	QuestionThrottles int

	// Unproved is true if the open call may have been sent with other credentials, and the account has not shown since
	// that it is the same customer. Neither a miss nor the carrier key then says anything about that call.
	Unproved bool

	// Superseded withdraws the order, because its parcel has a later version. Undecided holds its
	// purchases until that is known and the earlier versions have finished. Both occur only after a restore.
	Superseded, Undecided bool

	// HasFallback is true if another of the order's choices is eligible.
	// Unranked is true until choices that are to be tried cheapest first have been quoted.
	HasFallback, Unranked bool

	// HasChoices is true if the order lists alternatives, eligible or not.
	HasChoices bool

	// Held is true while the account allows lookups but no purchases.
	Held bool

	// CanVoid is true if the carrier can void labels.
	CanVoid bool

	// Struck is true if the order has already given the current choice a strike.
	Struck bool

	// Blame is known only once a call has failed. waits is true if that failure uses no attempt.
	Blame Blame
	waits bool
}

// Streak counts identical consecutive responses.
type Streak struct {
	Response string
	Count    int
}

func (s Streak) add(response string) Streak {
	if s.Response != response {
		return Streak{response, 1}
	}
	return Streak{response, s.Count + 1}
}

// LabelKey identifies a label among those of one intent. It includes the tracking number because some
// carriers use the shipment's id for every label made from it.
func LabelKey(l carrier.Label) string { return l.ID + " " + l.TrackingNo }

// IsDismissed reports whether an operator has already dealt with the label.
func (p Progress) IsDismissed(l carrier.Label) bool { return slices.Contains(p.Dismissed, LabelKey(l)) }

// Spent is the number of calls at the current choice that count against [Policy.MaxCalls].
func (p Progress) Spent() int { return p.Calls - p.Deferrals - p.Unbegun }

// withdrawal returns why no new purchase may start, or "".
func (p Progress) withdrawal() EndReason {
	switch {
	case p.Cancelled:
		return EndCancelled
	case !p.BuyBy.IsZero() && !p.Now.Before(p.BuyBy):
		return EndExpired
	case p.Superseded:
		return EndSuperseded
	default:
		return ""
	}
}
