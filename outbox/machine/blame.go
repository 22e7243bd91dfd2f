package machine

import (
	"regexp"
	"time"

	"waybill/carrier"
)

// Blame says what a failed call counts against.
type Blame int

// The values of Blame.
const (
	BlameUnknown Blame = iota
	BlameOrder         // The account works for other orders, or for a probe.
	BlameAccount       // The account fails for other orders too, or for a probe.
)

// From these times after its first call, every failure counts against an order, so that none is retried forever.
const (
	LonePatience   = 10 * time.Minute // Nothing shows what has caused the order's refusals.
	outagePatience = 24 * time.Hour
)

// minRefusal is how long an unclear refusal must last, because a carrier that fails at random can repeat it a few times.
const minRefusal = 30 * time.Second

// Unclear reports whether either the order or a problem of the whole account may have caused a refusal.
func Unclear(res carrier.Result) bool { return res.FaultMayBeOrder || res.AboutOrder && !res.Renew }

// AwaitsBlame reports whether res repeats an unclear refusal that has not been traced to the order yet.
func (p Progress) AwaitsBlame(res carrier.Result) bool {
	return Unclear(res) && p.Streak == Streak{responseOf(res), 1}
}

// VaryingWord matches the words that can differ between repeats of one refusal, such as a request's id or a time.
// Go and Postgres read it alike.
const VaryingWord = `[^ ]*[0-9][^ ]*`

var varyingWord = regexp.MustCompile(VaryingWord)

// responseOf returns a text that is the same for repeats of a response.
func responseOf(res carrier.Result) string {
	if Unclear(res) {
		return res.Code + " " + varyingWord.ReplaceAllString(res.Message, "#")
	}
	return res.Code + " " + res.Message
}

// excuses reports whether a failed call does not count against the order.
func (p Progress) excuses(res carrier.Result) bool {
	switch {
	case p.Blame == BlameOrder, res.Unreadable != nil:
		return false
	case res.FaultMayBeOrder: // Wrong credentials stay wrong until an operator corrects them.
		return true
	case p.Blame == BlameAccount:
		return p.sinceFirstCall() < outagePatience
	default:
		return p.AwaitsBlame(res) && p.sinceFirstCall() < LonePatience
	}
}

// tooEarlyToReject reports whether res would end the order, although its unclear refusal has not lasted long enough.
func (p Progress) tooEarlyToReject(res carrier.Result) bool {
	return res.AboutOrder && !p.HasFallback && p.Streak == Streak{responseOf(res), maxRepeats - 1} && p.sinceFirstCall() < minRefusal
}

// waitOut defers an order whose failure is excused. The delay lets other orders take the account's next trials.
func (p Progress) waitOut(reason Reason) Conclusion {
	return p.deferral(reason, min(max(time.Second, p.sinceFirstCall()), heldDelay))
}

func (p Progress) deferral(reason Reason, delay time.Duration) Conclusion {
	return Conclusion{State: Pending, Reason: reason, Deferred: true, Follow: Later, Delay: p.untilDeadline(delay)}
}

func (p Progress) sinceFirstCall() time.Duration {
	if p.FirstCalledAt.IsZero() {
		return 0
	}
	return p.Now.Sub(p.FirstCalledAt)
}
