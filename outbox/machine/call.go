package machine

import (
	"cmp"
	"time"

	"waybill/carrier"
)

// CodeUnusable is the code of a purchase whose label is incomplete or cannot be stored.
const CodeUnusable = "unusable_label"

// ConcludeCall interprets the result of a purchase call. before does not include this call.
func ConcludeCall(before Progress, res carrier.Result, caps carrier.Capabilities, policy Policy) Conclusion {
	if res.Code == carrier.CodeOtherRecipient {
		return concludeCallForOther(res)
	}
	if res.Outcome == carrier.Bought && (!Storable(res.Label) || res.Label.Failure != "" || before.IsDismissed(*res.Label)) {
		res = carrier.Result{Outcome: carrier.Unknown, Code: CodeUnusable, Label: res.Label}
	}
	unreadable := res.Unreadable != nil || res.Code == CodeUnusable || res.Code == carrier.CodeMissingPieces
	excused := before.excuses(res)
	var streak Streak
	switch {
	case policy.waitsOutOutages && before.tooEarlyToReject(res):
		streak, excused = before.Streak, true
	case excused && before.AwaitsBlame(res):
		streak = before.Streak
	case unreadable, Unclear(res):
		streak = before.Streak.add(responseOf(res))
	}
	before.Streak, before.waits = streak, excused && policy.waitsOutOutages

	var c Conclusion
	switch res.Outcome {
	case carrier.Bought:
		return Conclusion{
			State: Purchased, Label: res.Label, LearnedBy: LearnedByCall, Reason: BoughtAtOnce,
			Closes: 1, Follow: Stop,
		}
	case carrier.Rejected:
		c = concludeRejected(before, res, caps, RefusedPermanently)
	case carrier.NotBought:
		c = concludeNotBought(before, res, caps, policy)
	default:
		res.Outcome = carrier.Unknown
		c = concludeUnknown(before, res, caps, policy)
	}
	c.Renew = res.Renew && res.Outcome == carrier.NotBought
	// A response that showed a label must keep empty lookups from ending the order as unsold.
	c.Streak, c.Unreadable = streak, unreadable || res.Label != nil && caps.Lookup != nil
	c.Evidence = []Evidence{{
		Kind: "buy", Outcome: string(res.Outcome), Reason: c.Reason,
		Code: res.Code, Message: res.Message, Label: res.Label,
	}}
	unsold := before.OpenCalls == 0 && res.Outcome != carrier.Unknown
	if before.HasFallback && unsold {
		return c.markChoice(before, res)
	}
	return c
}

// RequirePrice is for a purchase that could not be quoted. If the label has no price either, nothing shows that it is
// within the order's price limit, so it counts as above the limit. A label that is billed later or to another party
// is expected to have no price.
func RequirePrice(res carrier.Result, ship carrier.Shipment) carrier.Result {
	unpriced := res.Outcome == carrier.Bought && res.Label != nil && res.Label.CostUnknown
	if unpriced && ship.MaxCostCents != nil && !ship.BilledOnUse() {
		res.Outcome, res.Code, res.Message = carrier.Unknown, carrier.CodeOverPrice, uncheckedPriceMessage
	}
	return res
}

const uncheckedPriceMessage = "The carrier gave neither a quote nor a readable price, so max_cost_cents could not be checked."

// concludeRejected makes a refusal final only if no earlier call can have bought a label.
func concludeRejected(before Progress, res carrier.Result, caps carrier.Capabilities, reason Reason) Conclusion {
	end := EndRefused
	if res.Code == carrier.CodeOverPrice {
		end = EndOverPrice
	}
	if before.OpenCalls == 0 {
		return Conclusion{State: Rejected, Reason: reason, End: end, Code: res.Code, Message: res.Message, Closes: 1, Follow: Stop}
	}
	c := doubt(caps, RefusedAfterOpen)
	c.Closes = 1
	return c
}

func concludeNotBought(before Progress, res carrier.Result, caps carrier.Capabilities, policy Policy) Conclusion {
	var c Conclusion
	switch {
	case ReplaysFailures(caps) && before.OpenCalls > 0:
		// This may be the replayed response to the open call, and the key will never return another.
		c = doubt(caps, FailureReplayed)
	case res.AccountFault == carrier.Throttled:
		c = before.deferral(AskedToWait, cmp.Or(res.RetryAfter, time.Second))
	case res.AccountFault != "" && (!res.FaultMayBeOrder || before.Streak.Count < maxRepeats):
		c = before.deferral(AccountHeld, max(res.RetryAfter, heldDelay))
	case res.AccountFault == "" && res.RetryAfter > 0 && before.Deferrals < policy.MaxDeferrals:
		c = before.deferral(AskedToWait, res.RetryAfter)
	case before.Streak.Count >= maxRepeats:
		c = concludeRejected(before, res, caps, RefusedRepeatedly)
	case before.waits:
		c = before.waitOut(ProvedNotBought)
	case before.Spent()+1 < policy.MaxCalls:
		c = Conclusion{State: Pending, Reason: ProvedNotBought, Follow: Retry}
	case before.OpenCalls == 0:
		c = Conclusion{State: Failed, Reason: AttemptsSpent, End: EndUnavailable, Follow: Stop}
	default:
		c = doubt(caps, AttemptsSpent)
	}
	c.Closes, c.Refused = 1, !c.Deferred
	return c
}

// concludeUnknown leaves the call open, because the carrier may have sold the label.
func concludeUnknown(before Progress, res carrier.Result, caps carrier.Capabilities, policy Policy) Conclusion {
	switch {
	case res.Label != nil && (res.Code == carrier.CodeOverPrice || res.Label.Failure != "" || before.IsDismissed(*res.Label)):
		// The label is known. A repeat or a lookup would only find it again.
		return discard(before, res.Label, BoughtOtherwise, LearnedByCall)
	case res.Code == carrier.CodeKeyMismatch:
		return doubt(caps, KeyMismatch)
	case caps.Class(before.sinceFirstCall()) != carrier.Keyed, before.OpenCalls > 0 && !before.WithKey:
		return doubt(caps, OutcomeUnknown)
	case ReplaysFailures(caps) && res.Answered, before.Streak.Count >= maxRepeats:
		// The same key would return the same response.
		return doubt(caps, FailureReplayed)
	case before.waits:
		return before.waitOut(OutcomeUnknown)
	case before.Spent()+1 >= policy.MaxCalls:
		return doubt(caps, AttemptsSpent)
	default:
		return Conclusion{State: Pending, Reason: OutcomeUnknown, Follow: Retry}
	}
}

// ReplaysFailures reports whether the carrier stores failures under the key and repeats them.
func ReplaysFailures(caps carrier.Capabilities) bool {
	return caps.Key != nil && caps.Key.ReplaysFailures
}

// ConcludeNotBegun closes a recorded call that was never sent. The intent's next lease is longer.
func ConcludeNotBegun() Conclusion {
	return Conclusion{
		State: Pending, Reason: NotBegun, Closes: 1, Unbegun: true, Follow: Later, Delay: time.Second,
		Evidence: []Evidence{{Kind: "buy", Outcome: string(carrier.NotBought), Reason: NotBegun}},
	}
}

// ConcludeSoldBefore handles a preparation that the carrier reports as already sold. It counts as an
// open call with an unknown outcome.
func ConcludeSoldBefore(caps carrier.Capabilities) Conclusion {
	c := doubt(caps, SoldBefore)
	c.Unreadable = true
	c.Evidence = []Evidence{{
		Kind: "buy", Outcome: string(carrier.Unknown), Reason: SoldBefore,
		Message: "not sent: the carrier shows what the reference names as sold",
	}}
	return c
}

// maxLabelText bounds a label's identifiers, in bytes.
const maxLabelText = 255

// Storable reports whether a label is complete and fits the database. An invalid label would fail its
// batch on every retry.
func Storable(l *carrier.Label) bool {
	if l == nil || l.ID == "" || l.TrackingNo == "" && l.Failure == "" || l.Cost.Cents < 0 || !carrier.IsCurrency(l.Cost.Currency) {
		return false
	}
	texts := []string{l.ID, l.TrackingNo, l.Service, string(l.Document.Format)}
	for _, p := range l.Pieces {
		if p.TrackingNo == "" && l.Failure == "" {
			return false
		}
		texts = append(texts, p.ID, p.TrackingNo, string(p.Document.Format))
	}
	for _, text := range texts {
		if len(text) > maxLabelText || text != carrier.Sanitise(text) {
			return false
		}
	}
	return true
}
