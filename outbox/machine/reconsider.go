package machine

import "waybill/carrier"

// ReviewEnded means that the cause of a manual review has gone, so that a job continues with the intent.
const ReviewEnded Reason = "review_ended"

// ReviewsToReconsider returns the reasons for manual review that can end by themselves at an account. The other reasons
// rest on what the carrier has shown, which only a person can judge.
func ReviewsToReconsider(caps carrier.Capabilities) []Reason {
	reasons := []Reason{AccountRemoved, AnotherAccount, SecretChanged}
	if caps.Lookup != nil || caps.Search != nil {
		reasons = append(reasons, NothingToAsk, OutcomeUnknown)
	}
	if caps.Lookup != nil {
		reasons = append(reasons, LookupFailed, ChargeableCallsSpent, AttemptsSpent)
	}
	return reasons
}

// Reconsider decides again about an intent that went to manual review for one of [ReviewsToReconsider]. plan returns the
// step that a claim would plan in a state. If a job can make progress, the conclusion hands the intent back to one. It
// closes no call, so the usual rules still decide whether anything is bought.
func Reconsider(p Progress, why Reason, caps carrier.Capabilities, policy Policy, plan func(State) Step) (Conclusion, bool) {
	spent := why == ChargeableCallsSpent && p.WrittenOff+1 >= policy.chargeableCalls(p.Unreadable) ||
		why == AttemptsSpent && p.Spent() >= policy.MaxCalls
	if spent && p.giveUp(why).State == InDoubt {
		return Conclusion{}, false
	}
	c := lookAgain(ReviewEnded, 0).note("resumed")
	c.Streak = p.Streak
	interrupted := why == AccountRemoved || why == AnotherAccount || why == SecretChanged
	if p.OpenCalls == 0 || interrupted && caps.Lookup == nil && caps.Key != nil {
		c.State, c.SettledBy = Pending, "" // Only a pending intent repeats its call.
	}
	if why == LookupFailed {
		c.Reason = LookupFailed // The failures stay counted, so that one more returns the intent to manual review.
	}
	return c, plan(c.State) != ReviewStep
}
