package machine

import (
	"errors"
	"slices"
	"time"

	"waybill/carrier"
)

// searchSchedule lists when a search is repeated, counted from the first. Carriers do not state how
// long a new label takes to appear, so the intervals grow until a day has passed.
var searchSchedule = []time.Duration{
	2 * time.Second, 10 * time.Second, 30 * time.Second, 2 * time.Minute, 10 * time.Minute,
	30 * time.Minute, 2 * time.Hour, 6 * time.Hour, 24 * time.Hour,
}

// locatingRecheck is the longest interval between searches while other accounts are being asked.
const locatingRecheck = 30 * time.Second

// Search is everything about the search for an open call that decisions depend on.
type Search struct {
	// Elapsed is the time since the search began, without the time in which a step was due but could not be taken.
	// Downtime and queues therefore use up none of the schedule.
	Elapsed time.Duration

	// SettledBy is SettledByPerson once manual review has been requested.
	SettledBy Settler

	OpenCalls             int
	Cancelled, Unreadable bool
	HasFallback           bool

	// ShipAnyway is the account's setting. Affordable is true if its daily limit covers this call, and Risked counts the
	// intent's calls that were shipped anyway before. RiskedHere counts those that anyone has risked at this account.
	ShipAnyway         ShipAnyway
	Affordable         bool
	Risked, RiskedHere int

	// Restored is true if the intent's history may be incomplete, because the database was restored.
	// A label that is found may then be on a parcel already.
	Restored bool

	// Locating is true while a recovery asks other accounts for the intent's label, and Located once one of them has it.
	// SoldTwice is true if two accounts have one.
	Locating, Located, SoldTwice bool

	// Lost counts the intent's labels that were discarded after a search.
	Lost int

	// Seen lists the tracking numbers that responses have shown, and Dismissed the labels, by
	// [LabelKey], that have been dealt with. The two do not overlap.
	Seen, Dismissed []string

	// OtherRecipients is as in [Progress]. Seen leaves these labels out.
	OtherRecipients []string
}

// SearchConclusion is the change that one step of a search makes.
type SearchConclusion struct {
	Conclusion

	// Again is the delay before the next step. Zero ends the search.
	Again time.Duration

	// Matched is true if a live label was found, which outdates any verdict that is being prepared.
	Matched bool
}

// Live returns the labels of a search that are not cancelled, dismissed or another recipient's.
func (s Search) Live(ship carrier.Shipment, found []carrier.Label) []carrier.Label {
	own, _ := splitByRecipient(ship, s.OtherRecipients, found)
	return slices.DeleteFunc(own, func(l carrier.Label) bool { return l.Voided || s.dismissed(l) })
}

func (s Search) dismissed(l carrier.Label) bool { return slices.Contains(s.Dismissed, LabelKey(l)) }

// ConcludeSearch interprets the result of a search. No result closes the open call without a label, unless the
// account ships anyway.
func ConcludeSearch(
	s Search, ship carrier.Shipment, ref string, found []carrier.Label, err error, caps carrier.Search, policy Policy,
) SearchConclusion {
	live := s.Live(ship, found)
	found, others := splitByRecipient(ship, s.OtherRecipients, slices.DeleteFunc(slices.Clone(found), s.dismissed))
	if len(live) == 0 && len(others) > 0 && !errors.Is(err, carrier.ErrInconclusive) { // The order's own label may still appear.
		c := s.concludeMiss(policy, others[0])
		c.Evidence = slices.Insert(c.Evidence, 1, others[1:]...)
		return c
	}
	if len(live) == 0 {
		miss := Evidence{Kind: "find", Outcome: "none", Reason: SearchFoundNone}
		if i := slices.IndexFunc(found, func(l carrier.Label) bool { return l.Voided }); i >= 0 {
			miss.Outcome, miss.Reason, miss.Label = "found_void", LookupFoundVoided, &found[i]
		} else if err != nil {
			miss.Outcome, miss.Reason, miss.Message = "failed", LookupFailed, err.Error()
		}
		if errors.Is(err, carrier.ErrSearchRefused) {
			miss.Reason = SearchRefused
		}
		if errors.Is(err, carrier.ErrInconclusive) { // A label exists, but another search would not deliver it either.
			c := s.end(LookupInconclusive)
			c.Evidence = append(others, miss)
			return c.noted("review")
		}
		return s.concludeMiss(policy, miss)
	}
	label := &live[0]
	var c SearchConclusion
	switch {
	case s.ambiguous(live):
		c = s.end(LookupFoundSeveral)
	case !matches(ship, ref, label):
		c = s.end(LookupFoundOther)
	case errors.Is(err, carrier.ErrInconclusive), caps.Reprints && !s.Cancelled && !HasAllPieces(label, ship.PieceCount()):
		c = s.end(SearchFoundLabel)
	case caps.Reprints || s.Cancelled: // A cancelled order's label is discarded and voided.
		c.Conclusion = Conclusion{State: Purchased, Label: label, LearnedBy: LearnedByLookup, Closes: 1, Reason: FoundByLookup}
	case !s.mayReplace(caps, policy):
		c = s.end(SearchFoundLabel)
	default:
		c = s.wait(CancellingLostLabel, minCancelPoll, policy)
		c.Label, c.LearnedBy, c.LostNo = label, LearnedByLookup, s.Lost+1
	}
	c.Evidence = others
	for i := range live {
		c.Evidence = append(c.Evidence, Evidence{Kind: "find", Outcome: "found", Reason: c.Reason, Label: &live[i]})
	}
	c.Matched = true
	return c
}

// ambiguous reports whether the order has another label that competes with the first match. The label of a risked call does
// not, because it was never delivered and its pursuit voids it. After a restore, any of them may be on the parcel.
func (s Search) ambiguous(live []carrier.Label) bool {
	expected := 1 + s.RiskedHere
	if s.Restored {
		expected = 1
	}
	return len(live) > expected || s.SoldTwice || slices.ContainsFunc(s.Seen, func(no string) bool { return no != live[0].TrackingNo })
}

// mayReplace reports whether a match that cannot be printed again may be cancelled and bought anew.
func (s Search) mayReplace(caps carrier.Search, policy Policy) bool {
	allowed := caps.Replace || s.ShipAnyway.DailyLimitCents > 0
	return allowed && !s.Restored && s.OpenCalls <= 1 && s.Lost+s.Risked+1 < policy.chargeableCalls(s.Unreadable)
}

// ConcludeTaken replaces a conclusion whose label is already stored for another intent.
func (s Search) ConcludeTaken(l *carrier.Label) SearchConclusion {
	c := s.end(LookupFoundOther)
	c.Evidence = []Evidence{{Kind: "find", Outcome: "found", Reason: c.Reason, Label: l}}
	return c
}

// ConcludeUnsearchable ends a search at an account that no longer offers one.
func (s Search) ConcludeUnsearchable() SearchConclusion { return s.end(NothingToAsk).noted("review") }

// Cancellation is the progress of a lost label's void.
type Cancellation int

// A cancellation fails if the carrier refuses it or never confirms it.
const (
	CancellationPending Cancellation = iota
	CancellationConfirmed
	CancellationFailed
)

// The void of a lost label is checked at intervals that grow from the first of these to the second.
const (
	minCancelPoll = 500 * time.Millisecond
	maxCancelPoll = time.Minute
)

// ConcludeCancellation decides about an intent whose lost label has been void-requested for the given
// time. Only the carrier's confirmation closes the call, and so allows a replacement.
func (s Search) ConcludeCancellation(state Cancellation, waited time.Duration, policy Policy) SearchConclusion {
	switch {
	case s.Restored: // The replacement may have been bought after the backup.
		return s.end(LostWithRestore).noted("review")
	case state == CancellationConfirmed:
		c := SearchConclusion{Conclusion: Conclusion{State: Pending, Reason: LostLabelCancelled, Closes: 1, Renew: true}}
		return c.noted("replace")
	case state == CancellationFailed:
		return s.end(LostLabelNotCancelled).noted("review")
	default:
		return s.wait(CancellingLostLabel, min(max(waited/10, minCancelPoll), maxCancelPoll), policy)
	}
}

// concludeMiss decides after a search that has found no live label, or has failed.
func (s Search) concludeMiss(policy Policy, miss Evidence) SearchConclusion {
	switch {
	case s.Located: // A purchase job takes the assumed call to that account.
		c := SearchConclusion{Conclusion: lookAgain(LookElsewhere, 0)}
		c.Evidence = []Evidence{miss}
		return c
	case s.Locating && s.SettledBy != SettledByPerson: // A person could not tell yet whether another account has the label.
		policy.ReviewAfter = s.Elapsed + locatingRecheck
	case miss.Reason == SearchRefused: // Unlike an outage, this would also keep a pursuit from ever finding the first label.
	case miss.Reason == OtherRecipient: // A person must first rule out that the label is the order's own.
	case s.RiskDue(policy) && s.Affordable:
		return s.shipAnyway(miss)
	case s.RiskDue(policy):
		policy.ReviewAfter, miss.Reason = 0, RiskLimitReached
	case s.mayRisk(policy):
		policy.ReviewAfter = s.ShipAnyway.After // Nobody is asked before the account's own wait is over.
	}
	return s.searchAgain(policy, miss)
}

// searchAgain records a search without a match and plans the next.
func (s Search) searchAgain(policy Policy, result Evidence) SearchConclusion {
	i := slices.IndexFunc(searchSchedule, func(at time.Duration) bool { return at > s.Elapsed })
	if i < 0 {
		c := s.end(SearchesSpent)
		if result.Reason == OtherRecipient {
			c.Reason = OtherRecipient
		}
		c.Evidence = []Evidence{result}
		return c.noted("review")
	}
	c := s.wait(result.Reason, searchSchedule[i]-s.Elapsed, policy)
	c.Evidence = []Evidence{result}
	return c
}

// wait keeps the intent in doubt until the next step, and requests manual review when that is due.
func (s Search) wait(reason Reason, delay time.Duration, policy Policy) SearchConclusion {
	c := s.end(reason)
	c.Again = delay
	if left := policy.ReviewAfter - s.Elapsed; left > 0 && s.SettledBy != SettledByPerson {
		c.SettledBy, c.Again = SettledByLookup, min(delay, left)
	}
	return c
}

// end stops the search and leaves the intent in manual review.
func (s Search) end(reason Reason) SearchConclusion {
	c := SearchConclusion{Conclusion: review(reason)}
	c.Announced = s.SettledBy == SettledByPerson
	return c
}

func (c SearchConclusion) noted(outcome string) SearchConclusion {
	c.Conclusion = c.note(outcome)
	return c
}
