package machine

import (
	"errors"
	"slices"
	"time"

	"waybill/carrier"
)

// AskedForLostLabel is the reason of an [AskStep]. A timeline entry with it shows that the account need not be asked again.
const AskedForLostLabel Reason = "asked_for_lost_label"

// A question that the order's own account has throttled is repeated this often, after at least this delay. The orders whose
// questions have got through can reveal a loss meanwhile. The repeats are few, because a carrier may throttle searches alone.
const (
	maxQuestionThrottles = 3
	throttledDelay       = 2 * time.Second
)

// AskAgain ends an [AskStep] without a change to its order, which is planned again at once.
func AskAgain(p Progress, reason Reason) Conclusion {
	return Conclusion{State: Pending, Reason: reason, Streak: p.Streak, Follow: Later}
}

// ConcludeQuestion interprets an [AskStep] that has found no label. failure is the error of the order's own account, or nil. It returns
// false if the order is now to be bought, which it is after any failure but a throttle.
func ConcludeQuestion(p Progress, account string, failure error) (Conclusion, bool) {
	e, _ := errors.AsType[*carrier.AccountError](failure)
	throttled := e != nil && e.Fault == carrier.Throttled || errors.Is(failure, carrier.ErrSearchThrottled)
	if !throttled || p.QuestionThrottles >= maxQuestionThrottles {
		return ConcludeIdle(p)
	}
	c := AskAgain(p, AskedToWait)
	c.Delay, c.Evidence = throttledDelay, []Evidence{{Kind: "find", Outcome: "failed", Reason: AskedToWait, Choice: &Choice{Carrier: account}}}
	return c, true
}

// NoteQuestion adds the question to the conclusion of the purchase that followed it, so that a further attempt does not ask again.
// A question that has failed is left out, because the carrier may be working by then. The exception is one that has left no time or
// request slot for the purchase, and would do so each time.
func NoteQuestion(c Conclusion, account string, failure error) Conclusion {
	if c.State.Final() || failure != nil && !c.Unbegun {
		return c
	}
	entry := Evidence{Kind: "find", Outcome: "none", Reason: AskedForLostLabel, Choice: &Choice{Carrier: account}}
	if failure != nil {
		entry.Outcome = "failed"
	}
	c.Evidence = slices.Concat([]Evidence{entry}, c.Evidence)
	return c
}
