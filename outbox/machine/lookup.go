package machine

import (
	"errors"
	"time"

	"waybill/carrier"
)

// ConcludeLookup interprets the result of a lookup. Only the reason QuietPeriodOver allows another
// purchase under the same lease. LookElsewhere means that the account is ruled out, and the caller must
// choose the next.
func ConcludeLookup(
	before Progress, ship carrier.Shipment, ref string,
	found []carrier.Label, err error, lookup carrier.Lookup, policy Policy,
) Conclusion {
	own, others := splitByRecipient(ship, before.OtherRecipients, found)
	var c Conclusion
	switch {
	case err != nil:
		return concludeFailedLookup(before, err, lookup, policy)
	case len(own) > 0:
		c = concludeFound(before, ship, ref, own)
	case len(others) > 0:
		c = concludeLookupOfOthers(before, lookup, policy)
	default:
		return concludeEmptyLookup(before, lookup, policy)
	}
	c.Evidence = append(others, c.Evidence...)
	return c
}

// concludeFound interprets the labels of a lookup that are not another recipient's.
func concludeFound(before Progress, ship carrier.Shipment, ref string, found []carrier.Label) Conclusion {
	label, reason := choose(ship, ref, found)
	var rows []Evidence
	live := 0
	for i := range found {
		outcome := "found_void"
		if !found[i].Voided {
			outcome = "found"
			live++
		}
		rows = append(rows, Evidence{Kind: "find", Outcome: outcome, Reason: reason, Label: &found[i]})
	}
	c := review(reason)
	switch {
	case reason == FoundByLookup || reason == LookupFoundSeveral:
		c = Conclusion{State: Purchased, Label: label, LearnedBy: LearnedByLookup, Closes: 1, Reason: reason, Follow: Stop}
	case label != nil && live == 1:
		c = discard(before, label, reason, LearnedByLookup)
	case live == 0 && before.Restored:
		if adopted, ok := concludeVoided(before, ship, ref, found); ok {
			c = adopted
		}
	}
	c.Evidence = rows
	return c
}

func lookAgain(reason Reason, delay time.Duration) Conclusion {
	return Conclusion{State: InDoubt, SettledBy: SettledByLookup, Reason: reason, Follow: Later, Delay: delay}
}

// ConcludeLookupPostponed ends an attempt whose lookup could not be sent.
func ConcludeLookupPostponed() Conclusion { return lookAgain(LookUpLater, 0) }

// NextCallIsLast reports whether the intent would have no chargeable call left after one more unknown outcome.
// It counts an open call as written off.
func (p Progress) NextCallIsLast(policy Policy) bool {
	spent := p.WrittenOff + min(p.OpenCalls, 1)
	return spent > 0 && spent+1 >= policy.chargeableCalls(p.Unreadable)
}

func concludeFailedLookup(before Progress, err error, lookup carrier.Lookup, policy Policy) Conclusion {
	// The delay grows, so that the failed lookups last for hours even if the quiet period is short.
	spacing := policy.spacing(lookup)
	c := lookAgain(LookupFailed, max(spacing, min(spacing*time.Duration(before.FailedLookups/4), 20*time.Second)))
	if _, held := errors.AsType[*carrier.AccountError](err); held {
		c.Reason = AccountHeld
	} else if errors.Is(err, carrier.ErrInconclusive) {
		c = review(LookupInconclusive)
	} else if before.Unproved && before.FailedLookups+1 >= policy.MinLookups { // Another customer does not know the prepared shipment.
		c = review(SecretChanged)
	} else if before.FailedLookups+1 >= policy.MaxFailedLookups {
		c = review(LookupFailed)
		c.Announced = before.FailedLookups >= policy.MaxFailedLookups // The review was interrupted only for this lookup.
	}
	c.Evidence = []Evidence{{Kind: "find", Outcome: "failed", Reason: c.Reason, Message: err.Error()}}
	return c
}

func concludeEmptyLookup(before Progress, lookup carrier.Lookup, policy Policy) Conclusion {
	c := lookAgain(QuietPeriodOver, policy.spacing(lookup))
	switch {
	case !quietPeriodSeen(before, lookup, policy):
		c.Reason = LookupFoundNone
	case before.Unproved:
		c = review(SecretChanged)
	case before.Elsewhere:
		c.Reason = LookElsewhere
	case before.WrittenOff+1 >= policy.chargeableCalls(before.Unreadable):
		c = before.giveUp(ChargeableCallsSpent)
	case before.Spent() >= policy.MaxCalls && !before.HasFallback:
		c = before.giveUp(AttemptsSpent)
	}
	c.LookedUp = true
	c.Evidence = append([]Evidence{{Kind: "find", Outcome: "none", Reason: c.Reason}}, c.Evidence...)
	if c.Reason != QuietPeriodOver {
		return c
	}

	// Nothing was bought. Unless the next call follows at once, close the open ones now.
	closed := Conclusion{State: Pending, Reason: ProvedNotBought, Closes: AllCalls, WritesOff: true, Evidence: c.Evidence, Follow: Later}
	switch {
	case before.HasFallback && before.Spent() >= policy.MaxCalls:
		return closed.drop(AttemptsSpent)
	case before.HasFallback:
		closed.Strike = !before.Restored // A call that was only assumed says nothing about the choice.
		return closed
	case before.withdrawal() != "" || before.Held || before.Undecided:
		return closed
	default:
		return c
	}
}

// giveUp ends an order that has no call left, after lookups have found nothing. Only a response that contradicts the
// lookups leaves something for a person to decide.
func (p Progress) giveUp(reason Reason) Conclusion {
	switch {
	case p.Unreadable || p.Sold:
		return review(reason)
	case p.withdrawal() != "":
		return Conclusion{WritesOff: true}.withdraw(p.withdrawal())
	default:
		return Conclusion{State: Failed, Reason: reason, End: EndUnavailable, Closes: AllCalls, WritesOff: true, Follow: Stop}
	}
}

// LookupMayProve reports whether a lookup that begins now and finds nothing allows another purchase.
func (p Progress) LookupMayProve(lookup carrier.Lookup, policy Policy) bool {
	return quietPeriodSeen(p, lookup, policy) && !p.HasFallback && !p.Undecided
}

// quietPeriodSeen reports whether an empty lookup that began at p.Now proves that nothing was bought.
func quietPeriodSeen(p Progress, lookup carrier.Lookup, policy Policy) bool {
	return p.EmptyLookups+1 >= policy.MinLookups && !p.Locating &&
		p.Now.Sub(p.LastCallUntil) >= lookup.QuietPeriod()
}

// choose returns the oldest usable label of this order or, failing that, one that must be discarded.
// Several labels mean a double purchase, which the evidence and reconciliation report.
func choose(ship carrier.Shipment, ref string, found []carrier.Label) (unusable *carrier.Label, reason Reason) {
	reason = LookupFoundVoided
	for i := range found {
		label := &found[i]
		switch {
		case label.Voided:
		case !matches(ship, ref, label):
			reason = LookupFoundOther
		case label.Failure != "":
			unusable, reason = label, BoughtOtherwise
		case ship.MaxCostCents != nil && label.Cost.Cents > *ship.MaxCostCents:
			unusable, reason = label, LookupOverPrice
		case !HasAllPieces(label, ship.PieceCount()):
			reason = LookupFoundOther
		case len(found) > 1:
			return label, LookupFoundSeveral
		default:
			return label, FoundByLookup
		}
	}
	return unusable, reason
}

// matches compares a label with the order, because not every carrier keeps references unique.
func matches(ship carrier.Shipment, ref string, l *carrier.Label) bool {
	return l.Reference == ref && Storable(l) && carrier.Mismatch(*l, ship) == ""
}
