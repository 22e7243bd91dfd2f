package machine

import (
	"cmp"
	"slices"

	"waybill/carrier"
)

// The reasons why a choice is quoted, skipped or taken. A choice whose account is unavailable is skipped
// with the account's reason.
const (
	Quoted        Reason = "quoted"
	TooSlow       Reason = "too_slow"
	NoRates       Reason = "no_rates"
	QuoteFailed   Reason = "quote_failed"
	OtherCurrency Reason = "other_currency"
	OtherCarrier  Reason = "other_carrier"
	ChoiceRefused Reason = "refused"
	ChoiceFailing Reason = "failing"
	Returned      Reason = "returned"
	NotInMethod   Reason = "not_in_method"
)

// Choice is one of the carriers and services that an order lists, and what the order has learned about it.
type Choice struct {
	Carrier, Service string

	// Price is the choice's quote, if it has one.
	Price carrier.Money

	// Strikes counts how often the order has failed here although the account seemed to sell.
	Strikes int

	// Dropped is ChoiceRefused or AttemptsSpent once the choice is no longer eligible.
	Dropped Reason
}

// Route returns the indexes of the eligible choices, in order of preference: as listed, but those at
// which the order has failed more often last.
func Route(choices []Choice) []int {
	var route []int
	for i, c := range choices {
		if c.Dropped == "" {
			route = append(route, i)
		}
	}
	slices.SortStableFunc(route, func(i, j int) int { return cmp.Compare(choices[i].Strikes, choices[j].Strikes) })
	return route
}

// MayMove reports whether the order provably has no label, and so may use any of its choices.
func (p Progress) MayMove() bool {
	return p.State == Pending && p.OpenCalls == 0 && !p.Sold && p.withdrawal() == ""
}

// ConcludeMove moves an order from one choice to another. The timeline gets each choice that is listed
// before the new one, or is being left for it, with the reason. unavailable gives an account's reason.
func ConcludeMove(p Progress, choices []Choice, from, to int, unavailable func(account string) Reason) (Conclusion, bool) {
	if !p.MayMove() || from == to || choices[to].Dropped != "" {
		return Conclusion{}, false
	}
	c := Conclusion{State: Pending, Reason: FailedOver, Move: true, Follow: Later}
	if to < from {
		c.Reason = Returned
	}
	for i, skipped := range choices {
		reason := cmp.Or(skipped.Dropped, unavailable(skipped.Carrier))
		if reason == "" && skipped.Strikes > choices[to].Strikes {
			reason = ChoiceFailing
		}
		if reason != "" && i != to && (i < to || i == from) {
			c.Evidence = append(c.Evidence, skipped.Entry("skipped", reason))
		}
	}
	c.Evidence = append(c.Evidence, choices[to].Entry(string(c.Reason), c.Reason))
	return c, true
}

// ConcludeRanked ends an attempt that has sorted the order's choices. quotes are the entries of their prices.
func ConcludeRanked(quotes []Evidence, cheapest Choice) Conclusion {
	return Conclusion{State: Pending, Reason: ChoicesRanked, Follow: Later, Evidence: append(quotes, cheapest.Entry("ranked", ChoicesRanked))}
}

// ConcludeQuoting ends an attempt that must wait for further quotes.
func ConcludeQuoting() Conclusion { return Conclusion{State: Pending, Reason: Quoted, Follow: Later} }

// Entry returns a timeline entry about the choice.
func (c Choice) Entry(outcome string, reason Reason) Evidence {
	return Evidence{Kind: "settle", Outcome: outcome, Reason: reason, Choice: &c}
}

// drop turns the end of an order into the end of its current choice.
func (c Conclusion) drop(why Reason) Conclusion {
	c.State, c.End, c.Code, c.Message, c.Follow, c.Drop = Pending, "", "", "", Later, why
	return c
}

// markChoice applies the conclusion of a call that sold nothing to an order that has an alternative.
// Only a refusal or a spent call budget makes the choice ineligible. The dispatcher moves the order.
func (c Conclusion) markChoice(before Progress, res carrier.Result) Conclusion {
	switch {
	case c.State == Rejected:
		return c.drop(ChoiceRefused)
	case c.State == Failed:
		return c.drop(AttemptsSpent)
	case c.Follow == Retry && (before.Spent()+1)%callsPerChoice == 0:
		c.Strike, c.Follow = true, Later
	case c.Deferred: // A delay that is not the account's would meet this order again.
		c.Strike = res.FaultMayBeOrder || res.FaultOfService || res.AboutOrder && (res.RetryAfter > shortDelay || res.RetryAfter == 0 && !before.Struck)
	}
	return c
}
