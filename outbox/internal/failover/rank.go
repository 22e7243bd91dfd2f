package failover

import (
	"cmp"
	"math"
	"slices"
	"time"

	"waybill/outbox/machine"
)

// maxQuoteFailures is how often a quote that has failed is repeated while the order waits.
const maxQuoteFailures = 8

// quotable reports whether the choice has no price but may still get one.
func (c *Choice) quotable() bool {
	return c.Currency == "" && (c.Unquoted == "" || c.Unquoted == machine.QuoteFailed && c.Failures < maxQuoteFailures)
}

// QuoteDue reports whether the choice should be quoted now.
func (c *Choice) QuoteDue(now time.Time) bool { return c.quotable() && !now.Before(c.RequoteAt) }

// Unpriced returns the choices that were ranked without a price and may still get one. The ranking is final once a
// call has been made.
func (c *Choices) Unpriced(p machine.Progress) []Choice {
	if !c.Ranked || p.Calls > 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(c.List), func(choice Choice) bool { return !choice.quotable() })
}

// lateness is 0 for a quote that meets MaxTransitDays, and otherwise its days beyond that. A quote that states no transit
// time counts as the latest.
func (c *Choices) lateness(choice Choice) int {
	if c.MaxTransitDays == 0 {
		return 0
	}
	return max(0, cmp.Or(choice.TransitDays, math.MaxInt)-c.MaxTransitDays)
}

// Rank sorts the choices by lateness and then by price, and returns a timeline entry for each. Choices without a quote,
// or in another currency than the first quote, keep their order at the end.
func (c *Choices) Rank(unquotable map[string]machine.Reason) []machine.Evidence {
	var currency string
	entries := make([]machine.Evidence, len(c.List))
	for i, choice := range c.List {
		currency = cmp.Or(currency, choice.Currency)
		switch choice.Currency {
		case "":
			entries[i] = choice.Summary().Entry("unquoted", cmp.Or(choice.Unquoted, unquotable[choice.Carrier]))
		case currency:
			entries[i] = choice.Summary().Entry("quoted", machine.Quoted)
			if c.lateness(choice) > 0 {
				entries[i].Reason = machine.TooSlow
			}
		default:
			entries[i] = choice.Summary().Entry("unquoted", machine.OtherCurrency)
		}
	}
	key := func(choice Choice) []int64 {
		if choice.Currency != currency {
			return []int64{math.MaxInt64}
		}
		return []int64{int64(c.lateness(choice)), choice.Cents}
	}
	slices.SortStableFunc(c.List, func(x, y Choice) int { return slices.Compare(key(x), key(y)) })
	c.Current, c.Unranked, c.Ranked = 0, false, true
	return entries
}
